--------------------------- MODULE OrderedWindow ---------------------------
(*************************************************************************)
(* Protocol 2 of mode ordered: no log that a correct node accepts or     *)
(* endorses has more than Window uncommitted entries.                    *)
(*                                                                       *)
(*   Accept  Beyond a view's initial log, a voter writes a SEALED record *)
(*           only within Window of its commit index and of `stable`: the *)
(*           (2f+1)-th largest durable commit index that voters report.  *)
(*   Vouch   See MayVouch in Ordered's SafeLogs.                         *)
(*   Begin   A node that installs a view commits all but the last Window *)
(*           entries of its initial log.                                 *)
(*                                                                       *)
(* The actions are those of Ordered with more guards, so views overlap.  *)
(* Index 0 stands for the configuration's entry.                         *)
(*                                                                       *)
(* The commit index in memory is not a variable. At each use it may be   *)
(* any committed index from the one that recovery would find. That       *)
(* covers lag and any number of restarts; MaxCrashes counts only those   *)
(* that end a leader's view. Byzantine voters report any commit index.   *)
(*************************************************************************)
EXTENDS Ordered

ASSUME Window > 0 /\ ~Forgets

VARIABLES
    initial,   \* initial[p]: the initial log of the last view in which p voted.
    durable,   \* durable[p]: the commit index on its disk.
    reported   \* reported[p]: the largest one that it has reported as durable.

windowVars == <<initial, durable, reported>>

WindowInit ==
    /\ Init
    /\ initial = [p \in Disks |-> <<>>]
    /\ durable = [p \in Disks |-> 0] /\ reported = durable

Committed == AllDecided \cup {<<>>}

\* The lowest commit index whose window holds the log t.
Needed(t) == Max(Len(t), Window) - Window

\* Begin: the commit index that a node infers from the initial log t.
Inferred(t) ==
    CASE Wrong = "no inference" -> 0
      [] Wrong = "Begin infers one more" -> Max(Len(t) + 1, Window) - Window
      [] OTHER -> Needed(t)

\* The report of a lost disk stays in the memory of its peers.
IsStable(index) ==
    LET voters == {NodeOf(p) : p \in {p \in Disks : reported[p] >= index}}
    IN  Cardinality(voters \cup liars) >=
            CASE Wrong = "no stable" -> 0
              [] Wrong = "stable of 2f" -> 2 * f
              [] OTHER -> 2 * f + 1

IsInWindow(t) == SubSeq(t, 1, Needed(t)) \in Committed /\ IsStable(Needed(t))

Persist(p, index) ==
    /\ durable' = [durable EXCEPT ![p] = Max(@, index)]
    /\ reported' = [reported EXCEPT ![p] = Max(@, index)]

---------------------------------------------------------------------------

\* The vote for an initial log needs no SEALED record.
AcceptInitial(p) ==
    \E t \in began[view[p]] :
        /\ accepted[p][view[p]] = <<>>
        /\ AcceptLog(p, view[p], t)
        /\ initial' = [initial EXCEPT ![p] = t]
        /\ UNCHANGED <<durable, reported>>

\* A record with a larger commit index is this step and then RepeatSeal.
Seal(p) ==
    LET v == view[p]
        isFirst == accepted[p][v] = <<>>
    IN  \E t \in SignedIn(v, signed) :
            /\ Len(t) = Len(accepted[p][v]) + 1
            /\ isFirst => <<>> \in began[v]
            /\ IsInWindow(t)
            /\ AcceptLog(p, v, t)
            /\ initial' = [initial EXCEPT ![p] = IF isFirst THEN <<>> ELSE @]
            /\ Persist(p, Needed(t))

IsInstalled(p) == accepted[p][view[p]] # <<>> \/ <<>> \in began[view[p]]

\* During a view change a voter reports no higher index: a peer that is still in
\* the old view would accept entries for which the messages supply no anchor.
RepeatSeal(p) ==
    /\ IsInstalled(p) \/ Wrong = "reports after leaving"
    /\ \E x \in AllDecided :
        \* A larger index admits no further log.
        /\ Len(x) \in reported[p]+1..MaxLength-Window
        /\ IF Wrong = "volatile index reported"
           THEN reported' = [reported EXCEPT ![p] = Len(x)] /\ UNCHANGED durable
           ELSE Persist(p, Len(x))
    /\ UNCHANGED <<vars, initial>>

\* Recovery finds the durable commit index, and applies Begin again.
ChangeView(p) ==
    /\ view[p] < LastView
    /\ \E w \in LastViews(p, view[p] + 1), base \in Committed :
       \E b \in IF accepted[p][w] = <<>> THEN began[w] ELSE {initial[p]} :
        /\ Len(base) >= Max(durable[p], Inferred(b))
        /\ Enter(p, StateOf(p, w, b, base))
        /\ began' = SaidSafe(2, told', began, signed)

\* A mutant checks Accept again during recovery, when it has no reports.
DropVote(p) ==
    LET kept == Max(Len(initial[p]), Window)
    IN  /\ Wrong = "recovery drops a vote"
        /\ Len(accepted[p][view[p]]) > kept
        /\ accepted' = [accepted EXCEPT ![p][view[p]] = SubSeq(@, 1, kept)]
        /\ UNCHANGED <<view, locked, told, signed, line, began, decided, crashes>>
        /\ UNCHANGED rare

\* As ComeBack. The new disk's commit index includes the readmission entry, and so
\* exceeds what the lost disk has reported.
Readmit ==
    /\ loss = "lost" /\ loss' = "back"
    /\ \E v \in 2..LastView : \E u \in 1..v-1 : \E x \in decided[u] :
        LET base == IF Wrong = "readmission not durable" THEN <<>> ELSE x
        IN  /\ x[Len(x)] = In
            /\ view' = [view EXCEPT ![Second] = v]
            /\ told' = [told EXCEPT ![v] =
                           (Second :> StateOf(Second, 1, <<>>, base)) @@ @]
            /\ began' = SaidSafe(2, told', began, signed)
            /\ Persist(Second, Len(base))
    /\ UNCHANGED <<accepted, locked, signed, line, decided, retracted, crashes,
                   liars, initial>>

WindowNext ==
    \/ \E p \in Acting :
        \/ AcceptInitial(p) \/ Seal(p) \/ RepeatSeal(p)
        \/ /\ \/ Order(p) /\ IsInWindow(line'[view[p]])
              \/ ChangeView(p) \/ Choose(p) \/ Lock(p)
              \/ Crash(p) \/ DropVote(p) \/ LoseDisk(p) \/ Turn(p)
           /\ UNCHANGED windowVars
    \/ Readmit
    \/ Rewrite /\ UNCHANGED windowVars

WindowSpec == WindowInit /\ [][WindowNext]_<<vars, windowVars>>

---------------------------------------------------------------------------
(* A reduction for models without a lost disk. The last view only gets   *)
(* its initial log. Entering it later only adds to the messages that a   *)
(* node may send, so nodes enter it after all other steps, in order.     *)

IsEnding == \E p \in Acting : view[p] = LastView

ReducedNext ==
    LET rest == {p \in Acting : view[p] < LastView}
    IN  \/ ~IsEnding /\ WindowNext /\ ~IsEnding'
        \/ /\ \A p \in rest : view[p] = LastView - 1
           /\ IF rest = {} THEN \E p \in Acting : Choose(p)
              ELSE ChangeView(CHOOSE p \in rest : TRUE)
           /\ UNCHANGED windowVars

ReducedSpec == WindowInit /\ [][ReducedNext]_<<vars, windowVars>>

---------------------------------------------------------------------------
(* Properties.                                                           *)

\* What Begin treats as committed is committed.
KnownIsDecided ==
    \A v \in Views : \A t \in began[v] : SubSeq(t, 1, Inferred(t)) \in Committed

MessagesAreBounded ==
    \A v \in Views : \A p \in DOMAIN told[v] :
        Cardinality(told[v][p].names) <= Window

\* Stands for liveness. The view-change messages of the correct voters alone admit
\* a log that one of them ends or began with, and every voter can accept it: by
\* Begin, or by a commit index that it can learn from f + 1 of them.
ViewCanBegin ==
    \A v \in Views \ {1} : AllAre(v) =>
        LET states == [p \in Acting |-> told[v][p]]
            Last(s) == IF s.names = {} THEN s.base ELSE s.signed
            shown == UNION {{Last(states[p]), states[p].begun} : p \in Acting}
            Knowing(index) == {p \in Acting : Len(states[p].base) >= index}
        IN  \E t \in SafeLogs(shown, states, {}, {}, Proven(states)) :
                Inferred(t) >= Needed(t) \/ Cardinality(Knowing(Needed(t))) > f

\* The VIEW of ReducedSpec leaves out what no later step reads, such as the messages
\* of a view whose initial logs are final.
Relevant ==
    LET IsFinal(v) == \/ IsEnding /\ v < LastView
                      \/ signed[v] # {}
                      \/ Leader(v) \in liars /\ \A p \in Acting : view[p] >= v
    IN  <<view, accepted, locked, signed, began, decided, MessagesAreBounded,
          [v \in Views |-> IF IsFinal(v) THEN Nobody ELSE told[v]],
          [p \in {p \in Disks : view[p] < LastView} |-> <<initial[p], durable[p]>>],
          IF IsEnding THEN <<>> ELSE <<line, crashes, reported>> >>
=============================================================================
