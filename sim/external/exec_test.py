#!/usr/bin/env python3.15
"""`sim --exec`, as its user sees it.

  exec_test.py SIM BRACHA_PY TEST_NODE_PY TEST_CHECKER_PY
"""

import json
import os
import re
import shlex
import signal
import subprocess
import sys
import tempfile
import unittest
import xml.dom.minidom
from pathlib import Path

SIM, BRACHA, NODE, CHECKER = (os.path.realpath(path) for path in sys.argv[1:5])


def flag(program, *arguments):
    return "--exec=" + shlex.join([sys.executable, "-S", program, *arguments])


def check(kind):
    return "--check=" + shlex.join([sys.executable, "-S", CHECKER, kind])


class ExecTest(unittest.TestCase):
    def setUp(self):
        folder = tempfile.TemporaryDirectory(dir=os.environ.get("TEST_TMPDIR"))
        self.addCleanup(folder.cleanup)
        self.folder = Path(folder.name)

    def sim(self, code, *arguments):
        done = subprocess.run([SIM, *arguments], capture_output=True, text=True, cwd=self.folder)
        self.assertEqual(done.returncode, code, done.stdout + done.stderr)
        return done.stdout + done.stderr

    def fuzz(self, code, program, seeds, *arguments):
        return self.sim(code, "fuzz", program, f"--seeds={seeds}", "--jobs=1", *arguments)

    def shrink(self, program, name, seeds, *arguments):
        """Returns the diagram of the shortest run that violates this property."""
        found = self.fuzz(1, program, seeds, *arguments)
        seed = re.search(rf"cause of \d+: {name} .*\n.*(--seed=\d+)", found)
        self.assertIsNotNone(seed, found)
        self.sim(0, "shrink", program, seed[1], "--out=bug.textproto", *arguments)
        return self.sim(0, "replay", program, "bug.textproto", "--lanes")


class Examples(ExecTest):
    def test_bracha_holds(self):
        told = self.fuzz(0, flag(BRACHA), 12)
        self.assertRegex(told, r"decisions: [1-9]\d*, replies: [1-9]")
        self.assertNotRegex(told, r"(?i)bracha|raft|watermark|snapshot")
        self.assertRegex(told, r"\nwithholding [\d. ]+ a Byzantine node withholds a message\n")
        self.assertRegex(told, r"\nduplication [\d. ]+ a message arrives twice\n")

    def test_a_small_quorum_is_found_shrunk_and_drawn(self):
        lanes = self.shrink(flag(BRACHA, "small_quorum"), "Agreement", 20, "--nodes=5")
        self.assertRegex(lanes, r"ECHO origin=\d seq=\d value=\d+")
        self.assertRegex(lanes, r"decides \[\d \d\] = \d+")
        self.assertNotIn("bracha.py", (self.folder / "bug.textproto").read_text())
        self.assertIn("pass --exec", self.sim(2, "replay", "bug.textproto"))
        self.assertIn("result=held", self.sim(1, "replay", flag(BRACHA), "bug.textproto"))

    def test_tampering_finds_an_unchecked_sender(self):
        told = self.fuzz(1, flag(BRACHA, "any_sender"), 30, "--nodes=4", "--tamper")
        self.assertRegex(told, "property=Integrity")

    def test_shards_merge_without_the_program(self):
        for shard in (0, 1):
            self.fuzz(0, flag(BRACHA), 4, "--nodes=4", f"--shard={shard}/2", "--json={shard}.json")
        told = self.sim(0, "merge", "0.json", "1.json")
        shards = [json.loads((self.folder / f"{i}.json").read_text()) for i in (0, 1)]
        self.assertIn(f"replies: {sum(each['outputs']['replies'] for each in shards)}", told)
        self.assertIn("not checked: none", told)


