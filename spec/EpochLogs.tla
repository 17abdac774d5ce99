------------------------------ MODULE EpochLogs ------------------------------
(***************************************************************************)
(* How nodes enter new epochs, over two consecutive membership changes. A  *)
(* node stores the latest SWITCH, and then swaps its log; it may crash in  *)
(* between. A keeper starts from its store and the closing batch, and any  *)
(* other member by state transfer. A node may miss both changes.           *)
(*                                                                         *)
(* The results of Epochs.tla and EpochBallots.tla are assumed: an epoch    *)
(* ends once, with one cut and one closing batch. There is one key, whose  *)
(* values ascend. Epoch e may write 2e + 1, and its closing batch is empty *)
(* or writes 2e + 2. A keeper never deletes a batch, the worst case for a  *)
(* stale one. State transfer is one step, on f + 1 equal answers.          *)
(***************************************************************************)
EXTENDS Integers, FiniteSets

CONSTANTS
    First, Second, Third,   \* The membership configurations of epochs 0, 1 and 2.
    Byzantine,
    Forgetful,              \* One of these nodes may lose its disk, once.
    Wrong                   \* The weakened rule, or "none".

Members(e) == <<First, Second, Third>>[e + 1]
F(e) == (Cardinality(Members(e)) - 1) \div 3
Q(e) == (Cardinality(Members(e)) + F(e)) \div 2 + 1
Correct == (First \cup Second \cup Third) \ Byzantine
Changes == IF Third = {} THEN 1 ELSE 2
None == -1
Empty == 0  \* An empty store or closing batch.

VARIABLES
    epoch,      \* The epoch that the latest signed SWITCH begins.
    latest,     \* latest[e]: the newest value of epoch e.
    closing,    \* closing[e]: its closing batch, or None before its SEAL.
    known,      \* known[p]: the epoch that p's stored SWITCH begins.
    log,        \* log[p]: the epoch of p's log.
    store,      \* store[p]: the value in that log, or None before state transfer.
    kept,       \* kept[p]: the epoch whose closing batch p has stored, or None.
    process,    \* process[p]: "running", "swapping" or "exited". It is not durable.
    lost        \* Whether a disk was lost.

cluster == <<epoch, latest, closing>>
node == <<known, log, store, kept, process, lost>>
vars == <<cluster, node>>

Init ==
    /\ epoch = 0 /\ latest = [e \in 0..2 |-> Empty] /\ closing = [e \in 0..2 |-> None]
    /\ known = [p \in Correct |-> 0] /\ log = known
    /\ store = [p \in Correct |-> IF p \in First THEN Empty ELSE None]
    /\ kept = [p \in Correct |-> None]
    /\ process = [p \in Correct |-> "running"]
    /\ lost = FALSE

-----------------------------------------------------------------------------
Running(e) == {p \in Correct \cap Members(e) : process[p] = "running" /\ log[p] = e /\ known[p] = e}
Current == {p \in Running(epoch) : store[p] = latest[epoch]}
Count(nodes, e) == Cardinality((nodes \cup Byzantine) \cap Members(e))
Install(value, batch) == IF batch = Empty THEN value ELSE batch
Start(e) == IF e = 0 THEN Empty ELSE Install(latest[e - 1], closing[e - 1])

\* The last epoch has no write, which would add states but no new case.
Write ==
    /\ epoch < Changes /\ closing[epoch] = None /\ Count(Current, epoch) >= Q(epoch)
    /\ latest' = [latest EXCEPT ![epoch] = 2 * epoch + 1]
    /\ UNCHANGED <<epoch, closing, node>>

Close ==
    /\ epoch < Changes /\ closing[epoch] = None /\ Count(Running(epoch), epoch) >= Q(epoch)
    /\ Count(Current, epoch) > Cardinality(Members(epoch)) - Q(epoch) + F(epoch)
    /\ \E batch \in {Empty, 2 * epoch + 2} : closing' = [closing EXCEPT ![epoch] = batch]
    /\ UNCHANGED <<epoch, latest, node>>

Keep(p) ==
    /\ closing[epoch] # None /\ p \in Current \cap Members(epoch + 1)
    /\ kept' = [kept EXCEPT ![p] = epoch]
    /\ UNCHANGED <<cluster, known, log, store, process, lost>>

Switch ==
    /\ closing[epoch] # None
    /\ Count({p \in Correct : kept[p] = epoch}, epoch + 1) > 2 * F(epoch + 1)
    /\ epoch' = epoch + 1
    /\ latest' = [latest EXCEPT ![epoch + 1] = Start(epoch + 1)]
    /\ UNCHANGED <<closing, node>>

-----------------------------------------------------------------------------
Deliver(p) ==
    /\ store[p] \notin {None, latest[log[p]]} /\ p \in Running(log[p])
    /\ latest[log[p]] # Start(log[p])
    /\ store' = [store EXCEPT ![p] = latest[log[p]]]
    /\ UNCHANGED <<cluster, known, log, kept, process, lost>>

