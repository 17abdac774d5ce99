---------------------------- MODULE EpochBallots ----------------------------
(***************************************************************************)
(* Concurrent runs of the membership command agree on the end of an epoch, *)
(* although they share no state. This is single-decree Paxos, with the     *)
(* runs as proposers and the old members as acceptors:                     *)
(*                                                                         *)
(*   DRAIN    is the prepare request.                                      *)
(*   SEAL     is an accept request for "no proposal". Once it is chosen,   *)
(*            no later run can adopt an earlier proposal.                  *)
(*   RESUME   may follow a chosen SEAL.                                    *)
(*   PROPOSE  is an accept request for a closing batch.                    *)
(*   SWITCH   announces a chosen proposal.                                 *)
(*                                                                         *)
(* Each run has its own ballot, and may be killed at any step. Directives  *)
(* arrive in any order, or never. A Byzantine member acknowledges anything *)
(* and may hide or replay a directive, but cannot forge one.               *)
(*                                                                         *)
(* A closing batch is named by the ballot of its SEAL; Epochs.tla has its  *)
(* content. A run reads its answers in one step. Nodes obey directives in  *)
(* ascending order, so any execution can be reordered into such a one.     *)
(***************************************************************************)
EXTENDS Integers, FiniteSets, TLC

CONSTANTS
    Mode,       \* "bracha" or "broadcast".
    Old, New,   \* The membership configurations.
    Byzantine,
    Forgetful,  \* These nodes may lose their disks, and do not notice it.
    Mortal,     \* These nodes may stop for good.
    Runs,
    Wrong       \* The weakened rule, or "none".

Faults(members) == IF Mode = "broadcast" THEN 0 ELSE (Cardinality(members) - 1) \div 3
N == Cardinality(Old)
Q == IF Mode = "broadcast" THEN 1 ELSE (N + Faults(Old)) \div 2 + 1
R == N - Q + Faults(Old) + 1
Less(rule) == IF Wrong = rule THEN 1 ELSE 0

\* The answers that a run needs. ToSeal and ToSwitch nodes share a correct one. So do
\* ToAdopt and ToResume nodes, and ToAdopt nodes and the R reporters.
ToSeal == Q - Less("seal_quorum")
ToAdopt == (IF Q > R THEN Q ELSE R) - Less("adopt_quorum")
ToResume == (IF Q < R THEN Q ELSE R) - Less("resume_quorum")
ToSwitch == R - Less("switch_quorum")

Correct == Old \ Byzantine
Live == Correct \ (Mortal \cup Forgetful)
Ballots == 1..Runs
NoBatch == 0

Directive(b, kind) == [ballot |-> b, kind |-> kind, batch |-> NoBatch]
Proposal(b, batch) == [ballot |-> b, kind |-> "PROPOSE", batch |-> batch]
Initial == Directive(0, "RESUME")
Rank(d) == 3 * d.ballot + (CASE d.kind = "DRAIN" -> 0 [] d.kind = "SEAL" -> 1 [] OTHER -> 2)
Highest(directives) == CHOOSE d \in directives : \A e \in directives : Rank(e) <= Rank(d)

VARIABLES
    promised,   \* promised[p]: the highest directive that p has obeyed.
    accepted,   \* accepted[p]: the highest one that is not a DRAIN.
    kept,       \* kept[p]: the closing batch on p's disk.
    signed,     \* The directives, except SWITCH.
    batches,    \* The signed closing batches.
    switches    \* The closing batches for which SWITCH is signed.

node == <<promised, accepted, kept>>
command == <<signed, batches, switches>>
vars == <<node, command>>

\* A DRAIN has no precondition, so all are signed from the start.
Init ==
    /\ promised = [p \in Correct |-> Initial] /\ accepted = promised
    /\ kept = [p \in Correct |-> NoBatch]
    /\ signed = {Directive(b, "DRAIN") : b \in Ballots}
    /\ batches = {} /\ switches = {}

-----------------------------------------------------------------------------
Obey(p, d) ==
    /\ Rank(d) > Rank(IF Wrong = "promise_ignored" THEN accepted[p] ELSE promised[p])
    /\ promised' = [promised EXCEPT ![p] = d]
    /\ accepted' = IF d.kind = "DRAIN" THEN accepted ELSE [accepted EXCEPT ![p] = d]
    /\ UNCHANGED <<kept, command>>

IsSealed(p) ==
    (IF Wrong = "drain_unseals" THEN promised[p] ELSE accepted[p]).kind \in {"SEAL", "PROPOSE"}

Keep(p, batch) ==
    /\ p \in New /\ batch \in batches
    /\ batch > kept[p] \/ Wrong = "older_batch"
    /\ kept' = [kept EXCEPT ![p] = batch]
    /\ UNCHANGED <<promised, accepted, command>>

LoseDisk(p) ==
    /\ promised' = [promised EXCEPT ![p] = Initial]
    /\ accepted' = [accepted EXCEPT ![p] = Initial]
    /\ kept' = [kept EXCEPT ![p] = NoBatch]
    /\ UNCHANGED command