class Faults(ExecTest):
    def test_each_strikes_only_if_it_is_tolerated(self):
        # The node fails at each fault that its first argument does not list.
        for faults in ("", "loss", "duplication", "reordering", "loss,restart"):
            with self.subTest(faults):
                self.fuzz(0, flag(NODE, "watch", faults, faults), 20)
        for faults, expected, what in (("loss", "", "loss"), ("duplication", "", "duplication"),
                                       ("reordering", "loss", "reordering"),
                                       ("loss,restart", "loss", "restart")):
            with self.subTest(what):
                told = self.fuzz(1, flag(NODE, "watch", expected, faults), 8)
                self.assertRegex(told, f"cause of .*: {what}")

    def test_a_link_keeps_its_order_if_a_partition_ends_during_a_pause(self):
        for end in ('action { when: "17ms" mend { side: "p0" } }', 'heal_at: "17ms"'):
            (self.folder / "s.textproto").write_text(
                'name: "s" nodes: 3 other_mode: "external" '
                'action { when: "3ms" partition { side: "p0" } } '
                'action { when: "12ms" pause { node: "p1" } } ' + end +
                ('' if "heal" in end else ' action { when: "22ms" go_on { node: "p1" } }') +
                ' expect {}')
            self.sim(0, "replay", flag(NODE, "watch", "none"), "s.textproto")

    def test_a_byzantine_nodes_writes_do_not_violate_linearizability(self):
        self.assertIn("replies", self.fuzz(0, flag(NODE, "shared"), 20, "--nodes=4"))

    def test_only_an_early_send_overtakes_its_record(self):
        self.fuzz(0, flag(NODE, "count", "send"), 20)
        lanes = self.shrink(flag(NODE, "count", "send_early"), "Crash", 10)
        self.assertIn("restart", lanes)
        self.assertIn("counts again", lanes)

    def test_a_signature_cannot_be_forged(self):
        self.fuzz(0, flag(NODE, "sign", "checked"), 20, "--tamper", "--nodes=4")
        told = self.fuzz(1, flag(NODE, "sign", "unchecked"), 20, "--tamper", "--nodes=4")
        self.assertIn("forged", told)

    def test_local_reads_are_not_linearizable(self):
        lanes = self.shrink(flag(NODE, "local"), "Linearizability", 2)
        self.assertRegex(lanes, r"client: write key=\d value=\d+")
        self.assertRegex(lanes, r"folded repetitions: \d+ \w+ until ")

    def test_shrink_finds_a_node_seed_with_a_short_diagram(self) -> None:
        (self.folder / "s.textproto").write_text(
            'name: "s" nodes: 3 other_mode: "external" node_seed: 1 action { when: "10ms" '
            """call { node: "p0" words: '{"type":"propose","value":1}' } } expect {}""")
        program = flag(NODE, "chatty")
        self.assertIn("Ping number=49", self.sim(1, "replay", program, "s.textproto", "--lanes"))
        self.assertNotIn("Ping", self.sim(0, "shrink", program, "s.textproto"))

    def test_a_node_that_does_nothing_does_not_pass(self):
        self.assertIn("no node has decided anything", self.fuzz(3, flag(NODE, "mute"), 2))

    def test_replay_warns_of_a_rule_that_matches_nothing(self):
        (self.folder / "s.textproto").write_text(
            'name: "s" nodes: 4 other_mode: "external" '
            'rule { own_kind: "ECHO" lost: true } expect {}')
        told = self.sim(0, "replay", flag(BRACHA), "s.textproto")
        self.assertIn("rule 1 matched no message", told)


class Declarations(ExecTest):
    def test_a_decided_value_must_have_been_proposed(self):
        self.fuzz(0, flag(NODE, "decide", "0", "claimed"), 5)
        self.fuzz(0, flag(NODE, "decide", "9000", "unclaimed"), 2)
        for arguments, flags in (((), ()), (("unclaimed",), ("--claim=Validity",))):
            told = self.fuzz(1, flag(NODE, "decide", "9000", *arguments), 2, *flags)
            self.assertRegex(told, "Validity.*a value that nobody proposed")

    def test_permanent_failures_can_be_ruled_out(self):
        self.assertIn("property=Liveness", self.fuzz(1, flag(NODE, "everyone", "permanent"), 10))
        self.assertNotIn("left_out", self.fuzz(0, flag(NODE, "everyone"), 30))

    def test_own_operations_are_called_shown_and_shrunk(self):
        for workload, seeds in (("alone", 3), ("beside", 20)):
            with self.subTest(workload):
                self.fuzz(0, flag(NODE, "operate", workload), 20)
                lanes = self.shrink(flag(NODE, "operate", workload, "fail"), "Crash", seeds)
                self.assertRegex(lanes, r'(?s)client: add node=(\d).*"nodes":\[\1\]')
                self.assertEqual((self.folder / "bug.textproto").read_text().count("call {"), 2)

    def test_a_hand_written_scenario_needs_no_mode(self):
        def replay(code, words, *arguments):
            (self.folder / "s.textproto").write_text(
                'name: "s" nodes: 3 action { when: "10ms" '
                f"call {{ node: 'p0' words: '{words}' }} }} expect {{}}")
            return self.sim(code, "replay", "s.textproto", *arguments)

        call, program = '{"type":"propose","value":7}', flag(NODE, "polite")
        self.assertIn("client: propose value=7", replay(0, call, program, "--lanes"))
        self.assertIn("pass --exec", replay(2, call))
        self.assertIn('{"type":"propose"', replay(2, "propose 7", program))


