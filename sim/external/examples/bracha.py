"""Bracha's reliable broadcast, as a node for `distdb-sim fuzz --exec='python3 bracha.py'`.

With the argument `small_quorum` it waits for too few echoes, and correct nodes disagree.
With `any_sender` it echoes a SEND that does not come from its origin.
"""

import json
import sys
from collections import defaultdict
from typing import Any

Json = dict[str, Any]
BUGS = sys.argv[1:]

HELLO = {
    "types": ["SEND", "ECHO", "READY"],
    "workload": "broadcast",
    # It neither repeats a message nor writes to its disk, so it needs reliable links.
    "tolerates": ["duplication", "reordering", "byzantine"],
    "timeout": 20_000,
}


class Node:
    def __init__(self, me: int, n: int) -> None:
        self.me, self.n, self.f = me, n, (n - 1) // 3
        self.echo_quorum = n - 2 * self.f if "small_quorum" in BUGS else (n + self.f) // 2 + 1
        self.calls: list[int] = []  # The id of each of its own broadcasts.
        self.voters: dict[tuple[str, int, int, int], set[int]] = defaultdict(set)
        self.done: set[tuple[str, int, int]] = set()

    def once(self, step: str, body: Json) -> bool:
        """Whether the message's instance takes this step for the first time."""
        key = (step, body["origin"], body["seq"])
        is_first = key not in self.done
        self.done.add(key)
        return is_first

    def send_to_all(self, body: Json, out: Json) -> None:
        out["send"] += [{"to": node, "body": body} for node in range(self.n)]

    def on_call(self, call: int, value: int, out: Json) -> None:
        body = {"type": "SEND", "origin": self.me, "seq": len(self.calls), "value": value}
        self.calls.append(call)
        self.send_to_all(body, out)

    def on_message(self, sender: int, body: Json, out: Json) -> None:
        kind, origin, seq, value = body["type"], body["origin"], body["seq"], body["value"]
        if kind == "SEND":
            if (sender == origin or "any_sender" in BUGS) and self.once("echo", body):
                self.send_to_all({**body, "type": "ECHO"}, out)
            return
        voters = self.voters[kind, origin, seq, value]
        voters.add(sender)
        needed = self.echo_quorum if kind == "ECHO" else self.f + 1
        if len(voters) >= needed and self.once("ready", body):
            self.send_to_all({**body, "type": "READY"}, out)
        if kind == "READY" and len(voters) > 2 * self.f and self.once("deliver", body):
            out["decide"].append({"slot": [origin, seq], "value": value})
            if origin == self.me and 0 <= seq < len(self.calls):
                out["reply"].append({"id": self.calls[seq]})


def main() -> None:
    node = Node(0, 1)
    for line in sys.stdin:
        event = json.loads(line)
        out: Json = defaultdict(list, step=event["step"])
        if event["event"] == "hello":
            out.update(HELLO)
        elif event["event"] == "init":
            node = Node(event["node"], event["nodes"])
        elif event["event"] == "call":
            node.on_call(event["id"], event["op"]["value"], out)
        elif event["event"] == "message":
            node.on_message(event["from"], event["body"], out)
        sys.stdout.write(json.dumps(out) + "\n")
        sys.stdout.flush()


if __name__ == "__main__":
    main()
