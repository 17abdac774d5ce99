------------------------------ MODULE StreamEnd ------------------------------
(*************************************************************************)
(* Mode bracha: where the stream of a node ends that a new list of       *)
(* members puts out. This is a design. The code does not have it.        *)
(*                                                                       *)
(* A node is out if it is dead or lies. Every other member broadcasts a  *)
(* report of what it has said and delivered in that stream, and says no  *)
(* more there, not even a watermark, until it knows the end. All nodes   *)
(* compute the end from the same reports. The stream ends before the     *)
(* first place that does not stand.                                      *)
(*                                                                       *)
(* This module has one place. PassOver.tla has whole streams. Votes      *)
(* stand on a board, as in Bracha.tla, and ECHOs alone may decide, as in *)
(* EchoDecides.tla. Liars and those who are out show any vote to any     *)
(* node. The origin is one of those who are out.                         *)
(*                                                                       *)
(* A node that has reported takes no step, so it could as well report    *)
(* later. Therefore all nodes report in one step.                        *)
(*                                                                       *)
(* A report names the digests of the last window that its writer has     *)
(* delivered. For older places, and for those that the writer has        *)
(* collected or skipped, it has only a watermark. A watermark counts for *)
(* the place, and never for a digest. A place stands if the reports      *)
(* prove a digest, or that a correct node is past it.                    *)
(*************************************************************************)
EXTENDS Naturals, FiniteSets

CONSTANTS
    N,       \* The old list has so many members.
    Out,     \* So many of them are out.
    Liars,   \* So many others lie, also in their reports.
    Losses,  \* So many others may lose their disks.
    Wrong    \* This rule is broken, or "nothing".

\* With these wrong rules a report has only a watermark for all that is delivered.
WithoutNames == {"a watermark counts for any digest",
                 "a watermark adds to any votes, and nodes ask for the digest",
                 "a watermark adds to no votes"}

ASSUME /\ N >= 4 /\ Out >= 1
       /\ Wrong \in WithoutNames \cup
            {"nothing", "any 2f + 1 reports", "votes after the report", "one ECHO more",
             "one READY is believed", "a report for each listener"}

\* These are the numbers of core/bracha/quorum.h.
F == (N - 1) \div 3
EchoQuorum == (N + F) \div 2 + 1
SupportQuorum == IF F = 1 THEN (N - 1) \div 2 + 1 ELSE (N + F) \div 2 + F

Faulty == Out + Liars
Honest == 1..(N - Faulty)
Values == {"a", "b"}

ECHO(v) == <<"ECHO", v>>
READY(v) == <<"READY", v>>
DELIVERED(v) == <<"DELIVERED", v>>
Delivery(v) == {ECHO(v), READY(v), DELIVERED(v)}  \* DELIVERED counts as both votes, too.
Watermark == <<"WATERMARK", "no digest">>
Words == UNION {Delivery(v) : v \in Values}

VARIABLES
    said,   \* said[p]: p has said these words. They stay on the board.
    disk,   \* disk[p]: p still knows these words, or only that it is past the place.
    lost,   \* These nodes have lost their disks.
    ends    \* Correct nodes have computed these results from the reports.

vars == <<said, disk, lost, ends>>

TypeOK ==
    /\ \A p \in Honest : said[p] \subseteq Words
    /\ \A p \in Honest : disk[p] \subseteq said[p] \/ disk[p] = {Watermark}
    /\ lost \subseteq Honest
    /\ ends \subseteq [stands : BOOLEAN, digests : SUBSET Values]

Init ==
    /\ said = [p \in Honest |-> {}]
    /\ disk = said
    /\ lost = {}
    /\ ends = {}

---------------------------------------------------------------------------
(* The broadcast, as it is without a change of members.                  *)

