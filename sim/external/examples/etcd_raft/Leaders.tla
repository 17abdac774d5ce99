---- MODULE Leaders ----
(* Raft's election safety, for `--spec=Leaders.tla --spec_steps=off`. *)
CONSTANT Nodes
VARIABLE led  \* For each node, the set of terms in which it has been the leader.

OneLeaderPerTerm == \A a, b \in Nodes : a # b => led[a] \cap led[b] = {}
====