class Checkers(ExecTest):
    def test_a_state_waits_for_its_records(self):
        # A crash may keep records that were not synced. Their states must not be skipped.
        told = self.fuzz(0, flag(NODE, "report"), 60, check("by_one"))
        self.assertRegex(told, r"checked states: [1-9]")
        self.assertIn("not checked: Check.Later\n", told)

    def test_a_violation_is_found_shrunk_and_replayed(self):
        program = flag(NODE, "report", "forgetful")
        told = self.fuzz(1, program, 10, check("grows"), "--junit=j.xml")
        self.assertIn("Check.Grows", (self.folder / "j.xml").read_text())
        replay = re.search(r"property=Check.Grows replay: .*? (replay .*)", told)[1]
        self.assertIn("has a wrong count: 0", self.sim(1, *shlex.split(replay)))
        seed = re.search(r"--seed=\d+", replay)[0]
        self.sim(0, "shrink", program, check("grows"), seed, "--out=bug.textproto")
        scenario = (self.folder / "bug.textproto").read_text()
        self.assertNotIn(".py", scenario)
        self.assertEqual(scenario.count("call {"), 1, scenario)
        told = self.sim(0, "replay", program, check("grows"), "bug.textproto", "--check")
        self.assertRegex(told, "(?s)violated:Check.Grows expected=met.*not checked: Check.Later")
        self.assertIn("pass the --check=COMMAND", self.sim(2, "replay", program, "bug.textproto"))

    def test_each_state_of_a_list_is_judged(self):
        told = self.sim(1, "replay", flag(NODE, "report"), check("small"), "--seed=1")
        self.assertIn("has a wrong count: 3", told)

    def test_the_end_of_a_run_is_judged(self):
        self.assertIn("the run is over", self.fuzz(1, flag(NODE, "report"), 1, check("end")))

    def test_byzantine_nodes_report_nothing(self):
        self.fuzz(0, flag(NODE, "report", "byzantine"), 5, check("grows"), "--liars=1")

    def test_a_campaign_that_checks_no_state_does_not_pass(self):
        for node, kind in (("polite", "grows"), ("report", "skip")):
            told = self.fuzz(3, flag(NODE, node), 3, check(kind))
            self.assertIn("runs without a checked state: 3", told)
            self.assertRegex(told, "not checked: .*Check.Grows")

    def test_a_trace_has_the_lines_of_the_checker(self):
        program = flag(NODE, "report")
        self.fuzz(0, program, 5, "--traces=traces")
        events = set()
        for seed in range(1, 6):
            self.sim(0, "replay", program, check("grows"), f"--seed={seed}", "--inputs=in")
            trace = (self.folder / f"traces/seed-{seed}.ndjson").read_text()
            self.assertEqual(trace, (self.folder / "in/checker.jsonl").read_text())
            events |= {json.loads(line)["event"] for line in trace.splitlines()}
        self.assertEqual(events, {"hello", "run", "state", "crash", "end"})

    def test_each_mistake_ends_the_command_with_its_cause(self):
        program = flag(NODE, "report")
        for mistake, message in (
                ("nothing", "`properties` must name"),
                ("name", '"two words" must consist of'),
                ("refuse", "--check: no rules.txt; create it"),
                ("raise", r"(?s)the checker exits with code 1.*event: .*stderr: KeyError"),
                ("print", "the line `debug` is not a JSON object"),
                ("spin", "the checker hangs"),
                ("undeclared", 'unknown property "Other"'),
                ("no_reason", "both `violated` and `reason`"),
                ("random", "the checker is nondeterministic"),
                ("error", "--check: `count` is no number")):
            with self.subTest(mistake):
                self.assertRegex(self.fuzz(2, program, 1, check(mistake)), message)
        self.assertIn("not found", self.fuzz(2, program, 1, "--check=./no-such-program"))
        self.assertIn("pass that too", self.fuzz(2, check("grows"), 1))
        self.assertIn("omit either", self.fuzz(2, program, 1, check("grows"), "--spec=A.tla"))
        self.assertIn("requires --spec", self.fuzz(2, program, 1, "--spec_steps=off"))

    def test_a_checkers_text_stays_text(self):
        told = self.sim(1, "replay", flag(NODE, "report"), check("markup"), "--seed=1")
        self.assertNotIn("\x1b", told)
        self.assertIn("\nsecond", told)


