--------------------------- MODULE BrachaMapping ---------------------------
(* A refinement mapping from the state of bracha.py to Bracha.tla, which   *)
(* specifies one broadcast. Each broadcast <<origin, seq>> is an instance. *)
EXTENDS Naturals, FiniteSets, TLC

CONSTANTS Nodes, Byzantine  \* The simulator supplies both.

\* echo[p] maps each broadcast in which p has echoed to the value. The others are alike.
VARIABLES proposed, echo, ready, delivered
vars == <<proposed, echo, ready, delivered>>

Correct == Nodes \ Byzantine
N == Cardinality(Nodes)
F == (N - 1) \div 3

In(map, b) == IF b \in DOMAIN map THEN {map[b]} ELSE {}
Proposed(b) == IF b[1] \in Correct THEN In(proposed[b[1]], b) ELSE {}

\* In Bracha.tla, the origin echoes in the step in which it proposes.
Echoed(p, b) == IF p = b[1] THEN In(echo[p], b) \cup Proposed(b) ELSE In(echo[p], b)

Broadcast(b, v) == INSTANCE Bracha WITH
    Origin <- b[1], Values <- {v},
    EchoQuorum <- (N + F) \div 2 + 1, ReadyQuorum <- F + 1, DeliverQuorum <- 2 * F + 1,
    Keying <- "instance", Durable <- {}, MaxRestarts <- 0, restarts <- 0,
    proposed <- Proposed(b),
    echo <- [p \in Correct |-> Echoed(p, b)],
    ready <- [p \in Correct |-> In(ready[p], b)],
    delivered <- [p \in Correct |-> In(delivered[p], b)]

Changed(x) == {p \in Correct : x'[p] # x[p]}
NewKeys(x, p) == DOMAIN x'[p] \ DOMAIN x[p]
Grows(x) == \A p \in Changed(x) : x'[p] = [b \in NewKeys(x, p) |-> x'[p][b]] @@ x[p]

\* The pairs <<b, v>> that a step adds to the variable x.
Added(x) == UNION {{<<b, x'[p][b]>> : b \in NewKeys(x, p)} : p \in Changed(x)}
NewReady == Added(ready)
NewDelivered == Added(delivered)

Init == \A i \in DOMAIN vars : vars[i] = [p \in Correct |-> <<>>]

\* A step only adds entries, and it is a step of each broadcast that gets one.
Next == /\ Grows(proposed) /\ Grows(echo) /\ Grows(ready) /\ Grows(delivered)
        /\ \A <<b, v>> \in Added(proposed) \cup Added(echo) \cup NewReady \cup NewDelivered :
            [Broadcast(b, v)!Next]_(Broadcast(b, v)!vars)

\* The invariants of Bracha.tla. To save time, they are checked only where they can become false.
ReadyConsistent == [][\A <<b, v>> \in NewReady : Broadcast(b, v)!ReadyConsistent']_vars
Agreement == [][\A <<b, v>> \in NewDelivered : Broadcast(b, v)!Agreement']_vars
Integrity == [][\A <<b, v>> \in NewDelivered : Broadcast(b, v)!Integrity']_vars
============================================================================
