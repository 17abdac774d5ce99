#!/usr/bin/env python3.15
"""`sim --spec`, as its user sees it.

  spec_test.py SIM SCRIPTED_NODE_PY BRACHA_PY [TEST...]

Each start of the checker costs most of a second. So the cases that need exact events, or many
runs of one specification, give the checker the simulator's lines themselves.
"""

import json
import os
import re
import shlex
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

SIM, NODE = (os.path.realpath(path) for path in sys.argv[1:3])
EXAMPLES = Path(sys.argv[3]).absolute().parent
JAR = Path(SIM).with_name("spec_checker.jar")

COUNTER = r"""EXTENDS Integers, FiniteSets
CONSTANTS Nodes, Byzantine
VARIABLE count
Honest == Nodes \ Byzantine
Init == count = [p \in Honest |-> 0]
Next == \E p \in Honest : count' = [count EXCEPT ![p] = @ + 1]
Natural == \A p \in Honest : count[p] >= 0
"""
BEHAVIOR = "INIT Init NEXT Next "


def flag(program, *arguments):
    return "--exec=" + shlex.join([sys.executable, "-S", str(program), *arguments])


def counter(first='{"count": 0}', following='{"count": calls}', *faults):
    return flag(NODE, first, following, *faults)


def run(*reports, nodes=2, honest=(0, 1), correct=None):
    """The events of a run. A report is (node, state), or the number of a node that crashes."""
    correct = honest if correct is None else correct
    yield {"event": "run", "nodes": nodes, "honest": honest, "correct": correct}
    for report in reports:
        if isinstance(report, int):
            yield {"event": "crash", "node": report}
        else:
            yield {"event": "state", "node": report[0], "state": report[1]}
    yield {"event": "end"}


def counts(*pairs):
    return [each if isinstance(each, int) else (each[0], {"count": each[1]}) for each in pairs]