StoreSwitch(p, e) ==
    /\ e > known[p] /\ process[p] # "exited"
    /\ known' = [known EXCEPT ![p] = e]
    /\ process' = [process EXCEPT ![p] = "swapping"]
    /\ UNCHANGED <<cluster, log, store, kept, lost>>

IsKeeper(p) ==
    IF Wrong = "digest_only" THEN kept[p] # None /\ closing[kept[p]] = closing[known[p] - 1]
    ELSE kept[p] = known[p] - 1

Swap(p) ==
    /\ process[p] = "swapping" /\ p \in Members(known[p])
    /\ log' = [log EXCEPT ![p] = known[p]]
    /\ store' = [store EXCEPT ![p] = IF IsKeeper(p) THEN Install(@, closing[kept[p]]) ELSE None]
    /\ process' = [process EXCEPT ![p] = "running"]
    /\ UNCHANGED <<cluster, known, kept, lost>>

\* A node crashes, and finds out from its disk whether the swap is still due.
Restart(p) ==
    LET due == CASE Wrong = "swap_forgotten" -> FALSE
                 [] Wrong = "swap_repeated" -> log[p] < known[p] \/ (known[p] > 0 /\ IsKeeper(p))
                 [] OTHER -> log[p] < known[p]
    IN  /\ process[p] # "exited"
        /\ process' = [process EXCEPT ![p] = IF due THEN "swapping" ELSE "running"]
        /\ kept' = IF Wrong = "batch_not_durable" THEN [kept EXCEPT ![p] = None] ELSE kept
        /\ UNCHANGED <<cluster, known, log, store, lost>>

Answer(p) == IF store[p] = None /\ Wrong = "empty_answer" THEN Empty ELSE store[p]

\* `helpers` are the Byzantine nodes that answer.
Transfer(p, helpers) ==
    /\ store[p] = None /\ p \in Running(log[p])
    /\ \E peers \in {Running(log[p]) \ {p}} : \E value \in Empty..4 :
        LET agreeing == {s \in peers : Answer(s) = value} \cup (helpers \cap Members(log[p]))
        IN  /\ Cardinality(agreeing) > F(log[p])
            /\ store' = [store EXCEPT ![p] = value]
    /\ UNCHANGED <<cluster, known, log, kept, process, lost>>

\* A removed machine exits once a correct member can pass the SWITCH on.
Exit(p) ==
    /\ p \notin Members(known[p]) /\ \E e \in 0..known[p] : p \in Members(e)
    /\ \/ Count({s \in Correct : known[s] >= known[p]}, known[p]) > F(known[p])
       \/ Wrong = "early_exit"
    /\ process' = [process EXCEPT ![p] = "exited"]
    /\ UNCHANGED <<cluster, known, log, store, kept, lost>>

LoseDisk(p) ==
    /\ ~lost /\ lost' = TRUE
    /\ known' = [known EXCEPT ![p] = 0] /\ log' = [log EXCEPT ![p] = 0]
    /\ store' = [store EXCEPT ![p] = None] /\ kept' = [kept EXCEPT ![p] = None]
    /\ process' = [process EXCEPT ![p] = "running"]
    /\ UNCHANGED cluster

Next ==
    \/ Write \/ Close \/ Switch
    \/ \E p \in Correct :
        \/ Deliver(p) \/ Keep(p) \/ Swap(p) \/ Restart(p) \/ Transfer(p, Byzantine) \/ Exit(p)
        \/ \E e \in 1..epoch : StoreSwitch(p, e)
    \/ \E p \in Forgetful : LoseDisk(p)

\* The command may be killed after it has signed SWITCH. Then a peer passes that on,
\* or a new run adopts the proposal from a quorum of the old members.
IsSwitchAvailable ==
    \/ \E p \in Correct : known[p] = epoch /\ process[p] # "exited"
    \/ epoch > 0 /\ Cardinality(Running(epoch - 1)) >= Q(epoch - 1)

Progress ==
    \E p \in Correct :
        \/ Deliver(p) \/ Swap(p) \/ Transfer(p, {})
        \/ StoreSwitch(p, epoch) /\ IsSwitchAvailable
        \/ \E s \in Correct : process[s] # "exited" /\ StoreSwitch(p, known[s])

Spec == Init /\ [][Next]_vars /\ WF_vars(Progress)

-----------------------------------------------------------------------------
\* A node serves only its epoch's first state, or a later write of that epoch.
NoLoss == \A p \in Correct : store[p] \in {None, Start(log[p]), latest[log[p]]}

NoRollback == [][\A p \in Correct : store'[p] = None \/ store'[p] >= store[p]]_vars

HaveCaughtUp == Current = Members(epoch) \ Byzantine
CatchUp == <>[]HaveCaughtUp
CatchUpAtRest == HaveCaughtUp \/ ENABLED Progress
=============================================================================
