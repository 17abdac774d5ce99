#!/usr/bin/env python3.15
"""The held link in a protocol that tolerates no fault, and whose leader the simulator cannot see.

  held_link_exec_test.py SIM    runs the test
  held_link_exec_test.py        is a node
"""

import json
import os
import random
import re
import shlex
import subprocess
import sys
import unittest
from collections import defaultdict
from pathlib import Path
from typing import Any

Json = dict[str, Any]
TIMEOUT = 10_000


class Node:
    """Raft's election. Its planted bug: a leader takes an Ack without looking at the term."""

    def __init__(self, init: Json) -> None:
        self.me, self.nodes = init["node"], init["nodes"]
        self.random = random.Random(init["random"])
        self.term, self.leads, self.vote = 0, False, None
        self.votes: set[int] = set()
        self.followed = 0  # The last term in which another node was the leader.
        self.sent: dict[int, int] = defaultdict(int)
        self.received: dict[int, int] = defaultdict(int)

    def send(self, out: Json, kind: str, to: int | None = None) -> None:
        for peer in set(range(self.nodes)) - {self.me} if to is None else [to]:
            self.sent[peer] += 1
            body = {"type": kind, "term": self.term, "number": self.sent[peer]}
            out["send"].append({"to": peer, "body": body})

    def wait(self, event: Json, out: Json) -> None:
        pause = TIMEOUT // 2 if self.leads else self.random.randrange(TIMEOUT, 2 * TIMEOUT)
        out["wake"] = event["now"] + pause

    def timer(self, event: Json, out: Json) -> None:
        if not self.leads:
            self.term, self.vote, self.votes = self.term + 1, self.me, {self.me}
        self.send(out, "Beat" if self.leads else "Vote")
        self.wait(event, out)

    def call(self, event: Json, out: Json) -> None:
        out["reply"].append({"id": event["id"]})

    def message(self, event: Json, out: Json) -> None:
        peer, kind, term = event["from"], event["body"]["type"], event["body"]["term"]
        self.received[peer] += 1
        if event["body"]["number"] != self.received[peer]:
            out["fail"] = "a link has lost its order"
        if term > self.term:
            self.term, self.leads, self.vote, self.votes = term, False, None, set()
            self.wait(event, out)
        if kind == "Ack" and self.leads and term < self.followed:
            out["fail"] = "it counts an Ack from before another leader"
        if term < self.term:
            return
        if kind == "Beat":
            self.followed = term
            self.send(out, "Ack", peer)
            self.wait(event, out)
        elif kind == "Vote" and self.vote is None:
            self.vote = peer
            self.send(out, "Voted", peer)
        elif kind == "Voted" and not self.leads:
            self.votes.add(peer)
            if 2 * len(self.votes) > self.nodes:
                self.leads = True
                self.timer(event, out)


def serve() -> None:
    for line in sys.stdin:
        event = json.loads(line)
        out: Json = defaultdict(list, step=event["step"])
        if event["event"] == "hello":
            out.update(types=["Vote", "Voted", "Beat", "Ack"], workload="propose", timeout=TIMEOUT,
                       claims=["Agreement"], tolerates=[])
        elif event["event"] == "init":
            node = Node(event)
            node.wait(event, out)
        else:
            getattr(node, event["event"])(event, out)
        print(json.dumps(out), flush=True)


class HeldLinkTest(unittest.TestCase):
    def sim(self, code: int, *arguments: str) -> str:
        node = "--exec=" + shlex.join([sys.executable, "-S", __file__])
        done = subprocess.run([sys.argv[1], *arguments, node], capture_output=True, text=True)
        self.assertEqual(done.returncode, code, done.stdout + done.stderr)
        return done.stdout

    def test_it_exposes_a_stale_response_and_shrinks_to_one_rule(self) -> None:
        found = self.sim(1, "fuzz", "--seeds=100", "--jobs=1")
        self.assertNotIn("lost its order", found)
        self.assertRegex(found, r"cause of \d+: .*before another leader")
        failed = re.findall(r"(?m)^FAIL .* (--seed=\d+)", found)
        held = [seed for seed in failed if "held link" in self.sim(1, "replay", seed)]
        # Overlapping partitions can expose it too, but five in six seeds find it less often.
        self.assertGreaterEqual(len(held), 3)
        self.assertGreater(2 * len(held), len(failed))
        path = Path(os.environ["TEST_TMPDIR"], "bug.textproto")
        self.sim(0, "shrink", held[0], f"--out={path}")
        self.assertRegex(path.read_text(), r'(?m)^rule \{ from: "p\d" to: "p\d" .*arrives: ')
        self.assertRegex(self.sim(0, "replay", str(path)), r"expected=met\n$")


if __name__ == "__main__":
    if len(sys.argv) == 1:
        serve()
    else:
        unittest.main(argv=sys.argv[:1])
