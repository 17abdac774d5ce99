---------------------------- MODULE OrderedSpace ----------------------------
(*************************************************************************)
(* Mode ordered: a PLANNED rule for disk space, which the code does not  *)
(* follow yet. Snapshots lie inside the log, and only a prefix of the    *)
(* log can be dropped. If nodes may skip checkpoints, each can fill its  *)
(* disk with unstable ones. These rules need a floor of one snapshot:    *)
(*                                                                       *)
(* 1. Every voter takes every checkpoint that its log requests, in       *)
(*    order, and no others. It restarts one after a crash, and downloads *)
(*    one only if it owes none and has room (Begin, Download).           *)
(* 2. A request uses up a snapshot's room from its append until that     *)
(*    checkpoint is complete. An unfinished snapshot counts on top, as a *)
(*    crash may waste it. Below the floor a node appends no entry, and   *)
(*    nothing after an unfinished snapshot, which a restart can          *)
(*    therefore truncate (HasRoom, Accept, Vote, Crash).                 *)
(* 3. A node drops the log before its checkpoint once 2f + 1 voters      *)
(*    attest that checkpoint or a later one (Drop).                      *)
(*                                                                       *)
(* There is one log, without view changes or reconfigurations. An entry  *)
(* is its index. Space is counted in snapshots, all of one size; entries *)
(* and votes take none, but their position in the log matters.           *)
(*                                                                       *)
(* There is no network. An action's parameter b is the number of         *)
(* Byzantine nodes that support it. Only steps with b = 0 are fair, so   *)
(* these nodes may also have crashed. Only a checkpoint that a node      *)
(* still has counts as attested, since a restart loses what was heard.   *)
(*************************************************************************)
EXTENDS Integers, Sequences, FiniteSets, TLC

CONSTANTS
    Nodes,  \* The correct voters.
    f,      \* The number of Byzantine voters.
    Last,   \* The length of the log.
    Logs,   \* The possible sets of indexes that request a checkpoint.
    Floor,  \* A disk holds the initial snapshot and so many more,
    Roomy,  \* and at these nodes
    Spare,  \* so many beyond that.
    Wrong   \* The rule that is broken; see Rules.

Rules == {
    "none",
    "optional",       \* As in the code, a busy or restarted node skips a checkpoint, requests
                      \* reserve nothing, and only attestations of the same index count.
    "unstable",       \* The same with the code's last resorts: local checkpoints, and
                      \* compaction of what 2f + 1 voters have committed.
    "aborted",        \* Rule 1: a later committed request replaces a checkpoint.
    "local",          \* Rule 1: a node also takes local checkpoints, above the floor.
    "not reserved",   \* Rule 2: a request uses no room until its checkpoint begins.
    "votes go on",    \* Rule 2: votes are appended after any unfinished snapshot.
    "not truncated",  \* Rule 2: a restart keeps an unfinished snapshot.
    "same index"}     \* Rule 3: attestations of later checkpoints do not count.

ASSUME Wrong \in Rules /\ Floor >= 1 /\ Roomy \subseteq Nodes /\ Logs \subseteq SUBSET (1..Last)

Q == (Cardinality(Nodes) + 2 * f) \div 2 + 1
MaySkip == Wrong \in {"optional", "unstable"}

VARIABLES
    requests,  \* One of Logs. It never changes.
    node       \* node[p]: see Init.

vars == <<requests, node>>

\* A snapshot on disk. Its index is 0 if it is unfinished or superseded. The entries up to
\* `after` precede its last record.
Snapshot(index, after) == [index |-> index, after |-> after]

Init ==
    /\ requests \in Logs
    /\ node = [p \in Nodes |-> [
           base    |-> 0,      \* It can send the entries after this one,
           held    |-> 0,      \* up to this one.
           commit  |-> 0,
           done    |-> 0,      \* It owes no checkpoint up to this index.
           writing |-> 0,      \* The index of the unfinished snapshot, or 0.
           buried  |-> FALSE,  \* Another record follows a part of that snapshot.
           disk    |-> <<Snapshot(0, 0)>>]]

Count(Is(_)) == Cardinality({q \in Nodes : Is(q)})
Checkpoints(p) == {node[p].disk[k].index : k \in DOMAIN node[p].disk} \ {0}
Owed(p) == {i \in requests : node[p].done < i /\ i <= node[p].held}
IsNextOwed(p, i) == i \in Owed(p) /\ i <= node[p].commit /\ \A j \in Owed(p) : i <= j
IsWriting(p) == node[p].writing # 0

\* Without the unfinished snapshot.
Free(p) == 1 + Floor + (IF p \in Roomy THEN Spare ELSE 0) - Len(node[p].disk)

HasRoom(p, room) ==
    Free(p) >= room + (IF IsWriting(p) THEN 1 ELSE 0)
                    + (IF MaySkip \/ Wrong = "not reserved" THEN 0 ELSE Cardinality(Owed(p)))

Set(p, s) == node' = [node EXCEPT ![p] = s] /\ UNCHANGED requests

---------------------------------------------------------------------------
(* The log.                                                              *)

\* A request may use the floor. The entry is new, or some node still has it.
Accept(p, b) ==
    LET i == node[p].held + 1
    IN  /\ i <= Last /\ node[p].writing < i
        /\ HasRoom(p, IF i \in requests THEN 1 ELSE Floor)
        /\ \/ b > 0
           \/ \A q \in Nodes : node[q].held < i
           \/ \E q \in Nodes : node[q].base < i /\ i <= node[q].held
        /\ Set(p, [node[p] EXCEPT !.held = i, !.buried = IsWriting(p)])

\* Any record that is not an entry. It matters only after an unfinished snapshot.
Vote(p) ==
    /\ IsWriting(p) /\ (HasRoom(p, Floor) \/ Wrong = "votes go on")
    /\ Set(p, [node[p] EXCEPT !.buried = TRUE])

\* By the votes of a quorum, or because f + 1 others have committed the entry.
Commit(p, b) ==
    LET i == node[p].commit + 1
    IN  /\ i <= node[p].held
        /\ \/ Count(LAMBDA q : node[q].held >= i) + b >= Q
           \/ Count(LAMBDA q : node[q].commit >= i) + b > f
        /\ Set(p, [node[p] EXCEPT !.commit = i])

---------------------------------------------------------------------------
(* Checkpoints.                                                          *)

Write(p, i) == ~IsWriting(p) /\ Free(p) >= 1 /\ Set(p, [node[p] EXCEPT !.writing = i])

Begin(p) == \E i \in requests : IsNextOwed(p, i) /\ Write(p, i)

Download(p, b) ==
    /\ Owed(p) = {} /\ HasRoom(p, 1)
    /\ \E i \in node[p].held+1..Last :
           Count(LAMBDA q : i \in Checkpoints(q)) + b > f /\ Write(p, i)

Finish(p) ==
    LET i == node[p].writing
        s == IF i > node[p].held THEN [node[p] EXCEPT !.base = i, !.held = i, !.commit = i]
             ELSE node[p]
    IN  /\ IsWriting(p)
        /\ Set(p, [s EXCEPT !.disk = Append(@, Snapshot(i, s.held)), !.writing = 0,
                            !.buried = FALSE, !.done = IF i > @ THEN i ELSE @])

Abandoned(s, isTruncated) ==
    [s EXCEPT !.disk = IF isTruncated THEN @ ELSE Append(@, Snapshot(0, s.held)),
              !.writing = 0, !.buried = FALSE]

\* With the restart (core/log/unfinished_snapshot.h). At other times it changes nothing here.
Crash(p) ==
    LET s == Abandoned(node[p], ~node[p].buried /\ Wrong # "not truncated")
        i == node[p].writing
    IN  /\ IsWriting(p)
        /\ Set(p, IF MaySkip /\ i \in Owed(p) THEN [s EXCEPT !.done = i] ELSE s)

Supports(q, i) ==
    CASE Wrong = "unstable" -> node[q].commit >= i
      [] Wrong \in {"optional", "same index"} -> i \in Checkpoints(q)
      [] OTHER -> \E j \in Checkpoints(q) : j >= i

\* Recovery needs the entries after the checkpoint, and they keep all later records on disk.
Drop(p, b) ==
    \E k \in DOMAIN node[p].disk :
        LET disk == node[p].disk
            i == disk[k].index
            pinned == SelectSeq(SubSeq(disk, 1, k - 1), LAMBDA s : s.after > i)
            kept == [j \in DOMAIN pinned |-> Snapshot(0, pinned[j].after)]
                        \o SubSeq(disk, k, Len(disk))
        IN  /\ i > 0 /\ kept # disk
            /\ Count(LAMBDA q : Supports(q, i)) + b > 2 * f
            /\ Set(p, [node[p] EXCEPT !.disk = kept, !.base = IF i > @ THEN i ELSE @])

---------------------------------------------------------------------------
(* Steps that break rule 1.                                              *)

SkipWhileBusy(p) ==
    /\ MaySkip /\ IsWriting(p)
    /\ \E i \in Owed(p) :
           node[p].writing < i /\ i <= node[p].commit /\ Set(p, [node[p] EXCEPT !.done = i])

Abort(p) ==
    /\ Wrong = "aborted" /\ node[p].writing \in Owed(p)
    /\ \E i \in Owed(p) : node[p].writing < i /\ i <= node[p].commit
    /\ Set(p, [Abandoned(node[p], FALSE) EXCEPT !.done = node[p].writing])

BeginLocal(p) ==
    /\ Wrong = "unstable" \/ (Wrong = "local" /\ Owed(p) = {} /\ HasRoom(p, Floor + 1))
    /\ \A i \in Checkpoints(p) \cup {0} : i < node[p].commit
    /\ Write(p, node[p].commit)

---------------------------------------------------------------------------

Step(p, b) ==
    \/ Accept(p, b) \/ Commit(p, b) \/ Download(p, b) \/ Drop(p, b)
    \/ Begin(p) \/ BeginLocal(p) \/ Finish(p)

\* Step(p, f) includes Step(p, 0).
Next == \E p \in Nodes : Step(p, f) \/ Vote(p) \/ Crash(p) \/ SkipWhileBusy(p) \/ Abort(p)

Spec == Init /\ [][Next]_vars

\* A node may crash infinitely often, but not in every attempt at a snapshot.
FairSpec == Spec /\ \A p \in Nodes : WF_vars(Step(p, 0)) /\ SF_vars(Finish(p))

---------------------------------------------------------------------------
(* Properties.                                                           *)

SnapshotsFit == \A p \in Nodes : Free(p) >= Cardinality(Owed(p) \cup ({node[p].writing} \ {0}))

\* Room is below the floor only while a checkpoint is owed or unfinished, or while dropping the
\* log before a complete one would restore the floor.
FloorIsKept ==
    \A p \in Nodes :
        LET disk == node[p].disk
            FreedBy(k) == Cardinality({j \in 1..k-1 : disk[j].after <= disk[k].index})
        IN  \/ HasRoom(p, Floor) \/ Owed(p) # {} \/ IsWriting(p)
            \/ \E k \in DOMAIN disk : disk[k].index > 0 /\ Free(p) + FreedBy(k) >= Floor

\* Any entry may be a delete or a compaction.
AllCommitted == \A p \in Nodes : node[p].commit = Last

\* A checkpoint at the log's end frees all other snapshots.
IsReclaimed ==
    \A p \in Nodes :
        HasRoom(p, Floor) /\ Owed(p) = {} /\ (Last \in requests => Len(node[p].disk) = 1)

Settles == <>[](AllCommitted /\ IsReclaimed)

AtRest == \A p \in Nodes : ~IsWriting(p) /\ ~ENABLED Step(p, 0)

CatchUpAtRest == AllCommitted \/ ~AtRest
SpaceIsFreedAtRest == IsReclaimed \/ ~AtRest

\* Weaker. A node that violates it can never take another checkpoint, however long the log.
NextFitsAtRest == (\A p \in Nodes : Free(p) >= 1) \/ ~AtRest

Symmetry == Permutations(Roomy) \cup Permutations(Nodes \ Roomy)
=============================================================================
