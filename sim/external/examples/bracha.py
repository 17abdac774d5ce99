"""Bracha's reliable broadcast, as a node for `distdb-sim fuzz --exec='python3 bracha.py'`.

With the argument `small_quorum` it waits for too few echoes, and correct nodes disagree.
With `any_sender` it echoes a SEND that does not come from its origin.
It reports its state, which `--spec=BrachaMapping.tla` checks against Bracha.tla.
"""

import json
import sys
from collections import defaultdict
from typing import Any

Json = dict[str, Any]
BUGS = sys.argv[1:]
VARIABLES = ["proposed", "echo", "ready", "delivered"]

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
        # For each variable, its value in each broadcast (origin, seq) that has one.
        self.state: dict[str, dict[tuple[int, int], int]] = {name: {} for name in VARIABLES}

    def report(self, variables: list[str], out: Json) -> None:
        """Reports one step. The other variables keep their values."""
        out["state"].append({name: {"#map": list(self.state[name].items())} for name in variables})

    def once(self, variable: str, body: Json, out: Json) -> bool:
        """Sets a variable of the message's broadcast, unless it is set. Returns whether it did."""
        broadcast = (body["origin"], body["seq"])
        if broadcast in self.state[variable]:
            return False
        self.state[variable][broadcast] = body["value"]
        self.report([variable], out)
        return True

    def send_to_all(self, body: Json, out: Json) -> None:
        out["send"] += [{"to": node, "body": body} for node in range(self.n)]

    def on_call(self, call: int, value: int, out: Json) -> None:
        body = {"type": "SEND", "origin": self.me, "seq": len(self.calls), "value": value}
        self.calls.append(call)
        self.once("proposed", body, out)
        self.send_to_all(body, out)

    def on_message(self, sender: int, body: Json, out: Json) -> None:
        kind, origin, seq, value = body["type"], body["origin"], body["seq"], body["value"]
        if kind == "SEND":
            if (sender == origin or "any_sender" in BUGS) and self.once("echo", body, out):
                self.send_to_all({**body, "type": "ECHO"}, out)
            return
        voters = self.voters[kind, origin, seq, value]
        voters.add(sender)
        needed = self.echo_quorum if kind == "ECHO" else self.f + 1
        if len(voters) >= needed and self.once("ready", body, out):
            self.send_to_all({**body, "type": "READY"}, out)
        if kind == "READY" and len(voters) > 2 * self.f and self.once("delivered", body, out):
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
            node.report(VARIABLES, out)
        elif event["event"] == "call":
            node.on_call(event["id"], event["op"]["value"], out)
        elif event["event"] == "message":
            node.on_message(event["from"], event["body"], out)
        sys.stdout.write(json.dumps(out) + "\n")
        sys.stdout.flush()


if __name__ == "__main__":
    main()
