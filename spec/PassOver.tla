------------------------------ MODULE PassOver ------------------------------
(*************************************************************************)
(* Mode bracha: how streams pass over from one list of members to the    *)
(* next. This is a design. The code does not have it.                    *)
(*                                                                       *)
(* Each list has an epoch. A member that learns of the next list writes  *)
(* an entry LAST into its own stream. The old members decide it. Behind  *)
(* it the stream is in the next epoch, and only votes of that epoch      *)
(* count. LAST carries a report on the streams of those who are out.     *)
(* These streams end where the reports say (StreamEnd.tla).              *)
(*                                                                       *)
(* There are 3f + 1 members, and the module has two of their streams:    *)
(*                                                                       *)
(*   "x"  The second list puts x out. A successor writes on behind the   *)
(*        end of its stream.                                             *)
(*   "y"  The second list keeps y. With f = 2 it lies, or has lost its   *)
(*        disk. It may hold up the change, as the end of x waits for its *)
(*        report. Then a third list puts y out. That list keeps the      *)
(*        successor, or puts it out, too.                                *)
(*                                                                       *)
(* The third list needs three rules:                                     *)
(*                                                                       *)
(*   1. The stream of y ends epoch by epoch, each by the reports of that *)
(*      epoch's members. The successor cannot report before x has ended. *)
(*   2. If a LAST of y stands, the first epoch ends there. So a report   *)
(*      says in which epoch each vote was cast.                          *)
(*   3. If that LAST stands, the end of x is computed as if y were not   *)
(*      out. Some node may have done so before the third list came.      *)
(*                                                                       *)
(* The other members are correct, and only their number is known. They   *)
(* write LAST in one step, for the reason that StreamEnd.tla gives. The  *)
(* operator's lists come one after the other.                            *)
(*                                                                       *)
(* An instance is a place of a stream in one epoch. StreamEnd.tla shows  *)
(* what one instance can do, and here it is only a value and a count of  *)
(* correct READYs. f + 1 of them may decide with the help of liars. A    *)
(* decision on ECHOs alone stands whatever liars report, as these do.    *)
(*                                                                       *)
(* `logs` has every state of a stream that some correct node has had. A  *)
(* slow node may still be in any of them, and go on from there.          *)
(*************************************************************************)
EXTENDS Naturals, Sequences, FiniteSets

CONSTANTS
    F,        \* It is 1 or 2.
    PlacesX,  \* Writes go into so many places of x,
    PlacesY,  \* and into so many of y.
    None,
    Wrong     \* This rule is broken, or "nothing".

ASSUME /\ F \in {1, 2}
       /\ Wrong \in {"nothing", "votes for the LAST of who is out", "votes without epochs",
                     "the end runs past LAST", "who is out counts though its report does",
                     "the end waits for the successor"}

Streams == {"x", "y"}
Places(s) == 1..(IF s = "x" THEN PlacesX ELSE PlacesY)
Write(epoch) == IF epoch = 1 THEN "a" ELSE "b"

VARIABLES
    votes,   \* votes[s, place, epoch]: so many correct nodes are READY for a value.
    logs,    \* logs[s]: a log has `entries`, and its epoch e ended behind place `ends[e]`.
    stage,   \* The correct members have written LAST for the lists up to this one.
    keeps,   \* The third list keeps the successor.
    claims   \* claims[s]: the report that may lie says READY in these places of s.

vars == <<votes, logs, stage, keeps, claims>>

\* One more place leaves room for the successor's LAST.
Instances == Streams \X (1..(PlacesX + PlacesY + 1)) \X {1, 2}
NoVotes == [value |-> "forged", readies |-> 0]
Votes(s, place, epoch) ==
    IF <<s, place, epoch>> \in DOMAIN votes THEN votes[s, place, epoch] ELSE NoVotes

TypeOK ==
    /\ DOMAIN votes \subseteq Instances
    /\ \A i \in DOMAIN votes : votes[i] \in [value : {"a", "b", "LAST"}, readies : 1..(F + 1)]
    /\ stage \in 1..3
    /\ keeps \in BOOLEAN
    /\ \A s \in Streams : claims[s] = None \/ claims[s] \subseteq Places(s)

Init ==
    /\ votes = [i \in {} |-> NoVotes]
    /\ logs = [s \in Streams |-> {[entries |-> <<>>, ends |-> <<>>]}]
    /\ stage = 1
    /\ keeps = FALSE
    /\ claims = [s \in Streams |-> None]

Epoch(log) == Len(log.ends) + 1
Place(log) == Len(log.entries) + 1
With(log, value) == [log EXCEPT !.entries = Append(@, [epoch |-> Epoch(log), value |-> value])]
Passed(log) == [log EXCEPT !.ends = Append(@, Len(log.entries))]
Taken(log, value) == IF value = "LAST" THEN Passed(With(log, value)) ELSE With(log, value)

HasLast(log, epoch) ==
    \E i \in DOMAIN log.entries : log.entries[i] = [epoch |-> epoch, value |-> "LAST"]
LastIsKnown(s, epoch) == \E log \in logs[s] : HasLast(log, epoch)

Reach(s, log) == logs' = [logs EXCEPT ![s] = @ \cup {log}]

---------------------------------------------------------------------------
(* The broadcast.                                                        *)

\* The correct members have reported on this part of a stream, and say no more there.
IsClosed(s, epoch) ==
    IF s = "y" THEN stage = 3
    ELSE IF epoch = 1 THEN stage >= 2 ELSE stage = 3 /\ ~keeps

\* LAST carries its list. So everybody sees whether its writer is out, and gives it no vote.
Proposals(s, place, epoch) ==
    (IF place \in Places(s) THEN {Write(epoch)} ELSE {}) \cup
    (IF \/ s = "y" /\ epoch = 1 /\ place \in Places(s)
        \/ s = "x" /\ epoch = 2 /\ keeps /\ place <= PlacesX + 1
        \/ s = "x" /\ epoch = 1 /\ place \in Places(s) /\ Wrong = "votes for the LAST of who is out"
     THEN {"LAST"} ELSE {})

\* A node votes ahead of what it has delivered, in the epoch that the stream has for it.
Vote(s, epoch) ==
    /\ ~IsClosed(s, epoch)
    /\ \E place \in 1..(PlacesX + PlacesY + 1) : \E value \in Proposals(s, place, epoch) :
        LET old == Votes(s, place, epoch)
            new == [value |-> value, readies |-> old.readies + 1]
        IN  /\ old.readies = 0 \/ (old.value = value /\ old.readies <= F)
            /\ \E log \in logs[s] : Epoch(log) = epoch /\ Place(log) <= place
            /\ votes' = [i \in DOMAIN votes \cup {<<s, place, epoch>>} |->
                            IF i = <<s, place, epoch>> THEN new ELSE votes[i]]
    /\ UNCHANGED <<logs, stage, keeps, claims>>

Deliver(s, epochs) == \E log \in logs[s] :
    /\ Epoch(log) \in epochs
    /\ \E epoch \in IF Wrong = "votes without epochs" THEN {1, 2} ELSE {Epoch(log)} :
        /\ Votes(s, Place(log), epoch).readies = F + 1
        /\ Reach(s, Taken(log, Votes(s, Place(log), epoch).value))
    /\ UNCHANGED <<votes, stage, keeps, claims>>

---------------------------------------------------------------------------
(* The lists, and the ends.                                              *)

SecondList == stage = 1 /\ stage' = 2 /\ UNCHANGED <<votes, logs, keeps, claims>>

\* It may come though y has written LAST meanwhile. x and y are the f faulty nodes.
ThirdList ==
    /\ F = 2 /\ stage = 2
    /\ stage' = 3
    /\ keeps' \in BOOLEAN
    /\ UNCHANGED <<votes, logs, claims>>

\* The node decides by the reports whether the next place stands. `missing` members of that epoch
\* have no report that counts. One report may lie, and says READY in the places `claim`.
Settle(s, log, missing, claim) ==
    LET vote == Votes(s, Place(log), Epoch(log))
        stands == vote.readies + (IF Place(log) \in claim THEN 1 ELSE 0) > F - missing
        stopsAtLast == s = "y" /\ Wrong # "the end runs past LAST"
    IN  /\ Reach(s, IF ~stands THEN Passed(log)
                    ELSE IF stopsAtLast THEN Taken(log, vote.value) ELSE With(log, vote.value))
        /\ UNCHANGED <<votes, stage, keeps>>

\* Two members give no report, and all reports are true.
WithoutSuspect(s, log) == Settle(s, log, 2, {}) /\ UNCHANGED claims

\* The suspect is y, or the successor.
\* Its report is in a LAST, so all read the same one. With f = 1 it is true, and counted already.
WithSuspect(s, log, missing) ==
    \E claim \in IF claims[s] # None THEN {claims[s]}
                 ELSE IF F = 1 THEN {{}} ELSE SUBSET Places(s) :
        /\ claims' = [claims EXCEPT ![s] = claim]
        /\ Settle(s, log, missing, claim)

\* The end of x in the first epoch needs the report of y, or the certainty that there is none.
EndOfX == \E log \in logs["x"] :
    /\ Epoch(log) = 1 /\ stage >= 2
    /\ \/ LastIsKnown("y", 1) /\ WithSuspect("x", log, 1)
       \/ /\ Wrong = "who is out counts though its report does" /\ stage = 3
          /\ LastIsKnown("y", 1) /\ WithSuspect("x", log, 2)
       \/ /\ \E other \in logs["y"] : Epoch(other) > 1 /\ ~HasLast(other, 1)
          /\ WithoutSuspect("x", log)

\* Each epoch of y ends by the reports of its own members. The successor is none in the first.
EndOfY == \E log \in logs["y"] :
    /\ stage = 3
    /\ \/ /\ Epoch(log) = 1
          /\ Wrong = "the end waits for the successor" /\ keeps => LastIsKnown("x", 2)
          /\ WithoutSuspect("y", log)
       \/ Epoch(log) = 2 /\ ~keeps /\ WithoutSuspect("y", log)
       \/ Epoch(log) = 2 /\ keeps /\ LastIsKnown("x", 2) /\ WithSuspect("y", log, 1)

EndOfSuccessor == \E log \in logs["x"] :
    Epoch(log) = 2 /\ stage = 3 /\ ~keeps /\ WithoutSuspect("x", log)

\* These steps need no help of liars. A successor that is kept is taken to write.
FairStep ==
    \/ SecondList
    \/ EndOfX \/ EndOfY \/ EndOfSuccessor
    \/ keeps /\ (Vote("x", 2) \/ Deliver("x", {2}))

Next ==
    \/ \E s \in Streams, epoch \in {1, 2} : Vote(s, epoch)
    \/ \E s \in Streams : Deliver(s, {1, 2})
    \/ SecondList \/ ThirdList
    \/ EndOfX \/ EndOfY \/ EndOfSuccessor

Spec == Init /\ [][Next]_vars

---------------------------------------------------------------------------
ForAllPairs(Holds(_, _)) == \A s \in Streams : \A one, other \in logs[s] : Holds(one, other)
Both(one, other) == DOMAIN one \cap DOMAIN other

\* Correct nodes see a stream pass over at the same place.
PassesOnce ==
    ForAllPairs(LAMBDA one, other :
        \A e \in Both(one.ends, other.ends) : one.ends[e] = other.ends[e])

\* No place is delivered in two epochs.
OneEpochPerPlace ==
    ForAllPairs(LAMBDA one, other :
        \A i \in Both(one.entries, other.entries) : one.entries[i].epoch = other.entries[i].epoch)

Agreement ==
    ForAllPairs(LAMBDA one, other :
        \A i \in Both(one.entries, other.entries) : one.entries[i].value = other.entries[i].value)

\* What a node has delivered in an epoch lies before the end of that epoch.
EndHasAll ==
    ForAllPairs(LAMBDA one, other :
        \A i \in DOMAIN one.entries :
            one.entries[i].epoch \in DOMAIN other.ends => i <= other.ends[one.entries[i].epoch])

\* Nothing is delivered that only a report has made up.
Integrity ==
    \A s \in Streams : \A log \in logs[s] :
        \A i \in DOMAIN log.entries : log.entries[i].value # NoVotes.value

\* Both streams come into the newest epoch, unless y holds that up and no list puts it out.
FollowsAtRest ==
    \/ \A s \in Streams : \E log \in logs[s] : Epoch(log) = stage
    \/ stage = 2 /\ ~LastIsKnown("y", 1)
    \/ ENABLED <<FairStep>>_vars
=============================================================================
