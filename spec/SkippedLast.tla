----------------------------- MODULE SkippedLast -----------------------------
(*************************************************************************)
(* Mode bracha: how a node gets the reports that it needs for the end of *)
(* a stream (PassOver.tla). This is a design. The code does not have it. *)
(*                                                                       *)
(* A report is in its writer's entry LAST. Writes go on behind LAST, so  *)
(* the members collect that entry like any other. A node that was away   *)
(* then takes ranges of keys, and skips it. Therefore the reports belong *)
(* to what such a node takes from its peers.                             *)
(*                                                                       *)
(* One of 3f + 1 members is dead, and a successor replaces it. Nobody    *)
(* lies or loses a disk. Nodes are only slow.                            *)
(*************************************************************************)
EXTENDS Naturals, FiniteSets, TLC

CONSTANTS
    Writers,    \* These old members stay, and each writes a LAST.
    Successor,
    Carried,    \* A node that skips a LAST gets its report, too.
    Learners    \* These nodes may take the end from f + 1 members that know it.

Members == Writers \cup {Successor}
F == (Cardinality(Members) - 1) \div 3

VARIABLES
    past,       \* past[w]: these members are past the LAST of w.
    holders,    \* holders[w]: these members have its report, and keep it.
    collected,  \* Nobody sends the LAST of these writers any more.
    knowing     \* These members know where the dead node's stream ends.

vars == <<past, holders, collected, knowing>>

TypeOK ==
    /\ past \in [Writers -> SUBSET Members]
    /\ holders \in [Writers -> SUBSET Members]
    /\ collected \subseteq Writers
    /\ knowing \subseteq Members

Init ==
    /\ past = [w \in Writers |-> {}]
    /\ holders = [w \in Writers |-> {w}]
    /\ collected = {}
    /\ knowing = {}

Add(sets, w, p) == [sets EXCEPT ![w] = @ \cup {p}]

\* The successor listens. It needs f + 1 old members that say DELIVERED.
Deliver(p, w) ==
    /\ p \notin past[w] /\ w \notin collected
    /\ p = Successor => Cardinality(past[w]) >= F + 1
    /\ past' = Add(past, w, p)
    /\ holders' = Add(holders, w, p)
    /\ UNCHANGED <<collected, knowing>>

\* Room is short, and a quorum is past the entry (core/bracha/retention.h).
Collect(w) ==
    /\ w \in past[w] /\ Cardinality(past[w]) >= 2 * F + 1
    /\ collected' = collected \cup {w}
    /\ UNCHANGED <<past, holders, knowing>>

\* The successor need not wait for that: it learns from f + 1 members where the stream begins.
Skip(p, w) ==
    /\ p \notin past[w]
    /\ w \in collected \/ p = Successor
    /\ Cardinality(IF Carried THEN past[w] \cap holders[w] ELSE past[w]) >= F + 1
    /\ past' = Add(past, w, p)
    /\ holders' = IF Carried THEN Add(holders, w, p) ELSE holders
    /\ UNCHANGED <<collected, knowing>>

Know(p) ==
    /\ p \notin knowing
    /\ \/ \A w \in Writers : p \in past[w] \cap holders[w]
       \/ p \in Learners /\ Cardinality(knowing) >= F + 1
    /\ knowing' = knowing \cup {p}
    /\ UNCHANGED <<past, holders, collected>>

FairStep == \E p \in Members : Know(p) \/ \E w \in Writers : Deliver(p, w) \/ Skip(p, w)

Next == FairStep \/ \E w \in Writers : Collect(w)

Spec == Init /\ [][Next]_vars

---------------------------------------------------------------------------
AtRest == ~ENABLED FairStep

\* The dead node's stream passes over at every member.
FollowsAtRest == AtRest => knowing = Members

\* The successor knows where it writes on.
SuccessorWritesAtRest == AtRest => Successor \in knowing

Symmetry == Permutations(Writers)
=============================================================================
