"""Two-phase commit, as a node for `distdb-sim fuzz --exec='python3 commit.py' --spec=Commit.tla`.

Any call starts the one transaction, which node 0 coordinates.
With the argument `presume_yes`, the coordinator takes a missing vote for a yes. All nodes still
agree on the outcome, so only the specification finds this bug.
"""

import json
import sys
from collections import defaultdict
from typing import Any

Json = dict[str, Any]
BUGS = sys.argv[1:]
COORDINATOR = 0
TIMEOUT = 20_000
OUTCOMES = ["committed", "aborted"]

HELLO = {
    "types": ["Begin", "Prepare", "Vote", "Outcome", "Query"],
    "background": ["Query"],
    "workload": "propose",
    # Not Validity: the nodes decide an outcome, and ignore the proposed value.
    "claims": ["Agreement", "Totality", "Liveness"],
    "tolerates": ["loss", "duplication", "reordering", "restart"],
    # Two-phase commit blocks while its coordinator is down.
    "permanent_failures": False,
    "timeout": TIMEOUT,
}


class Node:
    def __init__(self, init: Json, out: Json) -> None:
        self.me, self.n = init["node"], init["nodes"]
        self.is_willing = init["random"] % 10 != 0
        self.rm = init["disk"][-1] if init["disk"] else "working"
        self.calls: list[int] = []
        self.is_collecting = False
        self.voters: set[int] = set()
        self.report(out)
        out["wake"] = TIMEOUT

    def report(self, out: Json) -> None:
        out["state"] = {"rm": self.rm}
        if self.rm in OUTCOMES:
            out["decide"] = [{"slot": 0, "value": self.rm}]

    def become(self, rm: str, out: Json) -> None:
        if self.rm != rm and self.rm not in OUTCOMES:
            self.rm = rm
            out["write"].append(rm)
            self.report(out)

    def send(self, to: int, body: Json, out: Json) -> None:
        out["send"].append({"to": to, "body": body})

    def finish(self, outcome: str, out: Json) -> None:
        self.is_collecting = False
        self.become(outcome, out)
        for node in range(self.n):
            if node != self.me:
                self.send(node, {"type": "Outcome", "rm": outcome}, out)

    def on_call(self, call: int, out: Json) -> None:
        self.calls.append(call)
        if self.rm not in OUTCOMES:
            self.send(COORDINATOR, {"type": "Begin"}, out)

    def on_timer(self, now: int, out: Json) -> None:
        if self.is_collecting:
            self.finish("committed" if "presume_yes" in BUGS else "aborted", out)
        elif self.me != COORDINATOR and self.rm not in OUTCOMES:
            self.send(COORDINATOR, {"type": "Query"}, out)
            out["wake"] = now + TIMEOUT

    def on_message(self, now: int, sender: int, body: Json, out: Json) -> None:
        kind = body["type"]
        if kind == "Begin" and self.rm not in OUTCOMES and not self.is_collecting:
            self.is_collecting = True
            out["wake"] = now + TIMEOUT
            for node in range(self.n):
                self.send(node, {"type": "Prepare"}, out)
        elif kind == "Prepare":
            if self.is_willing:
                self.become("prepared", out)
            self.send(COORDINATOR, {"type": "Vote", "yes": self.rm == "prepared"}, out)
        elif kind == "Vote" and self.is_collecting:
            self.voters.add(sender)
            if not body["yes"] or len(self.voters) == self.n:
                self.finish("committed" if body["yes"] else "aborted", out)
        elif kind == "Outcome":
            self.become(body["rm"], out)
        elif kind == "Query" and self.rm in OUTCOMES:
            self.send(sender, {"type": "Outcome", "rm": self.rm}, out)

    def answer_calls(self, out: Json) -> None:
        while self.rm in OUTCOMES and self.calls:
            out["reply"].append({"id": self.calls.pop(), "value": self.rm})


def main() -> None:
    for line in sys.stdin:
        event = json.loads(line)
        out: Json = defaultdict(list, step=event["step"])
        if event["event"] == "hello":
            out.update(HELLO)
        elif event["event"] == "init":
            node = Node(event, out)
        else:
            if event["event"] == "call":
                node.on_call(event["id"], out)
            elif event["event"] == "timer":
                node.on_timer(event["now"], out)
            elif event["event"] == "message":
                node.on_message(event["now"], event["from"], event["body"], out)
            node.answer_calls(out)
        sys.stdout.write(json.dumps(out) + "\n")
        sys.stdout.flush()


if __name__ == "__main__":
    main()