class SpecTest(unittest.TestCase):
    def setUp(self):
        folder = tempfile.TemporaryDirectory(dir=os.environ.get("TEST_TMPDIR"))
        self.addCleanup(folder.cleanup)
        self.folder = Path(folder.name)
        (self.folder / "tmp").mkdir()
        self.environment = {**os.environ, "TMPDIR": str(self.folder / "tmp")}

    def tearDown(self):
        self.assertEqual(list((self.folder / "tmp").iterdir()), [])

    def write(self, module, configuration=None, name="M"):
        (self.folder / f"{name}.tla").write_text(f"---- MODULE {name} ----\n{module}\n====\n")
        if configuration is not None:
            (self.folder / f"{name}.cfg").write_text(configuration)

    def sim(self, code, *arguments):
        done = subprocess.run([SIM, *arguments], capture_output=True, text=True, cwd=self.folder,
                              env=self.environment)
        told = done.stdout + done.stderr
        self.assertEqual(done.returncode, code, told)
        self.assertNotRegex(told, r"Exception|\tat |java\.lang|tlc2\.|DistdbRoot|/proc/")
        return told

    def fuzz(self, code, program, seeds, *arguments, spec="--spec=M.tla"):
        return self.sim(code, "fuzz", program, spec, f"--seeds={seeds}", "--jobs=1", *arguments)

    def judge(self, *runs, steps="all"):
        """The answer to hello, and for each run the first answer that says something, or {}."""
        runs = [[{"event": "hello", "version": 1}], *map(list, runs)]
        lines = "".join(json.dumps({"step": step, "now": 0, **event}) + "\n"
                        for events in runs for step, event in enumerate(events))
        done = subprocess.run(
            ["java", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-jar", JAR, "M.tla", steps],
            input=lines, capture_output=True, text=True, cwd=self.folder, env=self.environment)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        answers = map(json.loads, done.stdout.splitlines())
        verdicts = []
        for events in runs:
            own = [next(answers) for _ in events]
            self.assertEqual([answer.pop("step") for answer in own], list(range(len(events))))
            verdicts.append(next(filter(None, own), {}))
        return verdicts

    def assert_violated(self, verdicts, *names):
        """None stands for a run that passes."""
        self.assertEqual([each.get("violated", each or None) for each in verdicts], list(names))


class Examples(SpecTest):
    BRACHA = f"--spec={EXAMPLES}/BrachaMapping.tla"
    COMMIT = f"--spec={EXAMPLES}/Commit.tla"

    def shrink(self, program, spec, seeds, *arguments):
        """Returns the diagram of the shortest run with a forbidden step."""
        found = self.fuzz(1, program, seeds, *arguments, spec=spec)
        seed = re.search(r"cause of \d+: Spec\.Next .*\n.*(--seed=\d+)", found)
        self.assertIsNotNone(seed, found)
        self.sim(0, "shrink", program, spec, seed[1], "--out=bug.textproto", *arguments)
        return self.sim(0, "replay", program, spec, "bug.textproto", "--lanes")

    def test_bracha_refines_its_specification(self):
        told = self.fuzz(0, flag(EXAMPLES / "bracha.py"), 6, "--tamper", spec=self.BRACHA)
        self.assertIn("not checked: Spec.Assumptions\n", told)  # Its instance has parameters.

    def test_a_small_quorum_takes_a_forbidden_step(self):
        lanes = self.shrink(flag(EXAMPLES / "bracha.py", "small_quorum"), self.BRACHA, 3,
                            "--nodes=4")
        self.assertRegex(lanes, r"p\d changes ready in a step that Next does not allow")
        self.assertRegex(lanes, r"Closest action: .*Ready\n")
        self.assertRegex(lanes, r"False at Bracha.tla:\d+: .*EchoQuorum")

    def test_a_small_quorum_breaks_an_invariant(self):
        told = self.fuzz(1, flag(EXAMPLES / "bracha.py", "small_quorum"), 10, "--nodes=5",
                         "--spec_steps=off", spec=self.BRACHA)
        self.assertIn("changes ready in a step that violates ReadyConsistent", told)
        self.assertRegex(told, r"not checked: .*Spec\.Next")

    def test_an_unchecked_sender_takes_a_forbidden_step(self):
        told = self.fuzz(1, flag(EXAMPLES / "bracha.py", "any_sender"), 6, "--nodes=4", "--tamper",
                         spec=self.BRACHA)
        self.assertIn("changes echo in a step that Next does not allow", told)

    def test_commit_meets_its_specification(self):
        self.fuzz(0, flag(EXAMPLES / "commit.py"), 100, spec=self.COMMIT)

    def test_only_the_specification_finds_a_presumed_vote(self):
        program = flag(EXAMPLES / "commit.py", "presume_yes")
        self.sim(0, "fuzz", program, "--seeds=30", "--jobs=1")
        lanes = self.shrink(program, self.COMMIT, 30)
        self.assertIn("Closest action: Commit > AllPrepared", lanes)
        self.assertRegex(lanes, r'\+ +(/\\ rm = \()?0 :> "committed"')
        fixed = self.sim(1, "replay", flag(EXAMPLES / "commit.py"), self.COMMIT, "bug.textproto")
        self.assertIn("result=held", fixed)


class Checks(SpecTest):
    def test_the_simulator_supplies_the_nodes_of_each_seed(self):
        self.write(COUNTER + r"""
Size == Cardinality(Nodes)
Fits == DOMAIN count = Honest /\ \A p \in Honest : count[p] \in {0, Size}
""", "CONSTANTS Nodes = {a, b} Byzantine = {} INVARIANT Fits")
        self.fuzz(0, counter('{"count": 0}', '{"count": n}', "byzantine"), 30)
        told = self.fuzz(1, counter('{"count": 0}', '{"count": min(n, 6)}', "byzantine"), 30)
        self.assertIn("changes count in a step that violates the invariant Fits", told)

    def test_restarts_can_be_exempted(self):
        self.write(COUNTER, BEHAVIOR)
        forgetful = counter('{"count": 0}', '{"count": calls}', "loss", "restart")
        self.assertIn("restarts and changes count", self.fuzz(1, forgetful, 10))
        told = self.fuzz(0, forgetful, 10, "--spec_steps=except_restarts")
        self.assertIn("not checked: Spec.Restarts", told)
        reason = self.judge(run(*counts((0, 0), (1, 0), (0, 1), 0, (0, 0))))[1]["reason"]
        self.assertRegex(reason, "only volatile variables.*except_restarts.*\n.*hides.*durable")

    def test_a_campaign_without_steps_does_not_pass(self):
        self.write(COUNTER, BEHAVIOR)
        self.fuzz(3, counter('{"count": 0}', '{"count": 0}'), 2)

    def test_each_kind_of_formula_catches_its_fault(self):
        self.write(COUNTER + r"""
Free == \E p \in Honest, c \in -1..9 : c # 7 /\ c # -1 /\ count' = [count EXCEPT ![p] = c]
Spec == count \in [Honest -> 0..1] /\ [][Free]_count /\ WF_count(Free)
Rises == \A p \in Honest : [][count'[p] > count[p]]_(count[p])
Always(P) == []P
Parts == count[0] = 0 /\ Always(count[0] # 5) /\ <>(count[0] = 1)
Ends == <>[](count[0] = 9)
NotSix == count[1] # 6
Partial == [i \in 0..1 |-> 1 \div i]
ASSUME Partial[1] = 1
CanMove == ENABLED (count[1] # 8 /\ count' = count)
""", "SPECIFICATION Spec INVARIANTS Natural NotSix CanMove PROPERTIES Rises Parts Ends")
        start = (0, 0), (1, 0)
        hello, *verdicts = self.judge(
            run(*counts(*start, (0, 1), (0, 1), (1, 3))),
            run(*counts((0, 0), (1, 2))),
            run(*counts((0, 1), (1, 0))),
            run(*counts(*start, (0, 7))),
            run(*counts(*start, (0, -1))),  # It also violates Natural and Rises.
            run(*counts(*start, (1, 2), (1, 1))),
            run(*counts(*start, (0, 5))),
            run(*counts(*start, (1, 6))),
            run(*counts(*start, (1, 8))),
            run(*counts((0, 0), (0, 7), (0, 8), (1, 0))))
        self.assertEqual(hello, {
            "properties": ["Init", "Next", "Natural", "NotSix", "CanMove", "Rises", "Parts"],
            "not_checked": ["Fairness", "Parts_liveness", "Ends"]})
        self.assert_violated(verdicts, None, "Init", "Parts", "Next", "Next", "Rises", "Parts",
                             "NotSix", "CanMove", "Next")
        self.assertEqual(verdicts[7]["reason"], """\
p1 changes count in a step that violates the invariant NotSix
False at M.tla:16: count[1] # 6
The state before (-) and after (+):
- /\\ count = (0 :> 0 @@ 1 :> 0)
+ /\\ count = (0 :> 0 @@ 1 :> 6)""")

    def test_a_restart_is_exempt_once_and_only_from_next(self):
        self.write(COUNTER + "Slow == [][count'[0] < count[0] + 5]_count",
                   BEHAVIOR + "INVARIANT Natural PROPERTY Slow")
        start = (0, 0), (1, 0), (0, 1), 0
        self.assert_violated(self.judge(
            run(*counts(*start, (0, 0), (0, 1))), run(*counts(*start, (0, 1), (0, 0))),
            run(*counts(*start, (1, 2))), run(*counts(*start, (0, -1))),
            run(*counts(*start, (0, 9))), steps="except_restarts")[1:],
            None, "Next", "Next", "Natural", "Slow")

    def test_runs_that_cannot_be_judged_are_skipped(self):
        self.write(COUNTER + "ASSUME Cardinality(Nodes) < 3", BEHAVIOR)
        moves = counts((0, 0), (0, 1))
        self.assertEqual(self.judge(
            run(*moves, (1, {"count": 0}), nodes=3), run(*moves, 1, correct=[0]),
            run(*counts((0, 0), (1, 0), (1, 0))), run(*moves, (1, {"count": 0})))[1:],
            [{"skipped": True}] * 3 + [{}])

    def test_a_run_without_a_judged_step_is_skipped(self):
        self.write(COUNTER + "Spec == Init /\\ [][Next]_(count[0])\nTrivial == TRUE\n"
                   "Never == [][FALSE]_<<>>")
        start = (0, 0), (1, 0)
        runs = [counts(*start, *rest) for rest in ([0, (0, 5)], [(1, 1)], [(0, 1), (1, 5)])]
        for checks, skipped in (("INVARIANT Trivial PROPERTY Never", 2), ("INVARIANT Natural", 0)):
            (self.folder / "M.cfg").write_text("SPECIFICATION Spec " + checks)
            self.assertEqual(
                self.judge(*(run(*each) for each in runs), steps="except_restarts")[1:],
                [{"skipped": True}] * skipped + [{}] * (3 - skipped))

    def test_the_assumptions_of_instances(self):
        self.write("EXTENDS Naturals\nCONSTANT K\nASSUME K < 4\nTwice == 2 * K", name="Inner")
        self.write("EXTENDS Naturals\nCONSTANT N\nI == INSTANCE Inner WITH K <- N + 1", name="Mid")
        self.write("EXTENDS Mid", name="Outer")
        moves = counts((0, 0), (1, 0), (0, 1))
        for instance, not_checked, of_three in (
                ("INSTANCE Outer WITH N <- Cardinality(Nodes)", [], {"skipped": True}),
                ("INSTANCE Outer WITH N <- CHOOSE n \\in Nat : TRUE", ["Assumptions"], {}),
                ("O(n) == INSTANCE Outer WITH N <- n", ["Assumptions"], {}),
                ("L == LET O == INSTANCE Outer WITH N <- 9 IN 1", ["Assumptions"], {})):
            with self.subTest(instance):
                self.write(COUNTER + instance, "NEXT Next")
                hello, *verdicts = self.judge(run(*moves), run(*moves, nodes=3), run(*moves))
                self.assertEqual(hello["not_checked"], ["Init", *not_checked])
                self.assertEqual(verdicts, [{}, of_three, {}])
        self.write(COUNTER + "INSTANCE Outer WITH N <- 3")
        self.assertIn("Inner.tla:4: the assumption `K < 4` is false", self.judge()[0]["error"])

    def test_the_closest_witness_of_a_guard(self):
        self.write(COUNTER + r"""Move(p) ==
  /\ \E Q \in {{0, 1}, {0, 2}} : LET Seen == {count[q] : q \in Q} IN
       /\ \A q \in Q : count[q] > 0
       /\ \E seen \in Seen : seen = 5
  /\ count' = [count EXCEPT ![p] = 9]
Moves == \E p \in Honest : Move(p)
""", "NEXT Moves")
        verdict = self.judge(
            run(*counts((0, 1), (1, 0), (2, 2), (1, 9)), nodes=3, honest=[0, 1, 2]))[1]
        self.assertIn("Closest action: Move\nWith: p = 1, Q = {0, 2}\n"
                      "False at M.tla:12: \\E seen \\in Seen : seen = 5\n", verdict["reason"])

    def test_nothing_carries_over_from_earlier_runs(self):
        self.write(r"""EXTENDS Naturals, FiniteSets
CONSTANTS Quorum, Byzantine
VARIABLE x
Members == {99}
ASSUME Members # {99}
Majority == Cardinality(Members) \div 2 + 1
Wrong == 0
Faulty == Cardinality(Byzantine)
Sizes == x[0].sizes = <<Quorum, Wrong>>
First == (CHOOSE name \in x[0].names : TRUE) = x[0].first
""", "CONSTANTS Members <- Nodes Quorum <- Majority Wrong <- Faulty INVARIANTS Sizes First")

        def one(nodes, sizes, names):
            state = {"first": names[0], "names": {"#set": names}, "sizes": sizes}
            return run((0, {"x": state}), nodes=nodes, honest=[0])

        self.assert_violated(self.judge(
            one(1, [1, 0], ["ann", "bob"]), one(5, [3, 4], ["bob", "ann"]),
            one(3, [3, 2], ["ann"]), one(3, [2, 4], ["ann"]))[1:],
            {"skipped": True}, {"skipped": True}, "Sizes", "Sizes")

    def test_a_refinement_mapping(self):
        self.write(r"""EXTENDS Naturals
CONSTANT Ids
VARIABLES msgs, total
Double == 2 * total
Send(m) == m \notin msgs /\ msgs' = msgs \cup {m} /\ total' = total + m
Spec == msgs = {} /\ [][\E m \in Ids : Send(m)]_<<msgs, total>>
Senders == Nat
None == CHOOSE m : m \notin Ids
Small == Double < 200 /\ Senders = {0, 1} /\ None \notin msgs
""", name="Abstract")
        self.write(r"""EXTENDS Naturals
VARIABLES sent, noise
RECURSIVE Sum(_)
Sum(S) == IF S = {} THEN 0 ELSE LET m == CHOOSE m \in S : TRUE IN m + Sum(S \ {m})
All == UNION {sent[p] : p \in DOMAIN sent}
A == INSTANCE Abstract WITH Ids <- 1..99, msgs <- All, total <- Sum(All)
Spec == A!Spec
Small == A!Small
Quiet == [][noise' # noise => UNCHANGED Sum(All)]_<<sent, noise>>
""", "SPECIFICATION Spec INVARIANT Small PROPERTY Quiet\n"
            "CONSTANTS Senders <- [Abstract] Nodes None = [Abstract] null")

        def sent(node, *messages, **others):
            return node, {"sent": {"#set": messages}, **others}

        start = sent(0, noise=0), sent(1, noise=0)
        self.assert_violated(self.judge(
            run(*start, *(sent(0, *range(1, i)) for i in range(2, 14)), sent(1, 1, noise=1)),
            run(*start, sent(0, 1, 2)), run(*start, sent(0, 1), sent(0)),
            run(*start, sent(0, 60), sent(1, 70)), run(*start, sent(0, 1, noise=1)))[1:],
            None, "Next", "Next", "Small", "Quiet")

    def test_an_instance_without_a_name(self):
        self.write(COUNTER, name="Counter")
        self.write("CONSTANT Nodes\nVARIABLE x\n"
                   "INSTANCE Counter WITH Byzantine <- {}, count <- [p \\in Nodes |-> x[p].count]",
                   BEHAVIOR + "INVARIANT Natural")

        def steps(*values):
            return run(*((0, {"x": {"count": each}}) for each in values), nodes=1, honest=[0])

        self.assert_violated(self.judge(steps(0, 1, 2), steps(0, 1, 3), steps(1))[1:],
                             None, "Next", "Init")

    def test_json_values(self):
        self.write(r"""EXTENDS Integers, Sequences, FiniteSets, TLC
CONSTANT None
VARIABLE x
Same == LET v == x[0] IN
  /\ SubSeq(v, 1, 5) = <<-3, TRUE, "a", <<1, "b">>, [k |-> {1, 2}]>>
  /\ SubSeq(v, 6, 10) = <<<<1, 2>> :> 3, 12, 2, None, <<>>>>
  /\ Cardinality(v[11]) = 4 /\ 1 \in v[11] /\ PrintT("not an answer")
""", "CONSTANT None = null INVARIANT Same")
        value = [-3, True, "a", {"#tup": [1, "b"]}, {"k": {"#set": [2, 1, 2]}},
                 {"#map": [[[1, 2], 3]]}, {"#bigint": "12"}, 2.0, None, {},
                 {"#set": [1, 2**32 + 1, {"#bigint": str(2**32 + 1)}, 0.5, -2**63]}]
        mistakes = {"did you mean #set": {"#sets": []}, "#set is not a list": {"#set": 1},
                    "all one type": {"#set": [1, "a"]}, "not a pair": {"#map": [[1]]},
                    "key twice": {"#map": [[1, 2], [1, 3]]}, "not an integer": {"#bigint": "x"},
                    "other keys": {"#set": [], "a": 1}}
        _, same, other, *errors = self.judge(*(
            run((0, {"x": each}), honest=[0])
            for each in (value, [3, *value[1:]], *mistakes.values())))
        self.assert_violated([same, other], {"skipped": True}, "Same")
        self.assertIn("[k |-> {1, 2}], (<<1, 2>> :> 3), 12, 2, null, <<>>", other["reason"])
        for message, answer in zip(mistakes, errors, strict=True):
            self.assertRegex(answer["error"], f"p0 reports a value of x in which .*{message}")

    def test_a_long_value_shows_its_change(self):
        self.write("VARIABLE x\nKeeps == [][UNCHANGED x]_x", "PROPERTY Keeps")
        old = {"log": list(range(1000)), "seen": {"#set": list(range(1000))}}
        new = {"log": [-1 if i == 500 else i for i in range(1000)], "seen": old["seen"]}
        reason = self.judge(run((0, {"x": old}), (1, {"x": old}), (1, {"x": new})))[1]["reason"]
        self.assertRegex(reason, r"\n- +1 :> \[log \|-> <<\.\.\., 500, \.\.\.>>, \.\.\.\]\)\n")
        self.assertRegex(reason, r"\n\+ +1 :> \[log \|-> <<\.\.\., -1, \.\.\.>>, \.\.\.\]\)$")
        self.assertLess(len(reason), 600)

    def test_files_as_editors_save_them(self):
        self.write(COUNTER, BEHAVIOR + "\n\\* a \u2264 b\n(* all *)\nINVARIANT Natural \\* last")
        for path in self.folder.glob("M.*"):
            path.write_text("\ufeff" + path.read_text(), newline="\r\n")
            os.utime(path, (2**32, 2**32))
        self.assertEqual(self.judge()[0]["properties"], ["Init", "Next", "Natural"])


class Mistakes(SpecTest):
    def test_in_the_module(self):
        for definition, message in (
                ("Bad == (1 + \nWorse == 2", r"M.tla:\d+: syntax error"),
                ("Bad == cuont", "M.tla:9: unknown name cuont; define it"),
                ("INSTANCE Gone", "cannot find the module Gone.*as Gone.tla"),
                ("INSTANCE FiniteSetTheorems", r"with the TLA\+ Proof System; copy it beside"),
                ("INSTANCE SequencesExt", r"with the TLA\+ Community Modules; copy it beside"),
                ("CONSTANT Limit", "M.cfg gives the constant Limit no value; add"),
                ("ASSUME 1 > 2", "M.tla:9: the assumption `1 > 2` is false")):
            with self.subTest(definition):
                self.write(COUNTER + definition, BEHAVIOR)
                self.assertRegex(self.fuzz(2, counter(), 1), message)

    def test_in_the_configuration(self):
        self.assertIn("there is no file M.tla", self.fuzz(2, counter(), 1))
        self.write(COUNTER + "Ends == <>(count[0] = 1)\nTrivial == TRUE")
        self.assertIn("M.cfg does not exist; create it", self.fuzz(2, counter(), 1))
        for configuration, message in (
                ("\nINVARIANT Natrual", "M.cfg:2: INVARIANT Natrual .*did you mean Natural"),
                (BEHAVIOR + "INVARIENT Natural", "M.cfg:1: .*did you mean INVARIANT"),
                (BEHAVIOR + "\n` INVARIANT Natural", "M.cfg:2: a stray character"),
                ("INVARIANT Next", "has primes"),
                ("\nCONSTANT Limit 3 " + BEHAVIOR, "M.cfg:2: expected = or <-"),
                ("INIT Init INVARIANT Trivial PROPERTY Ends", "M.cfg checks nothing")):
            with self.subTest(configuration):
                (self.folder / "M.cfg").write_text(configuration)
                self.assertRegex(self.fuzz(2, counter(), 1), message)
        (self.folder / "M.cfg").write_text(BEHAVIOR)
        self.assertIn("checks nothing", self.fuzz(2, counter(), 1, "--spec_steps=off"))

    def test_in_the_state(self):
        self.write(COUNTER, BEHAVIOR)
        for first, following, message in (
                ('{"cuont": 0}', "None", "cuont, which is not a variable of M.tla; did you mean"),
                ("{}", "None", "lacks the variable count of M.tla"),
                ('{"count": 0} if me else None', "None", "p0 has never reported its state"),
                ('{"count": 0}', '{"count": "1"}', 'M.tla:7: cannot evaluate `count. = .*"1"')):
            with self.subTest(message):
                self.assertRegex(self.fuzz(2, counter(first, following), 1), message)

    def test_formulas_without_a_value(self):
        self.write(COUNTER + r"""RECURSIVE Loop(_)
Loop(i) == Loop(i)
Odd == CASE count[0] = 1 -> count[7] = 0 [] count[0] = 2 -> \E i \in Nat : i = 1
         [] count[0] = 3 -> Loop(1) [] count[0] = 4 -> 4 [] OTHER -> count[0] + 1 > 0
""", "INVARIANT Odd")
        messages = {1: "M.tla:11: cannot evaluate `count.7.` in Odd: .*the honest nodes",
                    2: "by a finite one", 3: "the recursion is too deep", 4: "not a boolean",
                    2**40: r"`count.0. \+ 1` in Odd: expected an integer, but got a model value"}
        answers = self.judge(*(run(*counts((0, count), (1, 0))) for count in messages))[1:]
        for message, answer in zip(messages.values(), answers, strict=True):
            self.assertRegex(answer["error"], message)
            self.assertNotRegex(answer["error"], r"java|tlc2")

    def test_the_suggested_replacements_work(self):
        self.write(r"""EXTENDS Naturals
VARIABLE x
Ballot == Nat
Message == [ballot : Ballot]
None == CHOOSE v : v \notin {1}
Safe == /\ x # None
        /\ \E m \in Message : m.ballot = x
        /\ \E i \in Nat : i = x
""", name="Paxos")
        self.write(COUNTER + "MyBallot == 0..3\nMyNat == 0..3\nINSTANCE Paxos WITH x <- count[0]")
        configuration = "INVARIANT Safe"
        for line in ("None = [Paxos] null", "Ballot <- [Paxos] MyBallot", "Nat <- MyNat", None):
            (self.folder / "M.cfg").write_text(configuration)
            verdict = self.judge(run(*counts((0, 0), (1, 0), (0, 1))))[1]
            if line:
                self.assertIn(f"`CONSTANT {line}`", verdict["error"])
                configuration += f" CONSTANT {line}"
        self.assertEqual(verdict, {})

    def test_no_java(self):
        self.write(COUNTER, BEHAVIOR)
        self.environment["PATH"] = str(self.folder)
        self.assertIn("install Java 25", self.fuzz(2, counter(), 1))


if __name__ == "__main__":
    unittest.main(argv=sys.argv[:1] + sys.argv[4:])