\* So many nodes have one of these words.
Count(board, words) == Cardinality({p \in DOMAIN board : board[p] \cap words # {}})

Seen(word) == Count(said, {word}) + Faulty
Past == {Watermark} \cup {DELIVERED(v) : v \in Values}
IsPast(p) == disk[p] \cap Past # {}

\* The origin has no part in the support.
IsSupported(v) == Seen(ECHO(v)) - 1 >= SupportQuorum

\* Some node may decide v, now or after its report. The origin may answer its client.
IsDecided(v) == IsSupported(v) \/ Seen(READY(v)) >= 2 * F + 1 \/ Seen(DELIVERED(v)) >= F + 1

Say(p, words, kept) ==
    /\ said' = [said EXCEPT ![p] = @ \cup words]
    /\ disk' = [disk EXCEPT ![p] = kept]
    /\ UNCHANGED <<lost, ends>>

Vote(p, Kind(_), v) ==
    /\ ~IsPast(p)
    /\ \A w \in Values : Kind(w) \notin disk[p]
    /\ Say(p, {Kind(v)}, disk[p] \cup {Kind(v)})

Echo(p, v) == Vote(p, ECHO, v)

Ready(p, v) ==
    /\ Seen(ECHO(v)) >= EchoQuorum \/ Seen(READY(v)) >= F + 1 \/ IsSupported(v)
    /\ Vote(p, READY, v)

Deliver(p, v) == ~IsPast(p) /\ IsDecided(v) /\ Say(p, Delivery(v), Delivery(v))

\* A quorum is past the place, or f + 1 keep it no more (core/bracha/retention.h).
IsHeld == \/ Count(disk, Past) + Faulty >= 2 * F + 1
          \/ Count(disk, {Watermark}) + Faulty >= F + 1

\* The node collects the place, or moves a window beyond it.
Forget(p) == IsPast(p) /\ IsHeld /\ Say(p, {}, {Watermark})

\* The node takes ranges of keys, and forgets its votes (core/transfer/floors.h).
Skip(p) ==
    /\ ~IsPast(p)
    /\ \/ IsHeld
       \/ (F = 1 \/ p \in lost) /\ Count(disk, Past) + Faulty >= F + 1
    /\ Say(p, {}, {Watermark})

\* The node may vote anew after this. The code does so only where few have heard its votes.
LoseDisk(p) ==
    /\ Cardinality(lost) < Losses
    /\ lost' = lost \cup {p}
    /\ disk' = [disk EXCEPT ![p] = {}]
    /\ UNCHANGED <<said, ends>>

---------------------------------------------------------------------------
(* The reports, and the end.                                             *)

\* One of so many reports is true.
Proof == IF Wrong = "one READY is believed" THEN 1 ELSE F - Out + 1

\* So many correct nodes have echoed what is decided on ECHOs alone.
Echoes == (IF F = 1 THEN SupportQuorum ELSE EchoQuorum) + (IF Wrong = "one ECHO more" THEN 1 ELSE 0)

\* The words in `also` count as votes for v.
IsBacked(reports, v, also) ==
    \/ Count(reports, {READY(v)} \cup also) >= Proof
    \/ Count(reports, {ECHO(v)} \cup also) >= Echoes

End(reports) ==
    LET named == {v \in Values : Count(reports, Delivery(v)) > 0}
        strict == {v \in named : IsBacked(reports, v, {})}
        loose == {v \in named : IsBacked(reports, v, {Watermark})}
        digests == IF Wrong = "a watermark counts for any digest" THEN loose ELSE strict
    IN  [digests |-> digests,
         stands |-> \/ digests # {}
                    \/ Count(reports, Past) >= Proof
                    \/ /\ Wrong = "a watermark adds to any votes, and nodes ask for the digest"
                       /\ loose # {}]

ReportOf(words) ==
    IF Wrong \in WithoutNames /\ words \cap Past # {} THEN {Watermark} ELSE words

AtMostOne(Kind(_)) == {{}} \cup {{Kind(v)} : v \in Values}
Lies == {{Watermark}} \cup {Delivery(v) : v \in Values} \cup
        {echo \cup ready : echo \in AtMostOne(ECHO), ready \in AtMostOne(READY)}

Reporters ==
    IF Wrong = "any 2f + 1 reports"
    THEN {some \in SUBSET (1..N) : Cardinality(some) = 2 * F + 1}
    ELSE {1..(N - Out)}

\* A report is broadcast, so even a liar has only one.
Report ==
    /\ ends = {} \/ Wrong = "a report for each listener"
    /\ \E from \in Reporters : \E lie \in [from \ Honest -> Lies] :
        ends' = ends \cup
            {End([p \in from |-> ReportOf(IF p \in Honest THEN disk[p] ELSE lie[p])])}
    /\ UNCHANGED <<said, disk, lost>>

\* Nodes are alike. Of those in one state only the first takes a step.
Local(p) == <<said[p], disk[p], p \in lost>>
Movers == {p \in Honest : \A q \in 1..(p - 1) : Local(q) # Local(p)}

Speakers == IF ends = {} \/ Wrong = "votes after the report" THEN Movers ELSE {}

Next ==
    \/ \E p \in Speakers :
        \/ \E v \in Values : Echo(p, v) \/ Ready(p, v) \/ Deliver(p, v)
        \/ Forget(p) \/ Skip(p)
    \/ \E p \in Movers : LoseDisk(p)
    \/ Report

Spec == Init /\ [][Next]_vars

\* TLC looks only at how many nodes are in each state.
Counts ==
    <<[local \in {Local(p) : p \in Honest} |-> Cardinality({p \in Honest : Local(p) = local})],
      ends>>

---------------------------------------------------------------------------
\* All nodes compute the same, and at most one digest stands.
PassesOnce == Cardinality(ends) <= 1 /\ \A end \in ends : Cardinality(end.digests) <= 1

\* What is delivered or answered lies before the end, and no other digest stands there.
EndHasAll ==
    \A end \in ends, v \in Values : IsDecided(v) => end.stands /\ end.digests \subseteq {v}

\* The answers of honest nodes prove v, though the reports do not.
IsAnswered(v) ==
    /\ Wrong = "a watermark adds to any votes, and nodes ask for the digest"
    /\ IsBacked(disk, v, {})

\* Every node can get what lies before the end, though liars fall silent. It knows the digest
\* and pulls the payload, or it takes ranges of keys from f + 1 nodes.
TotalityAtRest ==
    \A end \in ends : end.stands =>
        \/ \E v \in Values : (v \in end.digests \/ IsAnswered(v)) /\ Count(disk, {ECHO(v)}) > 0
        \/ Count(disk, Past) >= F + 1
=============================================================================
