----------------------------- MODULE RaftMembers -----------------------------
(*************************************************************************)
(* Mode raft: how its members change (core/raft/reconfiguration.h and    *)
(* membership.h). A list of members is an entry. The last one in a log   *)
(* counts, committed or not.                                             *)
(*                                                                       *)
(* Who acts here are machines. Each has the number of a node, and the    *)
(* Successor has that of the machine which it is to replace. That one    *)
(* goes on running, and so does one that was removed.                    *)
(*                                                                       *)
(* Raft.tla has ballots, records, crashes, writes and reads. Here an     *)
(* election is one step, and all is durable at once. And the terms come  *)
(* one after the other: a node acts only on words of its own term, and   *)
(* never goes back. So each run can be sorted by terms, and every node   *)
(* still does the same. A leader may fall silent after any step.         *)
(*                                                                       *)
(* What only spares the cluster a wait is left out: HasMajority, how a   *)
(* leader hands over, and that a listener first gets nearly all entries. *)
(* Anybody may talk to anybody, but for what Take and LetIn say.         *)
(*                                                                       *)
(* The engine's names for these actions: HandleVote, HandleVoted and     *)
(* Lead (Elect), ChangeTo (Change), TakeIn (LetIn), BeLetIn (Return),    *)
(* MaybeCommit (Commit), HandleAppend (Take).                            *)
(*************************************************************************)
EXTENDS Naturals, Sequences, FiniteSets, TLC

CONSTANTS
    First,       \* The voters to begin with.
    Spare,       \* Machines that may be added.
    Replaced,    \* At most one of the first, whose place the Successor may take.
    Removes,     \* Whether nodes may be removed.
    MaxTerm,
    MaxChanges,  \* So many lists are written, by all leaders together.
    Wrong,       \* The rule that is broken; see Rules.
    Successor, None

Rules == {
    "none",
    "change before an own commit",  \* A change waits for an entry of this term,
    "two changes at once",          \* and for the last change.
    "new machine votes",            \* It is let in first,
    "new machine counts",           \* by the others alone.
    "old machine votes",            \* Who has the list takes no vote of it,
    "old machine gets all",         \* and closes the link.
    "cut keeps the list"}           \* A cut brings the one before back.

ASSUME Wrong \in Rules /\ Replaced \subseteq First /\ Cardinality(Replaced) <= 1

Machines == First \cup Spare \cup (IF Replaced = {} THEN {} ELSE {Successor})
NumberOf(m) == IF m = Successor THEN CHOOSE q \in Replaced : TRUE ELSE m

VARIABLES
    log,        \* log[m]
    lists,      \* lists[m]: Membership; the lists that m knows, each with its index.
    disk,       \* disk[m]: the number of its disk. 0: it has not been let in.
    term,
    leaders,    \* Who was elected in this term,
    voted,      \* who has no vote left in it,
    commit,     \* and what its leader has committed.
    committed,  \* The longest log that was ever committed.
    changes

vars == <<log, lists, disk, term, leaders, voted, commit, committed, changes>>

---------------------------------------------------------------------------
(* Logs. An entry may have a list, and may void the disks of a node so   *)
(* far: as it brings a machine, or as it lets one in.                    *)

FirstList == [voters |-> First, listeners |-> {}, machines |-> First]

Entry(t, list, voids) == [term |-> t, list |-> list, voids |-> voids]
LetsIn(entry, q) == entry.list = None /\ entry.voids = {q}

\* Session::disk: which disk of the node q counts by this log.
DiskBy(l, q) == 1 + Cardinality({i \in DOMAIN l : q \in l[i].voids})

LastTerm(l) == IF l = <<>> THEN 0 ELSE l[Len(l)].term
IsUpToDate(l, other) ==
    \/ LastTerm(l) > LastTerm(other)
    \/ LastTerm(l) = LastTerm(other) /\ Len(l) >= Len(other)

Holds(l, i, entry) == i <= Len(l) /\ l[i] = entry

\* Membership::Note and Cut.
Note(known, i, entry) ==
    IF entry.list = None THEN known ELSE Append(known, [index |-> i, list |-> entry.list])
Cut(known, from) ==
    IF Wrong = "cut keeps the list" THEN known
    ELSE SelectSeq(known, LAMBDA each : each.index < from)

Listed(m) == lists[m][Len(lists[m])]
ListOf(m) == Listed(m).list
Majority(m) == Cardinality(ListOf(m).voters) \div 2 + 1

\* Two machines with one number are one node.
IsMajority(m, some) ==
    Cardinality({NumberOf(q) : q \in some} \cap ListOf(m).voters) >= Majority(m)

\* By the log of m, another machine has taken the place of q.
IsGone(m, q) == disk[q] # 0 /\ disk[q] < DiskBy(log[m], NumberOf(q))

Init ==
    /\ log = [m \in Machines |-> <<>>]
    /\ lists = [m \in Machines |-> <<[index |-> 0, list |-> FirstList]>>]
    /\ disk = [m \in Machines |-> IF m \in First THEN 1 ELSE 0]
    /\ term = 0
    /\ leaders = {}
    /\ voted = {}
    /\ commit = 0
    /\ committed = <<>>
    /\ changes = 0

Order(m, entry) ==
    /\ log' = [log EXCEPT ![m] = Append(@, entry)]
    /\ lists' = [lists EXCEPT ![m] = Note(@, Len(log[m]) + 1, entry)]

---------------------------------------------------------------------------
(* Elections.                                                            *)

\* The code looks only at the lists from the applied one on.
MayStand(m) ==
    disk[m] # 0 /\ \E i \in DOMAIN lists[m] : NumberOf(m) \in lists[m][i].list.voters

\* A voter looks at no list. A candidate counts by its own, and does not look at its own disk.
WouldVote(q, m) ==
    /\ NumberOf(q) # NumberOf(m)
    /\ disk[q] # 0 \/ (Wrong = "new machine votes" /\ q \in ListOf(m).machines)
    /\ ~IsGone(m, q) \/ Wrong = "old machine votes"
    /\ IsUpToDate(log[m], log[q])

\* In the next term, or as a second leader in this one. More votes than it takes change nothing.
Elect(m) ==
    /\ MayStand(m)
    /\ \E t \in {term, term + 1} \cap 1..MaxTerm :
        LET spent == IF t = term THEN voted ELSE {}
        IN  /\ m \notin spent /\ LastTerm(log[m]) < t  \* It stands for a term that is new to it.
            /\ \E others \in SUBSET {q \in Machines \ spent : WouldVote(q, m)} :
                /\ IsMajority(m, others \cup {m})
                /\ \A q \in others : ~IsMajority(m, (others \ {q}) \cup {m})
                /\ voted' = spent \cup others \cup {m}
            /\ term' = t
            /\ leaders' = IF t = term THEN leaders \cup {m} ELSE {m}
            /\ Order(m, Entry(t, None, {}))
    /\ commit' = 0
    /\ UNCHANGED <<disk, committed, changes>>

---------------------------------------------------------------------------
(* The leader.                                                           *)

\* What may follow the last list of m: each concerns one node, and none the leader itself.
NextLists(m) ==
    LET last == ListOf(m)
        Brings(list, q) == Entry(term, list, {q})
        \* A key that has gone never comes back.
        unused == {q \in Machines \ First :
                      \A i \in DOMAIN lists[m] : q \notin lists[m][i].list.machines}
        adds == {Brings([last EXCEPT !.listeners = @ \cup {q}, !.machines = @ \cup {q}], q) :
                    q \in Spare \cap unused}
        counts == {Entry(term, [last EXCEPT !.listeners = @ \ {q}, !.voters = @ \cup {q}], {}) :
                      q \in {q \in last.listeners : disk[q] # 0 /\ ~IsGone(m, q)}}
        replaces == {Brings([last EXCEPT !.machines = (@ \ {q}) \cup {Successor}], q) :
                        q \in (Replaced \cap last.machines) \ {NumberOf(m)}}
        Without(q) == [voters |-> last.voters \ {q}, listeners |-> last.listeners \ {q},
                       machines |-> {x \in last.machines : NumberOf(x) # q}]
        removes == {Entry(term, Without(q), {}) :
                       q \in {q \in (last.voters \cup last.listeners) \ {NumberOf(m)} :
                                 Removes /\ last.voters # {q}}}
    IN  adds \cup counts \cup replaces \cup removes

Change(m) ==
    /\ changes < MaxChanges
    /\ commit > 0 \/ Wrong = "change before an own commit"
    /\ Listed(m).index <= commit \/ Wrong = "two changes at once"
    /\ \E entry \in NextLists(m) : Order(m, entry)
    /\ changes' = changes + 1
    /\ UNCHANGED <<disk, term, leaders, voted, commit, committed>>

\* A new machine that the list names asks for this.
LetIn(m, q) ==
    /\ disk[q] = 0
    /\ q \in ListOf(m).machines
    /\ \A i \in DOMAIN log[m] : ~LetsIn(log[m][i], NumberOf(q))
    /\ Order(m, Entry(term, None, {NumberOf(q)}))
    /\ UNCHANGED <<disk, term, leaders, voted, commit, committed, changes>>

\* Replication::Counts. A leader does not look at its own disk.
Counts(m, q) ==
    \/ q = m
    \/ /\ NumberOf(q) # NumberOf(m)
       /\ disk[q] # 0 \/ (Wrong = "new machine counts" /\ q \in ListOf(m).machines)
       /\ ~IsGone(m, q)

Commit(m) ==
    /\ \E i \in commit+1..Len(log[m]) :
        /\ log[m][i].term = term
        /\ IsMajority(m, {q \in Machines : Counts(m, q) /\ Holds(log[q], i, log[m][i])})
        /\ commit' = i
        /\ committed' = IF i > Len(committed) THEN SubSeq(log[m], 1, i) ELSE committed
    /\ UNCHANGED <<log, lists, disk, term, leaders, voted, changes>>

---------------------------------------------------------------------------
(* The others.                                                           *)

\* The first entry of the leader m that q lacks. The old machine may still get the list that
\* replaces it. But the driver closes its link before it opens that of the Successor.
Take(q, m) ==
    /\ NumberOf(q) # NumberOf(m)
    /\ \E i \in DOMAIN log[m] :
        /\ ~Holds(log[q], i, log[m][i])
        /\ i > 1 => Holds(log[q], i - 1, log[m][i - 1])
        /\ q \in Replaced /\ LetsIn(log[m][i], q) => Wrong = "old machine gets all"
        /\ log' = [log EXCEPT ![q] = SubSeq(log[m], 1, i)]
        /\ lists' = [lists EXCEPT ![q] = Note(Cut(@, i), i, log[m][i])]
    /\ UNCHANGED <<disk, term, leaders, voted, commit, committed, changes>>

\* It has the entry that lets it in, and hears that this is committed. It votes from the next
\* term on.
Return(q, m) ==
    /\ disk[q] = 0
    /\ \E i \in 1..commit :
        /\ LetsIn(log[m][i], NumberOf(q)) /\ Holds(log[q], i, log[m][i])
        /\ disk' = [disk EXCEPT ![q] = DiskBy(SubSeq(log[q], 1, i), NumberOf(q))]
    /\ voted' = voted \cup {q}
    /\ UNCHANGED <<log, lists, term, leaders, commit, committed, changes>>

Next ==
    \/ \E m \in Machines : Elect(m)
    \/ \E m \in leaders :
        \/ Change(m) \/ Commit(m)
        \/ \E q \in Machines : LetIn(m, q) \/ Take(q, m) \/ Return(q, m)

Spec == Init /\ [][Next]_vars

---------------------------------------------------------------------------
(* Properties.                                                           *)

ElectionSafety == Cardinality(leaders) <= 1

LeaderCompleteness ==
    \A m \in leaders : \A i \in DOMAIN committed : Holds(log[m], i, committed[i])

\* Each machine counts by the last list that its log has.
ConfigurationIsInLog ==
    \A m \in Machines :
        LET own == SelectSeq(log[m], LAMBDA entry : entry.list # None)
        IN  ListOf(m) = IF own = <<>> THEN FirstList ELSE own[Len(own)].list

Symmetry == Permutations(First \ Replaced)
=============================================================================
