------------------------------ MODULE Commit ------------------------------
(* Atomic commit: no node commits before all have prepared.               *)
CONSTANT Nodes  \* The simulator supplies it.
VARIABLE rm     \* rm[p] is what the node p reports as "rm".

Init == rm = [p \in Nodes |-> "working"]

Move(p, from, to) == rm[p] \in from /\ rm' = [rm EXCEPT ![p] = to]
AllPrepared == \A q \in Nodes : rm[q] \in {"prepared", "committed"}
NoneCommitted == \A q \in Nodes : rm[q] # "committed"

Prepare(p) == Move(p, {"working"}, "prepared")
Commit(p) == AllPrepared /\ Move(p, {"prepared"}, "committed")
Abort(p) == NoneCommitted /\ Move(p, {"working", "prepared"}, "aborted")
Next == \E p \in Nodes : Prepare(p) \/ Commit(p) \/ Abort(p)

Unanimous == NoneCommitted \/ AllPrepared
===========================================================================