-----------------------------------------------------------------------------
\* In these actions, d is the run's latest directive, and it hears the nodes of `up`.
Answering(d, up) == {p \in up : IF p \in Byzantine THEN TRUE ELSE promised[p] = d}
IsAcknowledged(d, up, count) == Cardinality(Answering(d, up)) >= count
Sign(d) == signed' = signed \cup {d} /\ UNCHANGED <<node, batches, switches>>

Select(answers) ==
    LET proposals == {a \in answers : a.kind = "PROPOSE"}
    IN  Highest(IF Wrong = "any_proposal" /\ proposals # {} THEN proposals ELSE answers)

\* The directives that may be the highest accepted one in `count` answers to a DRAIN.
Findings(d, up, count) ==
    LET older == {e \in signed : e.kind # "DRAIN" /\ e.ballot < d.ballot}
        Replays(nodes) == {Initial} \cup (IF nodes \cap Byzantine = {} THEN {} ELSE older)
    IN  UNION {{Select({accepted[p] : p \in nodes \ Byzantine} \cup {e}) : e \in Replays(nodes)} :
               nodes \in {s \in SUBSET Answering(d, up) : Cardinality(s) = count}}

Adopt(d, up) ==
    /\ d.kind = "DRAIN"
    /\ \E e \in Findings(d, up, ToAdopt) : e.kind = "PROPOSE" /\ Sign(Proposal(d.ballot, e.batch))

Seal(d, up) ==
    /\ d.kind = "DRAIN"
    /\ {e \in Findings(d, up, ToSeal) : e.kind # "PROPOSE"} # {}
    /\ Sign(Directive(d.ballot, "SEAL"))

Resume(d, up) ==
    /\ d.kind = "SEAL" /\ IsAcknowledged(d, up, ToResume)
    /\ Sign(Directive(d.ballot, "RESUME"))

Collect(d, up) ==
    /\ d.kind = "SEAL" /\ IsAcknowledged(d, up, R) /\ d.ballot \notin batches
    /\ batches' = batches \cup {d.ballot}
    /\ UNCHANGED <<node, signed, switches>>

Keepers(batch) == {p \in Correct : kept[p] = batch}

Propose(d, up) ==
    /\ d.kind = "SEAL" /\ d.ballot \in batches
    /\ Cardinality((Keepers(d.ballot) \cup Byzantine) \cap New \cap up) > 2 * Faults(New)
    /\ Sign(Proposal(d.ballot, d.ballot))

Switch(d, up) ==
    /\ d.kind = "PROPOSE" /\ IsAcknowledged(d, up, ToSwitch) /\ d.batch \notin switches
    /\ switches' = switches \cup {d.batch}
    /\ UNCHANGED <<node, signed, batches>>

Latest(b) == Highest({d \in signed : d.ballot = b})

Run(b, up) ==
    \E d \in {Latest(b)} :
        \/ Adopt(d, up) \/ Seal(d, up) \/ Resume(d, up)
        \/ Collect(d, up) \/ Propose(d, up) \/ Switch(d, up)

Next ==
    \/ \E p \in Correct : (\E d \in signed : Obey(p, d)) \/ (\E b \in batches : Keep(p, b))
    \/ \E p \in Forgetful : LoseDisk(p)
    \/ \E b \in Ballots : Run(b, Old)

\* The run with the highest ballot is not killed, and the live nodes answer it.
Progress == Run(Runs, Live) \/ \E p \in Live : Obey(p, Latest(Runs)) \/ Keep(p, Runs)

Spec == Init /\ [][Next]_vars /\ WF_vars(Progress)

\* A constraint that shortens the search for a counterexample: no run resumes, and each
\* starts only after the earlier ones have signed their batches.
InTurn ==
    /\ \A d \in signed : d.kind # "RESUME"
    /\ \A p \in Correct : 1..(promised[p].ballot - 1) \subseteq batches

Symmetry == Permutations(Live \cap New)

-----------------------------------------------------------------------------
Agreement == Cardinality(switches) <= 1

\* No RESUME, signed before or after a SWITCH, outranks the SEAL of its reports, and
\* the unsealed nodes are no quorum. Epochs.tla relies on this.
StaysSealed ==
    \A batch \in switches :
        /\ \A d \in signed : d.kind = "RESUME" => d.ballot < batch
        /\ Cardinality({p \in Correct : ~IsSealed(p)} \cup Byzantine) < Q

Recoverable == \A batch \in switches : Cardinality(Keepers(batch)) > Faults(New)

\* Q live nodes end the pause. Only in broadcast does a proposal need more of them.
HasEnded ==
    \/ switches # {}
    \/ \A p \in Live : promised[p] = Directive(Runs, "RESUME")
    \/ Cardinality(Live) < R /\ \E p \in Live : accepted[p].kind = "PROPOSE"

Termination == <>[]HasEnded
TerminationAtRest == HasEnded \/ ENABLED Progress
=============================================================================
