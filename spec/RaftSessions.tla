---------------------------- MODULE RaftSessions ----------------------------
(*************************************************************************)
(* How a write of an origin gets into the log of mode raft once, and in  *)
(* its order, although it is handed to one leader after the other: the   *)
(* rules of core/consensus/log.h and proposal_queue.h.                    *)
(*                                                                       *)
(* What Raft guarantees is taken for granted. Two nodes hold a log each, *)
(* and either may lead at any time, also both; what both have is         *)
(* committed. A log that is not committed may be replaced by the other.  *)
(*                                                                       *)
(* An origin opens a session, whose number no earlier process of it has  *)
(* used, and then hands over writes. Whatever it has said can reach any  *)
(* leader at any time, again and again.                                  *)
(*************************************************************************)
EXTENDS Naturals, Sequences, FiniteSets

CONSTANTS
    MaxLives,    \* So many processes the origin has, one after the other.
    MaxSeq,
    MaxLog,
    Wrong        \* The rule that is broken.

ASSUME Wrong \in {"none", "seq not looked at", "life not looked at"}

Holders == {1, 2}

VARIABLES
    log,         \* log[h]: a sequence of [life, seq]; seq 0 opens a session.
    committed,   \* So many entries of both.
    said,        \* What the origin has ever said to a leader.
    origin,      \* Its process; see Process.
    answered     \* The writes whose clients were told that they are done.

vars == <<log, committed, said, origin, answered>>

\* `applied` is how much of the log it has delivered, durably.
Process(life, applied) ==
    [life |-> life, isOpen |-> FALSE, next |-> 0, own |-> {},
     applied |-> applied]

Open(life) == [life |-> life, seq |-> 0]

Init ==
    /\ log = [h \in Holders |-> <<>>]
    /\ committed = 0
    /\ said = {Open(1)}
    /\ origin = Process(1, 0)
    /\ answered = {}

---------------------------------------------------------------------------
IsWrite(entry) == entry.seq # 0
IsOpening(entry) == entry.seq = 0

Last(entries, default) ==
    IF entries = <<>> THEN default ELSE entries[Len(entries)]
LifeOf(entries) == Last(SelectSeq(entries, IsOpening), Open(0)).life
SeqOf(entries) == Last(SelectSeq(entries, IsWrite), Open(0)).seq

\* Whether the log takes it.
IsNext(entry, entries) ==
    IF IsOpening(entry) THEN entry.life > LifeOf(entries)
    ELSE /\ \/ entry.life = LifeOf(entries)
            \/ Wrong = "life not looked at"
         /\ \/ entry.seq = SeqOf(entries) + 1
            \/ Wrong = "seq not looked at"

TakeIn(h, entry) ==
    /\ Len(log[h]) < MaxLog
    /\ IsNext(entry, log[h])
    /\ log' = [log EXCEPT ![h] = Append(@, entry)]
    /\ UNCHANGED <<committed, said, origin, answered>>

\* One follows the other, up to any entry.
Follow(h, leader) ==
    /\ \E i \in committed..Len(log[leader]) :
        log' = [log EXCEPT ![h] = SubSeq(log[leader], 1, i)]
    /\ UNCHANGED <<committed, said, origin, answered>>

Commit ==
    /\ committed < Len(log[1])
    /\ committed < Len(log[2])
    /\ log[1][committed + 1] = log[2][committed + 1]
    /\ committed' = committed + 1
    /\ UNCHANGED <<log, said, origin, answered>>

---------------------------------------------------------------------------
Propose ==
    /\ origin.isOpen
    /\ origin.next <= MaxSeq
    /\ said' = said \cup {[life |-> origin.life, seq |-> origin.next]}
    /\ origin' = [origin EXCEPT !.next = @ + 1, !.own = @ \cup {origin.next}]
    /\ UNCHANGED <<log, committed, answered>>

\* It takes an entry with the seq of a write that waits for that write.
Deliver ==
    /\ origin.applied < committed
    /\ LET entry == log[1][origin.applied + 1]
           seq == SeqOf(SubSeq(log[1], 1, origin.applied))
           s == [origin EXCEPT !.applied = @ + 1]
       IN  IF IsOpening(entry)
           THEN /\ origin' = IF entry.life = origin.life
                             THEN [s EXCEPT !.isOpen = TRUE, !.next = seq + 1]
                             ELSE s
                /\ UNCHANGED answered
           ELSE /\ origin' = [s EXCEPT !.own = @ \ {entry.seq}]
                /\ answered' = IF entry.seq \notin origin.own THEN answered
                               ELSE answered \cup {[life |-> origin.life,
                                                    seq |-> entry.seq]}
    /\ UNCHANGED <<log, committed, said>>

\* The next process knows the lives that are in its log; here, those of which it
\* has delivered something.
Restart ==
    /\ origin.life < MaxLives
    /\ LET life == LifeOf(SubSeq(log[1], 1, origin.applied)) + 1
       IN  /\ origin' = Process(life, origin.applied)
           /\ said' = said \cup {Open(life)}
    /\ UNCHANGED <<log, committed, answered>>

Next ==
    \/ \E h \in Holders :
        \/ \E entry \in said : TakeIn(h, entry)
        \/ \E leader \in Holders \ {h} : Follow(h, leader)
    \/ Commit \/ Propose \/ Deliver \/ Restart

Spec == Init /\ [][Next]_vars

---------------------------------------------------------------------------
\* Each seq is in the log once, in order, and what was answered is there.
AppliedOnce ==
    LET entries == SubSeq(log[1], 1, committed)
        writes == SelectSeq(entries, IsWrite)
    IN  /\ \A i \in DOMAIN writes : writes[i].seq = i
        /\ \A write \in answered : \E i \in DOMAIN writes : writes[i] = write
=============================================================================
