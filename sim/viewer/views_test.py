#!/usr/bin/env python3.15
"""What `sim replay` prints of a run, as its user sees it.

  views_test.py SIM NODE_PY
"""

import os
import re
import shlex
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

SIM, NODE = (os.path.realpath(path) for path in sys.argv[1:3])
APPEND = ("Append term=1 previous_index=0 previous_term=0 leader_commit=0 entries=[7] "
          "a_last_field=true")


def program(flag, *arguments):
    return f"--{flag}=" + shlex.join([sys.executable, "-S", NODE, *arguments])


class ViewsTest(unittest.TestCase):
    def setUp(self):
        folder = tempfile.TemporaryDirectory(dir=os.environ.get("TEST_TMPDIR"))
        self.addCleanup(folder.cleanup)
        self.folder = Path(folder.name)

    def replay(self, *arguments, columns=240):
        done = subprocess.run([SIM, "replay", *arguments], capture_output=True, text=True,
                              cwd=self.folder, env={**os.environ, "COLUMNS": str(columns)},
                              check=False)
        self.assertIn(done.returncode, (0, 1), done.stderr)
        return done.stdout

    def scenario(self, text):
        (self.folder / "s.textproto").write_text(f'name: "s" {text} expect {{}}')
        return "s.textproto"

    def proposal(self, nodes=3):
        return self.scenario(f'nodes: {nodes} other_mode: "external" action {{ when: "20ms" '
                             """call { node: "p0" words: '{"type":"propose","value":7}' } }""")

    def test_fields_keep_their_written_order_which_does_not_affect_the_run(self):
        for view in ("--lanes", "--transcript"):
            self.assertIn(APPEND, self.replay(program("exec"), self.proposal(), view))
        written, in_order = (self.replay(flag, self.proposal(), "--lanes").splitlines()
                             for flag in (program("exec"), program("exec", "sorted")))
        self.assertNotEqual(written, in_order)
        self.assertEqual(written[-1], in_order[-1])

    def test_lanes_fit_the_terminal_and_lose_no_field(self):
        for nodes, columns in ((3, 80), (7, 80), (7, 50)):
            lanes = self.replay(program("exec"), self.proposal(nodes), "--lanes", columns=columns)
            lanes = lanes[:lanes.index("scenario=")]
            self.assertLessEqual(max(len(line) for line in lanes.splitlines()), columns, lanes)
            for field in APPEND.split():
                self.assertIn(field, lanes)

    def test_a_background_message_is_folded_unless_it_has_an_effect(self):
        lanes = self.replay(program("exec"), self.proposal(), "--lanes", "--mermaid=m")
        transcript = self.replay(program("exec"), self.proposal(), "--transcript")
        for text in (lanes, transcript, (self.folder / "m").read_text()):
            self.assertEqual(set(re.findall(r"Heartbeat round=\d+ commit=(\d)", text)), {"1"})
            self.assertEqual(text.count("Heartbeat round="), 2, text)
            self.assertRegex(text, r"folded .*: \d\d+ Heartbeat")

    def test_a_run_ends_in_the_state_that_violates_a_property(self):
        flags = (program("exec"), program("check", "checker"), self.proposal())
        lanes = self.replay(*flags, "--lanes", "--mermaid=m")
        self.assertIn("p0 p1 p2: log=[], commit=0, acks={}\n", lanes)
        self.assertRegex(lanes, r"; p2: commit=1; p2 decides 0 = 7\n.*⚑.*Next\n")
        self.assertRegex((self.folder / "m").read_text(), r"Note over p2: .* ms commit=1\n")
        transcript = self.replay(*flags, "--transcript")
        self.assertIn("state of p0: commit=1, acks[1]+={2}\n", transcript)
        self.assertRegex(transcript, r"p0 p1 p2 start\n +state of p0 p1 p2: ")
        self.assertEqual(transcript.count("p2 must not commit\n- commit = 0\n+ commit = 1\n"), 1)

    def test_a_first_transcript_shows_only_the_protocol(self):
        scenario = self.scenario('nodes: 4 production: true action { when: "200ms" '
                                 'crash { node: "p1" } } action { when: "210ms" '
                                 'put { node: "p0" key: "name" value: "alice" } }')
        text = self.replay(scenario, "--transcript", "--lanes", "--mermaid=m")
        text += (self.folder / "m").read_text()
        self.assertIn("READY(p0:1, a)", text)
        self.assertNotIn("COMPARE", text)

    def test_a_query_has_no_number(self):
        scenario = self.scenario('nodes: 4 production: true action { when: "100ms" '
                                 'put { node: "p1" key: "name" value: "alice" } } '
                                 'action { when: "200ms" crash { node: "p1" } }')
        text = self.replay(scenario, "--transcript", "--lanes", "--mermaid=m", "--html=h")
        text += (self.folder / "m").read_text() + (self.folder / "h").read_text()
        self.assertIn("p1 COMPARE -> ", text)
        self.assertNotRegex(text, r"p\d:\d{6}")

    def test_a_seed_opens_with_its_cluster_and_the_faults_that_struck(self):
        lines = self.replay("--mode=raft", "--nodes=3", "--seed=1").splitlines()
        self.assertEqual(len(lines), 3, lines)
        self.assertRegex(lines[0], "^cluster: raft, 3 nodes, f = 1($|;)")
        self.assertRegex(lines[1], r"^faults, .* ×\d")

    def test_duplicates_are_listed_also_if_only_a_rule_injects_them(self):
        for seed in range(1, 40):
            text = self.replay(program("exec"), f"--seed={seed}", "--lanes", "--html=h")
            summary = text.splitlines()[1]
            if "(duplicate" in text and "duplication" not in summary:
                self.assertIn("late duplicate ×", summary)
                self.assertNotIn("duplication off", (self.folder / "h").read_text())
                return
        self.fail("no seed has only late duplicates")


if __name__ == "__main__":
    unittest.main(argv=sys.argv[:1] + sys.argv[3:])