class Mistakes(ExecTest):
    def test_each_ends_the_command_with_its_cause(self):
        for mistake, message in (
                ("print", "the line `debug` is not a JSON object.*logs to stderr"),
                ("twice", "exactly one line for each event"),
                ("no_flush", "flush stdout"),
                ("key", 'unknown key "snd"; did you mean "send"'),
                ("swap", 'unknown key "sned"; did you mean "send"'),
                ("receiver", "unknown receiver 99; the nodes are numbered from 0"),
                ("type", 'unknown message type "Pong"'),
                ("shape", "`send` must be a list"),
                ("oversized", "a line of more than 16 MiB"),
                ("random", r"(?s)nondeterministic.*event: .*first: .*second: "),
                ("stale", "reset all state at `init`"),
                ("state", "`state` must be an object"),
                ("background", 'did you mean "Ping"'),
                ("operation", "an object with a string `type`"),
                ("taken", 'already has the operation "propose"'),
                ("idle", "`workload` is missing.*or list your own `operations`"),
                ("permanent", "must be true or false"),
                ("hello", 'unknown fault "los"; did you mean "loss"')):
            with self.subTest(mistake):
                self.assertRegex(self.fuzz(2, flag(NODE, "mistake", mistake), 5), message)
        self.assertIn("not found", self.fuzz(2, "--exec=./no-such-program", 1))
        self.assertIn("does not apply", self.fuzz(2, flag(BRACHA), 1, "--hours=1"))

    def test_the_order_of_keys_and_receivers_is_none(self):
        self.fuzz(0, flag(NODE, "mistake", "shuffle"), 3)

    def test_an_exit_shows_its_stderr_and_can_be_repeated_alone(self):
        program = flag(NODE, "mistake", "raise")
        told = self.sim(1, "replay", program, "--seed=1", "--inputs=in")
        self.assertRegex(told, r"(?s)exits with code 1.*stderr: KeyError")
        node = re.search(r"(p\d) exits", told)[1]
        alone = subprocess.run(f"{program[len('--exec='):]} < in/{node}.jsonl", shell=True,
                               capture_output=True, text=True, cwd=self.folder)
        self.assertIn("KeyError", alone.stderr)

    def test_a_panic_is_grouped_by_its_message(self):
        told = self.fuzz(1, flag(NODE, "panic"), 8)
        self.assertRegex(told, "cause of .*: the term is stale\n")
        self.assertRegex(told, "cause of .*: entry _ is missing\n")
        seed = re.search(r"is missing\n.*(--seed=\d+)", told)[1]
        told = self.sim(1, "replay", flag(NODE, "panic"), seed)
        self.assertIn("entry 17 is missing", told)
        self.assertNotIn("entry _", told)

    def test_a_nodes_text_stays_text(self):
        program = flag(NODE, "mistake", "markup")
        told = self.fuzz(1, program, 1, "--junit=j.xml", "--report=r.html")
        told += self.sim(1, "replay", program, "--seed=1", "--lanes", "--html=p.html")
        told += self.sim(1, "replay", program, "--seed=1", "--transcript")
        self.assertNotRegex(told, "[\x1b\x9b]")
        failure = xml.dom.minidom.parse(str(self.folder / "j.xml")).getElementsByTagName("failure")
        self.assertIn("</script><b>", failure[0].firstChild.data)
        for page in ("r.html", "p.html"):
            self.assertNotIn("</script><b>", (self.folder / page).read_text())

    def test_a_hang_is_a_crash(self):
        self.assertRegex(self.sim(0, "hashes", flag(NODE, "mistake", "spin"), "--seeds=1"), r"^1 ")

    def test_a_node_that_wakes_itself_for_ever_is_a_crash(self):
        self.assertRegex(self.sim(0, "hashes", flag(NODE, "restless"), "--seeds=1"), r"^1 ")

    def test_no_child_outlives_the_command_in_its_own_group(self):
        os.mkfifo(self.folder / "fifo")
        node = flag(NODE, "polite")[len("--exec="):]
        program = f'--exec=exec timeout 1000 sh -c "sleep 1000 >&3 & exec {node}" 3<>fifo'
        fifo = os.open(self.folder / "fifo", os.O_RDONLY | os.O_NONBLOCK)
        self.sim(0, "replay", program, "--seed=1")
        os.set_blocking(fifo, True)
        self.assertEqual(os.read(fifo, 1), b"")
        os.close(fifo)

    def test_no_child_outlives_a_killed_simulator(self):
        os.mkfifo(self.folder / "fifo")
        # The pipe ends once the process that the node has left behind has ended too.
        program = "--exec=sleep 1000 >fifo & " + flag(NODE, "mistake", "spin")[len("--exec="):]
        with subprocess.Popen([SIM, "replay", program, "--seed=1"], cwd=self.folder,
                              stdout=subprocess.DEVNULL) as sim:
            with open(self.folder / "fifo") as fifo:
                sim.send_signal(signal.SIGKILL)
                self.assertEqual(fifo.read(), "")


if __name__ == "__main__":
    unittest.main(argv=sys.argv[:1] + sys.argv[5:])
