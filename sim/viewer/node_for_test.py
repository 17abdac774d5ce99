"""A node for tests of the views: p0 replicates a log, and its heartbeats carry the commit index.

With the argument `disagree`, p2 decides another value, and with `sorted` it sorts all keys.
With `checker` it is a checker instead, which forbids p2 to commit.
"""

import json
import sys
from collections import defaultdict
from typing import Any

Json = dict[str, Any]
TIMEOUT = 10_000
HELLO = {
    "types": ["Append", "Ack", "Heartbeat"],
    "background": ["Heartbeat"],
    "workload": "propose",
    "claims": ["Agreement"],
    "tolerates": ["duplication", "reordering"],
    "timeout": TIMEOUT,
}


class Node:
    def __init__(self, me: int, nodes: int) -> None:
        self.me, self.peers = me, [node for node in range(nodes) if node != me]
        self.log: list[int] = []
        self.commit = self.round = 0
        self.acks: dict[int, set[int]] = defaultdict(set)

    def state(self) -> Json:
        acks = [[index, {"#set": list(nodes)}] for index, nodes in self.acks.items()]
        return {"log": self.log, "commit": self.commit, "acks": {"#map": acks}}

    def tell(self, out: Json, body: Json) -> None:
        out["send"] += [{"to": peer, "body": body} for peer in self.peers]

    def commit_to(self, index: int, out: Json) -> None:
        while self.commit < min(index, len(self.log)):
            wrong = "disagree" in sys.argv and self.me == 2
            out["decide"].append({"slot": self.commit, "value": self.log[self.commit] + wrong})
            self.commit += 1

    def handle(self, event: Json, out: Json) -> None:
        body = event.get("body", {"type": event["event"]})
        if body["type"] in ("init", "timer") and self.me == 0:
            self.round += 1
            self.tell(out, {"type": "Heartbeat", "round": self.round, "commit": self.commit})
            out["wake"] = event["now"] + TIMEOUT // 4
        elif body["type"] == "call":
            out["reply"].append({"id": event["id"]})
            if self.me == 0:
                self.log.append(event["op"]["value"])
                self.tell(out, {"type": "Append", "term": 1, "previous_index": 0,
                                "previous_term": 0, "leader_commit": self.commit,
                                "entries": self.log, "a_last_field": True})
        elif body["type"] == "Append" and len(body["entries"]) > len(self.log):
            self.log = body["entries"]
            out["write"].append(self.log)
            out["send"].append({"to": 0, "body": {"type": "Ack", "index": len(self.log)}})
        elif body["type"] == "Ack":
            self.acks[body["index"]].add(event["from"])
            if len(self.acks[body["index"]]) == len(self.peers):
                self.commit_to(body["index"], out)
        elif body["type"] == "Heartbeat":
            self.commit_to(body["commit"], out)
        out["state"] = self.state()


def check(event: Json, out: Json) -> None:
    if event["event"] == "hello":
        out["properties"] = ["Next"]
    elif event["event"] == "state" and event["node"] == 2 and event["state"]["commit"] > 0:
        out.update(violated="Next", reason="p2 must not commit\n- commit = 0\n+ commit = 1")


def main() -> None:
    node = Node(0, 1)
    for line in sys.stdin:
        event = json.loads(line)
        out: Json = defaultdict(list, step=event["step"])
        if "checker" in sys.argv:
            check(event, out)
        elif event["event"] == "hello":
            out.update(HELLO)
        else:
            if event["event"] == "init":
                node = Node(event["node"], event["nodes"])
            node.handle(event, out)
        print(json.dumps(out, sort_keys="sorted" in sys.argv), flush=True)


if __name__ == "__main__":
    main()
