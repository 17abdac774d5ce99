-------------------------- MODULE OrderedSnapshots --------------------------
(*************************************************************************)
(* Mode ordered: when a snapshot is stable, when a log is cut, and when  *)
(* a node takes the state of others, though f nodes lie                  *)
(* (core/ordered/checkpoints.h and state_transfer.h).                    *)
(*                                                                       *)
(* Ordered.tla shows that one log is decided. So an entry is its index   *)
(* here, and a state is true or false. A sum names one state.            *)
(*                                                                       *)
(* There is no network. A VOUCH stands on a board, and anybody may hear  *)
(* it at once, late, or never. Liars vouch for everything, say that they *)
(* have all entries, and send any pieces. They may fall silent for ever. *)
(*                                                                       *)
(* A snapshot is complete in the step in which it begins. Nobody crashes *)
(* or loses its disk, and the members stay.                              *)
(*                                                                       *)
(* The engine's names for these actions: FindStable, NoteFloor and       *)
(* ForgetMore (Cut), MaybeTakeState, HandlePiece and Install             *)
(* (TakeState), LoseState.                                               *)
(*************************************************************************)
EXTENDS Naturals, FiniteSets, TLC

CONSTANTS
    Nodes,  \* The correct ones.
    f,      \* So many others lie.
    Last,   \* So many entries are decided at most. Behind each is a place for a snapshot.
    Kept,   \* CheckpointStore::kMax.
    Skips,  \* Whether a node may pass such a place, as when its disk is busy.
    Wrong   \* The rule that is broken; see Rules.

Rules == {
    "none",
    "stable by f + 1",        \* It takes 2f + 1, so that f + 1 correct ones have it.
    "cut before stable",      \* Entries go once a stable snapshot has what they did,
    "cut on the word of Q",   \* or once all members have them.
    "only the last is kept",  \* The stable one stays until a later one is stable.
    "f are believed",         \* A state is taken on the word of f + 1,
    "sum not compared",       \* and only if its pieces have that sum.
    "f contradict"}           \* A node gives up its own on the word of f + 1.

ASSUME Wrong \in Rules /\ Skips \in BOOLEAN /\ Kept >= 2

N == Cardinality(Nodes) + f
Q == (N + f) \div 2 + 1

Max(a, b) == IF a > b THEN a ELSE b
Min(a, b) == IF a < b THEN a ELSE b
Least(s) == IF s = {} THEN 0 ELSE CHOOSE x \in s : \A y \in s : x <= y

VARIABLES
    node,     \* node[p]: see Fresh.
    vouched,  \* vouched[p]: the snapshots of which p has ever told.
    decided

vars == <<node, vouched, decided>>

Fresh == [
    applied |-> 0,
    isTrue  |-> TRUE,  \* Its state is what these entries make.
    base    |-> 0,     \* It has forgotten the entries up to here.
    shelf   |-> {},    \* The snapshots that it has,
    stable  |-> 0]     \* and the last one that it knows to be stable.

Init ==
    /\ node = [p \in Nodes |-> Fresh]
    /\ vouched = [p \in Nodes |-> {}]
    /\ decided = 0

---------------------------------------------------------------------------
(* Who has it.                                                           *)

\* CheckpointStore::Clean. From a full store the middle one goes, which is not the stable one.
Clean(s) ==
    LET needed == {i \in s.shelf : i >= s.stable}
        middle == {i \in needed : Cardinality({j \in needed : j < i}) = Kept \div 2}
    IN  [s EXCEPT !.shelf = IF Cardinality(needed) > Kept THEN needed \ middle ELSE needed]

Shelve(s) ==
    Clean([s EXCEPT !.shelf = {s.applied} \cup
                        IF Wrong = "only the last is kept" THEN {} ELSE @])

\* These nodes apply their next entry.
Apply(some) ==
    \E writers \in IF Skips THEN SUBSET some ELSE {some} :
        /\ node' = [p \in Nodes |->
               LET s == [node[p] EXCEPT !.applied = @ + 1]
               IN  IF p \in writers THEN Shelve(s) ELSE IF p \in some THEN s ELSE node[p]]
        /\ vouched' = [p \in Nodes |->
               vouched[p] \cup IF p \in writers THEN {node[p].applied + 1} ELSE {}]

\* With the votes of the liars, so few correct nodes have the entry.
Decide ==
    /\ decided < Last
    /\ decided' = decided + 1
    /\ \E some \in SUBSET {p \in Nodes : node[p].applied = decided} :
        Cardinality(some) = Q - f /\ Apply(some)

\* Whoever sends the entry, its digest proves it.
Fetch(p) == node[p].applied < decided /\ Apply({p}) /\ UNCHANGED decided

