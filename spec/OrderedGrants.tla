--------------------------- MODULE OrderedGrants ---------------------------
(*************************************************************************)
(* Grants in mode ordered: a node changes only the keys that the         *)
(* operator has granted it.                                              *)
(*                                                                       *)
(* Grants are part of the configuration, and voters check a batch before *)
(* voting. The old configuration commits nothing after a reconfiguration *)
(* (OrderedMembers), so that check, the commit and the apply are one     *)
(* step. Lease ownership and coverage are checked at apply.              *)
(*                                                                       *)
(* The Byzantine node starts as a learner, and signs any batch and any   *)
(* promotion. The correct endpoint has one client request, and lags.     *)
(*************************************************************************)
EXTENDS Naturals, Sequences

CONSTANTS
    MaxChanges,  \* Reconfigurations by the operator.
    Wrong, None

ASSUME Wrong \in {
    "none", "failure branch unchecked", "range end unchecked",
    "rename target unchecked", "promotion changes grants",
    "reused number inherits", "coverage unchecked", "owner unchecked",
    "no no-op", "no-op under next number", "refuses at replacement"}

Keys == 1..2
Names == {"first", "second"}
Nodes == {"endpoint", "byzantine"}

\* Prefixes may nest, so two grants may cover one key.
Grants == [of : [Nodes -> Names \cup {None}], keys : [Names -> SUBSET Keys]]

\* A txn writes `key` on success and `other` on failure.
NoOp == [op |-> "no-op"]
Request == [op |-> "put", key |-> 1]
Batches ==
    [op : {"no-op", "create lease", "keep alive", "revoke"}]
        \cup [op : {"put", "attach"}, key : Keys]
        \cup [op : {"txn", "delete range", "rename"}, key : Keys, other : Keys]

VARIABLES
    grants,     \* Of the configuration in force.
    intended,   \* History: the grants that the operator has asked for.
    changes,
    isLearner,  \* The Byzantine node.
    lease,      \* None, or its owner and keys.
    signed,     \* The endpoint's writes. A leader may keep each for ever.
    session,    \* Its committed batches.
    unseen,     \* The entries that concern it and that it has yet to apply.
    answer,     \* To its client: None, "ok" or "refused".
    abuses      \* History: the operations that exceeded an intended grant.

configuration == <<grants, intended, changes, isLearner>>
vars == <<configuration, lease, signed, session, unseen, answer, abuses>>

Covered(g, n) == IF g.of[n] = None THEN {} ELSE g.keys[g.of[n]]

Checked(b) ==
    LET Unless(mutant, keys) == IF Wrong = mutant THEN {b.key} ELSE keys
    IN  CASE b.op \in {"put", "attach"} -> {b.key}
          [] b.op = "txn" -> Unless("failure branch unchecked", {b.key, b.other})
          [] b.op = "delete range" -> Unless("range end unchecked", b.key..b.other)
          [] b.op = "rename" -> Unless("rename target unchecked", {b.key, b.other})
          [] OTHER -> {}

