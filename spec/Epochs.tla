------------------------------- MODULE Epochs -------------------------------
(***************************************************************************)
(* One membership change in modes bracha and broadcast. The command seals  *)
(* the old epoch and collects reports with equal watermarks, the cut. The  *)
(* newest pending mutation in them is the closing batch. A keeper is a     *)
(* remaining member that has reached the cut. Its store, overwritten by    *)
(* the closing batch, is the first state of the new epoch.                 *)
(*                                                                         *)
(* There is one key, and one instance per origin. Byzantine nodes have     *)
(* cast every vote, and sign any report or receipt. READY is abstracted: a *)
(* node may deliver once enough ECHOs exist. A node's state is durable, so *)
(* a restart changes nothing. Reports are read in one step, because a      *)
(* reporter's later steps can be postponed.                                *)
(*                                                                         *)
(* The old epoch runs on after SWITCH, and the properties hold whenever a  *)
(* keeper installs it. Runs of the command are sequential here:            *)
(* EpochBallots.tla has concurrent ones, and EpochLogs.tla the new epoch.  *)
(***************************************************************************)
EXTENDS Integers, FiniteSets

CONSTANTS
    Mode,       \* "bracha" or "broadcast".
    Old, New,   \* The membership configurations.
    Byzantine,
    Forgetful,  \* These nodes may lose their disks, and do not notice it.
    LeftOut,    \* In broadcast, the members that the operator declares dead.
    Workload,
    Attempts,   \* The number of SEALs.
    Timely,     \* Whether the last attempt's drain ends before its timeout.
    Wrong       \* The weakened rule, or "none".

Faults(members) == IF Mode = "broadcast" THEN 0 ELSE (Cardinality(members) - 1) \div 3
N == Cardinality(Old)
F == Faults(Old)
Q == IF Mode = "broadcast" THEN 1 ELSE (N + F) \div 2 + 1
Support == IF F = 1 THEN (N - 1) \div 2 + 1 ELSE Q + F - 1
R == N - Q + F + 1 - Cardinality(LeftOut) - (IF Wrong = "one_report_less" THEN 1 ELSE 0)
Receipts == 2 * Faults(New) + (IF Wrong = "one_keeper_less" THEN 0 ELSE 1)
Correct == Old \ Byzantine
Present == Correct \ LeftOut

Entry(time, value) == [time |-> time, value |-> value, expires |-> FALSE]
Missing == Entry(0, "nil")  \* With a later time, "nil" is a tombstone.
Junk == {Entry(1, "junk"), Entry(5, "junk")}  \* A Byzantine member may overwrite any key.
Expired(e) == IF e.expires THEN Entry(e.time, "nil") ELSE e
Merge(old, new) == IF new.time > old.time THEN new ELSE old
Newest(entries) == {e \in entries : \A other \in entries : other.time <= e.time}

Write(origin, entry) == [origin |-> origin, entry |-> entry]
Writes == {Write(1, Entry(2, "a"))} \cup
    CASE Workload = "put" -> {}
      [] Workload = "delete" -> {Write(2, Entry(4, "nil"))}
      [] Workload = "expire" -> {Write(2, [Entry(4, "b") EXCEPT !.expires = TRUE])}
      [] Workload = "equivocate" -> {Write(1, Entry(2, "b"))}

VARIABLES
    echoed,     \* echoed[p]: the writes that p has echoed or proposed.
    forgotten,  \* forgotten[p]: those that were on a disk that p has lost.
    delivered,
    store,
    obeyed,     \* obeyed[p]: a directive's number. Odd is SEAL, and even is RESUME.
    signed,     \* The highest directive.
    closing,    \* The cut and the closing batch, as a set of at most one record.
    switched    \* Whether SWITCH is signed.

node == <<echoed, forgotten, delivered, store, obeyed>>
command == <<signed, closing, switched>>
vars == <<node, command>>

Init ==
    /\ echoed = [p \in Correct |-> {}] /\ forgotten = echoed /\ delivered = echoed
    /\ store = [p \in Correct |-> Missing]
    /\ obeyed = [p \in Correct |-> 0]
    /\ signed = 0 /\ closing = {} /\ switched = FALSE

-----------------------------------------------------------------------------
LastSeal == 2 * Attempts - 1
IsSealed(p) == obeyed[p] % 2 = 1
Origins(writes) == {w.origin : w \in writes}
Watermarks(p) == Origins(delivered[p])
Voters(w) == {p \in Correct : w \in echoed[p] \cup forgotten[p] \cup delivered[p]}
Decides(voters, w) ==
    Cardinality(voters) >= Q \/ (F > 0 /\ Cardinality(voters \ {w.origin}) >= Support)
IsDecided(w) == Decides(Voters(w) \cup Byzantine, w)

Vote(p, w) ==
    /\ ~IsSealed(p) \/ Wrong = "echo_after_seal"
    /\ w.origin \notin Origins(echoed[p] \cup delivered[p])
    /\ echoed' = [echoed EXCEPT ![p] = @ \cup {w}]
    /\ UNCHANGED <<forgotten, delivered, store, obeyed, command>>

\* A timely DRAIN has reached every correct node before the SEAL is signed.
Propose(p, w) == p = w.origin /\ ~(Timely /\ signed = LastSeal) /\ Vote(p, w)

Echo(p, w) == Mode = "bracha" /\ w.origin \in Voters(w) \cup Byzantine /\ Vote(p, w)

\* A sealed node accepts nothing from the link to a member that is left out.
Deliver(p, w) ==
    /\ w.origin \notin Watermarks(p) /\ IsDecided(w)
    /\ IsSealed(p) /\ Wrong # "left_out_heard" => Voters(w) \ LeftOut # {}
    /\ delivered' = [delivered EXCEPT ![p] = @ \cup {w}]
    /\ store' = [store EXCEPT ![p] = Merge(@, w.entry)]
    /\ UNCHANGED <<echoed, forgotten, obeyed, command>>

\* Each node has its own clock.
Expire(p) ==
    /\ store[p].expires
    /\ store' = [store EXCEPT ![p] = Expired(@)]
    /\ UNCHANGED <<echoed, forgotten, delivered, obeyed, command>>

\* The contract of the tombstone horizon: no older write can arrive any more.
DropTombstone(p) ==
    /\ store[p].value = "nil" /\ store[p] # Missing
    /\ \A w \in Writes : w.entry.time < store[p].time => w \in delivered[p]
    /\ store' = [store EXCEPT ![p] = Missing]
    /\ UNCHANGED <<echoed, forgotten, delivered, obeyed, command>>

Obey(p, number) ==
    /\ p \in Present
    /\ \/ number > obeyed[p]
       \/ Wrong = "old_resume" /\ number > 0
       \/ Wrong = "seal_not_durable" /\ number = 0
    /\ obeyed' = [obeyed EXCEPT ![p] = number]
    /\ UNCHANGED <<echoed, forgotten, delivered, store, command>>

LoseDisk(p) ==
    /\ forgotten' = [forgotten EXCEPT ![p] = @ \cup echoed[p]]
    /\ echoed' = [echoed EXCEPT ![p] = {}]
    /\ delivered' = [delivered EXCEPT ![p] = {}]
    /\ store' = [store EXCEPT ![p] = Missing]
    /\ obeyed' = [obeyed EXCEPT ![p] = 0]
    /\ UNCHANGED command

-----------------------------------------------------------------------------
HaveDrained(nodes) ==
    \A p, s \in nodes : \A w \in echoed[p] : w.origin = p => w \in delivered[s]

IsDrained ==
    CASE Wrong = "no_drain" -> TRUE
      [] Wrong = "drain_of_r" ->
            \E nodes \in SUBSET Old : Cardinality(nodes) = R /\ HaveDrained(nodes \ Byzantine)
      [] OTHER -> HaveDrained(Present)

Seal ==
    /\ signed % 2 = 0 /\ ~switched
    /\ Timely /\ signed + 1 = LastSeal => IsDrained
    /\ signed' = signed + 1
    /\ UNCHANGED <<node, closing, switched>>

\* The command has timed out, or was killed and is repeated.
Resume ==
    /\ signed % 2 = 1 /\ signed < LastSeal
    /\ ~switched \/ Wrong = "resume_after_switch"
    /\ signed' = signed + 1
    /\ closing' = IF switched \/ Wrong = "old_report" THEN closing ELSE {}
    /\ UNCHANGED <<node, switched>>

IsPending(p, w) ==
    /\ w.origin \notin Watermarks(p)
    /\ w.entry.time >= store[p].time \/ Wrong = "superseded_reported"
    /\ Wrong # "watermarks_only"
    /\ Wrong = "expired_not_reported" => ~w.entry.expires

Pending(reporters) ==
    LET Witnesses(w) == Cardinality({p \in reporters : w \in echoed[p] /\ IsPending(p, w)})
        needed == IF Wrong = "two_witnesses" THEN 2 ELSE 1
    IN  {w.entry : w \in {v \in Writes : Witnesses(v) >= needed}}

\* Here and in Switch, `helpers` are the Byzantine nodes that answer.
Collect(helpers) ==
    /\ signed % 2 = 1 /\ closing = {}
    /\ \E reporters \in SUBSET {p \in Present : obeyed[p] = signed} :
        /\ Cardinality(reporters \cup helpers) = R
        /\ \E cut \in {Watermarks(p) : p \in reporters} :
            /\ Wrong = "unequal_watermarks" \/ \A p \in reporters : Watermarks(p) = cut
            /\ \E forged \in {Missing} \cup (IF helpers = {} THEN {} ELSE Junk) :
                \E batch \in Newest(Pending(reporters) \cup {forged}) :
                    closing' = {[cut |-> cut, batch |-> batch]}
    /\ UNCHANGED <<node, signed, switched>>

Keepers(c) == {p \in Present \cap New : c.cut \subseteq Watermarks(p) \/ Wrong = "lagging_keeper"}

Switch(helpers) ==
    /\ signed % 2 = 1 /\ ~switched
    /\ \E c \in closing : Cardinality(Keepers(c) \cup (helpers \cap New)) >= Receipts
    /\ switched' = TRUE
    /\ UNCHANGED <<node, signed, closing>>

Next ==
    \/ \E p \in Correct :
        \/ \E w \in Writes : Propose(p, w) \/ Echo(p, w) \/ Deliver(p, w)
        \/ \E number \in 0..signed : Obey(p, number)
        \/ Expire(p) \/ DropTombstone(p)
    \/ \E p \in Forgetful : LoseDisk(p)
    \/ Seal \/ Resume
    \/ \E helpers \in SUBSET Byzantine : Collect(helpers) \/ Switch(helpers)

\* The steps that need no faulty node. None can repeat forever, so one fairness
\* condition covers them all. With f <= 1 no decision depends on READYs to spread.
Progress ==
    \/ \E p \in Present :
        \/ \E w \in Writes :
            \/ w.origin \in Present /\ Echo(p, w)
            \/ Decides(Voters(w) \ LeftOut, w) /\ Deliver(p, w)
            \/ Cardinality({s \in Present : w \in delivered[s]}) > F /\ Deliver(p, w)
        \/ Obey(p, signed)
    \/ Seal \/ Resume \/ Collect({}) \/ Switch({})

Spec == Init /\ [][Next]_vars /\ WF_vars(Progress)

-----------------------------------------------------------------------------
Install(entry, batch) ==
    LET e == IF batch = Missing \/ Wrong = "merge_by_version" THEN Merge(entry, batch) ELSE batch
    IN  [time |-> IF Wrong = "versions_kept" THEN e.time ELSE 0,
         value |-> e.value,
         expires |-> e.expires /\ Wrong # "expiry_dropped"]

Installed ==
    IF switched THEN UNION {{Install(store[p], c.batch) : p \in Keepers(c)} : c \in closing} ELSE {}

\* Every write that is ever decided is in the new epoch, or is overwritten or has
\* expired. The exception is a write that only left-out members hold.
NoLoss ==
    \A e \in Installed, w \in Writes :
        IsDecided(w) /\ Voters(w) \ LeftOut # {} =>
            \/ e.value = "junk"
            \/ \E v \in Writes :
                /\ v.entry.time >= w.entry.time
                /\ [e EXCEPT !.time = v.entry.time] \in {v.entry, Expired(v.entry)}

\* The keepers agree once all clocks have passed the expiry, also after a write of
\* the new epoch with any timestamp. Time 0 stands for no write.
Convergence ==
    \A a, b \in Installed : a # b => \A time \in 0..6 :
        Merge(Expired(a), Entry(time, "next")).value = Merge(Expired(b), Entry(time, "next")).value

\* Enough correct keepers remain for state transfer.
Recoverable == switched => \A c \in closing : Cardinality(Keepers(c)) > Faults(New)

\* The watermarks become equal, so that the change completes.
Settles == <>switched
=============================================================================