\* How many others than p may be heard to say that the state after i is so.
Vouchers(p, i, isTrue) ==
    f + Cardinality({q \in Nodes \ {p} : i \in vouched[q] /\ node[q].isTrue = isTrue})

FindStable(p) ==
    /\ \E i \in node[p].shelf :
        /\ i > node[p].stable
        /\ Vouchers(p, i, node[p].isTrue) + 1 > IF Wrong = "stable by f + 1" THEN f ELSE 2 * f
        /\ node' = [node EXCEPT ![p] = Clean([@ EXCEPT !.stable = i])]
    /\ UNCHANGED <<vouched, decided>>

\* It cuts as much as it may. To keep more harms nobody.
Cut(p) ==
    LET s == node[p]
        Have(i) == f + Cardinality({q \in Nodes : node[q].applied >= i})
        enough == IF Wrong = "cut on the word of Q" THEN Q ELSE N
        floor == CHOOSE i \in 0..s.applied :
                     Have(i) >= enough /\ (i = s.applied \/ Have(i + 1) < enough)
        covered == IF Wrong = "cut before stable" THEN Least(s.shelf)
                   ELSE Min(Least(s.shelf), s.stable)
    IN  /\ Max(floor, covered) > s.base
        /\ node' = [node EXCEPT ![p].base = Max(floor, covered)]
        /\ UNCHANGED <<vouched, decided>>

\* Its disk has no room for another snapshot, and it keeps only the last one, stable or not.
Shed(p) ==
    \E i \in node[p].shelf :
        /\ \A j \in node[p].shelf : j <= i
        /\ f + Cardinality({q \in Nodes : node[q].applied >= i}) > 2 * f
        /\ node' = [node EXCEPT ![p].shelf = {i}, ![p].base = Max(@, i)]
        /\ UNCHANGED <<vouched, decided>>

LoseState(p) ==
    /\ \E i \in node[p].shelf :
           Vouchers(p, i, ~node[p].isTrue) >= IF Wrong = "f contradict" THEN f ELSE f + 1
    /\ node' = [node EXCEPT ![p] = Fresh]
    /\ UNCHANGED <<vouched, decided>>

---------------------------------------------------------------------------
(* Who lacks it.                                                         *)

\* The state becomes a snapshot of its own, and its log begins there.
TakeState(p) ==
    \E i \in node[p].applied+1..Last, sum \in BOOLEAN, pieces \in BOOLEAN :
        /\ Vouchers(p, i, sum) >= IF Wrong = "f are believed" THEN f ELSE f + 1
        /\ pieces = sum \/ Wrong = "sum not compared"
        /\ node' = [node EXCEPT ![p] =
               Shelve([@ EXCEPT !.applied = i, !.base = i, !.isTrue = pieces])]
        /\ vouched' = [vouched EXCEPT ![p] = @ \cup {i}]
        /\ UNCHANGED decided

Next ==
    \/ Decide
    \/ \E p \in Nodes : Fetch(p) \/ FindStable(p) \/ Cut(p) \/ LoseState(p) \/ TakeState(p)

Spec == Init /\ [][Next]_vars

SpecWithFullDisks == Init /\ [][Next \/ \E p \in Nodes : Shed(p)]_vars

---------------------------------------------------------------------------
(* Properties.                                                           *)

SameState == \A p \in Nodes : node[p].isTrue /\ node[p].applied <= decided

\* What correct nodes still have brings p further, without a word of a liar.
IsHelped(p) ==
    LET has == node[p].applied
    IN  \/ \E q \in Nodes : node[q].base <= has /\ has < node[q].applied
        \/ \E i \in has+1..Last : Cardinality({q \in Nodes : i \in node[q].shelf}) > f

CanCatchUp == \A p \in Nodes : node[p].applied < decided => IsHelped(p)

\* Less: a node may have to wait until another one has caught up.
CatchUpAtRest ==
    (\A p \in Nodes : ~IsHelped(p)) => \A p \in Nodes : node[p].applied = decided

\* A full shelf or disk can break that. So nodes that are asked for long write a snapshot where
\* they are.
CatchUpByAsking ==
    LET AreAt(i) == Cardinality({q \in Nodes : node[q].applied = i}) > f
    IN  (\A p \in Nodes : ~IsHelped(p) /\ ~\E i \in node[p].applied+1..Last : AreAt(i))
            => \A p \in Nodes : node[p].applied = decided

AppliedOnlyGrows == [][\A p \in Nodes : node'[p].applied >= node[p].applied]_vars

\* For long logs: somebody has been away from the beginning.
OneIsAway == \E p \in Nodes : node[p].applied = 0

Symmetry == Permutations(Nodes)
=============================================================================