Permits(g, n, b) ==
    b.op = "no-op" \/ (g.of[n] # None /\ Checked(b) \subseteq Covered(g, n))

Init ==
    /\ grants = [of |-> [endpoint |-> "first", byzantine |-> "second"],
                 keys |-> [first |-> {1}, second |-> {1, 2}]]
    /\ intended = grants /\ changes = 0 /\ isLearner = TRUE
    /\ lease \in {None, [owner |-> "first", keys |-> {1}]}
    /\ signed = {[seq |-> 1, batch |-> Request]}
    /\ session = <<>> /\ unseen = <<>> /\ answer = None /\ abuses = {}

---------------------------------------------------------------------------
(* Writes.                                                               *)

\* Node n has changed these keys or their lifetime, with a lease of this owner.
Audit(n, b, keys, owner) ==
    abuses' = IF /\ intended.of[n] # None /\ keys \subseteq Covered(intended, n)
                 /\ owner \in {None, intended.of[n]}
              THEN abuses ELSE abuses \cup {b.op}

Overwrite(n, b, keys) ==
    /\ lease' = IF lease = None THEN None ELSE [lease EXCEPT !.keys = @ \ keys]
    /\ Audit(n, b, keys, None)

MayUseLease(n) ==
    /\ lease # None
    /\ lease.owner \in {None, grants.of[n]} \/ Wrong = "owner unchecked"
    /\ lease.keys \subseteq Covered(grants, n) \/ Wrong = "coverage unchecked"

Commit(n, b) ==
    /\ Permits(grants, n, b)
    /\ CASE b.op = "put" -> Overwrite(n, b, {b.key})
         [] b.op = "txn" -> \E k \in {b.key, b.other} : Overwrite(n, b, {k})
         [] b.op = "delete range" -> Overwrite(n, b, b.key..b.other)
         [] b.op = "rename" -> Overwrite(n, b, {b.key, b.other})
         [] b.op = "create lease" /\ lease = None ->
               lease' = [owner |-> grants.of[n], keys |-> {}] /\ Audit(n, b, {}, None)
         [] b.op = "attach" /\ MayUseLease(n) ->
               /\ lease' = [lease EXCEPT !.keys = @ \cup {b.key}]
               /\ Audit(n, b, {b.key}, lease.owner)
         [] b.op \in {"keep alive", "revoke"} /\ MayUseLease(n) ->
               /\ lease' = IF b.op = "revoke" THEN None ELSE lease
               /\ Audit(n, b, lease.keys, lease.owner)
         [] OTHER -> UNCHANGED <<lease, abuses>>

CommitByzantine ==
    /\ \E b \in Batches : Commit("byzantine", b)
    /\ UNCHANGED <<configuration, signed, session, unseen, answer>>

CommitEndpoint ==
    \E w \in signed :
        /\ w.seq = Len(session) + 1 /\ Commit("endpoint", w.batch)
        /\ session' = Append(session, w.batch)
        /\ unseen' = Append(unseen, w.batch.op)
        /\ UNCHANGED <<configuration, signed, answer>>

\* The endpoint applies an entry. It replaces a forbidden batch by a no-op, but the
\* grant may return, so it answers by whichever of the two is applied.
Learn ==
    LET seq == IF Wrong = "no-op under next number" THEN 2 ELSE 1
    IN  /\ unseen # <<>> /\ unseen' = Tail(unseen)
        /\ IF answer # None THEN UNCHANGED <<signed, answer>>
           ELSE IF Head(unseen) = "forbidden"
           THEN /\ signed' = IF Wrong = "no no-op" THEN signed
                             ELSE signed \cup {[seq |-> seq, batch |-> NoOp]}
                /\ answer' = IF Wrong = "refuses at replacement" THEN "refused" ELSE None
           ELSE /\ answer' = IF Head(unseen) = "no-op" THEN "refused" ELSE "ok"
                /\ UNCHANGED signed
        /\ UNCHANGED <<configuration, lease, session, abuses>>

---------------------------------------------------------------------------
(* Reconfigurations.                                                     *)

Install(g) ==
    /\ grants' = g
    /\ unseen' = IF session # <<>> \/ Permits(g, "endpoint", Request) THEN unseen
                 ELSE Append(unseen, "forbidden")
    /\ UNCHANGED <<signed, session, answer, abuses>>

\* Without nodes and keys the grant is removed, and its lease becomes ownerless.
ChangeGrant(name, nodes, keys) ==
    LET Changed(g) ==
            [of |-> [n \in Nodes |-> IF n \in nodes THEN name
                                     ELSE IF g.of[n] = name THEN None ELSE g.of[n]],
             keys |-> [g.keys EXCEPT ![name] = keys]]
    IN  /\ (nodes = {}) = (keys = {})
        /\ \A n \in nodes : grants.of[n] \in {None, name}
        /\ Install(Changed(grants)) /\ intended' = Changed(intended)
        /\ lease' = IF nodes = {} /\ lease # None /\ lease.owner = name
                    THEN [lease EXCEPT !.owner = None] ELSE lease
        /\ UNCHANGED isLearner

\* The node is removed, and a new learner gets its number.
ReuseNumber ==
    /\ Install(IF Wrong = "reused number inherits" THEN grants
               ELSE [grants EXCEPT !.of.byzantine = None])
    /\ intended' = [intended EXCEPT !.of.byzantine = None]
    /\ isLearner' = TRUE /\ UNCHANGED lease

\* The learner drafts and signs this configuration itself.
Promote ==
    /\ isLearner /\ isLearner' = FALSE
    /\ \E g \in IF Wrong = "promotion changes grants" THEN Grants ELSE {grants} :
           Install(g)
    /\ UNCHANGED <<intended, changes, lease>>

Next ==
    \/ CommitByzantine \/ CommitEndpoint \/ Learn \/ Promote
    \/ /\ changes < MaxChanges /\ changes' = changes + 1
       /\ \/ ReuseNumber
          \/ \E name \in Names, nodes \in SUBSET Nodes, keys \in SUBSET Keys :
                 ChangeGrant(name, nodes, keys)

Spec == Init /\ [][Next]_vars

---------------------------------------------------------------------------
(* Properties.                                                           *)

Authorized == abuses = {}

AnswerIsTrue ==
    /\ answer = "ok" => session = <<Request>>
    /\ answer = "refused" => \A i \in 1..Len(session) : session[i].op = "no-op"

\* A forbidden batch does not block its session.
AnsweredAtRest == answer = None => ENABLED (CommitEndpoint \/ Learn)
=============================================================================
