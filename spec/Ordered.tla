------------------------------ MODULE Ordered ------------------------------
(*************************************************************************)
(* Mode ordered: one log, though f nodes lie. A leader signs what comes  *)
(* next, F ACCEPTs decide it, and a view begins with a log that f + 1    *)
(* nodes have found safe.                                                *)
(*                                                                       *)
(* There is no network and no time. What a correct node has said stands  *)
(* on a board, and anybody may hear it at once, late, or never:          *)
(*   ORDER, CHOICE  signed[v]       ACCEPT  accepted[p][v]               *)
(*   STATE          told[v][p]      SAFE    began[v]                     *)
(* Any node may leave its view at any moment, so GIVE_UP is not here.    *)
(* Leaders choose any safe log, not only the longest.                    *)
(*                                                                       *)
(* Liars are on no board. Wherever votes are counted they are in, and    *)
(* they show any STATE that can be signed (Lies).                        *)
(*                                                                       *)
(* An entry is named by the log that ends with it, as by its digest.     *)
(*                                                                       *)
(* What waits for the disk is said in the step in which it is durable.   *)
(* Nobody knows of it before, so a crash loses only what was said        *)
(* without waiting: what a leader has signed.                            *)
(*                                                                       *)
(* **A lost disk.** Who acts here are disks: the first one of each node, *)
(* and the second one of who loses it, which has the number N. It takes  *)
(* part from the view on that follows the one in which the others have   *)
(* decided the entry In. From then on another node may lie.              *)
(*                                                                       *)
(* **Snapshots.** A node may know a decided log without having accepted  *)
(* it. It forgets what stands in that one, and its STATE names the rest. *)
(* If that log conflicts with its vote, it retracts the vote (FullSpec). *)
(*************************************************************************)
EXTENDS Naturals, Sequences, FiniteSets, TLC

CONSTANTS
    N,           \* So many nodes, from 0 on. Node v % N leads view v.
    Liars,       \* From the beginning.
    Losers,      \* At most one, which may lose its disk once.
    Turncoats,   \* They may lie once that one takes part again.
    LastView,
    Writes,      \* What an entry may be.
    MaxLength,   \* So many entries in a log.
    MaxCrashes,
    Forgets,     \* Whether there are snapshots.
    AllStates,   \* Whether all sets of STATEs are shown, or Best.
    Window,      \* W of protocol 2, for OrderedWindow. 0: protocol 1.
    Wrong,       \* The rule that is broken; see Rules.
    None, Over, In

\* Each has a model that shows what it is good for.
Rules == {
    "none",
    "one vote fewer",             \* In Q, and in F.
    "nobody denies",              \* Up to f may deny their votes,
    "STATE of a lying leader",    \* but for one that has been caught.
    "longest log wins",           \* What may have been decided does.
    "ACCEPT forgotten",           \* It is on disk before it leaves.
    "ACCEPT after leaving",       \* A STATE is the last word on earlier views,
    "LOCK after leaving",         \* also on LOCKs,
    "LOCKs are not told",         \* which it names,
    "LOCK on Q - 1",              \* and which stand on Q ACCEPTs.
    "no SAFEs",                   \* Somebody correct has counted.
    "second CHOICE",              \* A leader begins with one log,
    "CHOICE before VIEW",         \* and after a crash with none.
    "leads on after a restart",
    "digests are not chained",    \* A STATE proves each entry that it names.
    "one index convicts",         \* Logs that do not fit do.
    "empty disk",                 \* Who lost its disk is let in first,
    "lost disk counts",           \* what the old one has said is void then,
    "takes part too soon",        \* and the others have decided so before.
    "forgotten is denied",        \* Who knows what is decided has not denied it.
    "retracts everything",        \* Only votes that have lost may be dropped.
    "reads from f + 1"}           \* It takes Q.

\* The mutants of OrderedWindow.
WindowRules == {
    "no stable", "stable of 2f", "volatile index reported",
    "reports after leaving", "readmission not durable", "recovery drops a vote",
    "window from last initial log", "largest commit index as anchor",
    "initial log not repeatable", "Begin infers one more", "no inference"}

ASSUME /\ Wrong \in Rules \cup WindowRules
       /\ Cardinality(Losers) <= 1 /\ (Losers # {} => Liars = {})

Nodes == 0..N-1
Views == 1..LastView
Leader(v) == v % N

Second == N
Disks == (Nodes \ Liars) \cup (IF Losers = {} THEN {} ELSE {Second})
NodeOf(p) == IF p = Second THEN CHOOSE q \in Losers : TRUE ELSE p

Max(a, b) == IF a > b THEN a ELSE b
Less == IF Wrong = "one vote fewer" THEN 1 ELSE 0
f == (N - 1) \div 3
Q == (N + f) \div 2 + 1 - Less
F == Max(Q, (N + 3 * f) \div 2 - Less)
HasLocks == F > Q

LetsIn(t) == \E i \in 1..Len(t) : t[i] = In
Logs ==
    LET items == IF Losers = {} THEN Writes ELSE Writes \cup {In}
    IN  {t \in UNION {[1..k -> items] : k \in 0..MaxLength} :
            \A i, j \in 1..Len(t) : t[i] = In /\ t[j] = In => i = j}

\* The entries of a log.
Entries(t) == {SubSeq(t, 1, i) : i \in 1..Len(t)}
Contains(t, s) == Len(s) <= Len(t) /\ SubSeq(t, 1, Len(s)) = s
Fit(s, t) == Contains(s, t) \/ Contains(t, s)

VARIABLES
    view,      \* view[p]: its last VIEW.
    accepted,  \* accepted[p][v]: the log that p has accepted in view v.
    locked,    \* locked[p][v]: the part for which it has said LOCK.
    told,      \* told[v][p]: the STATE with which p came to view v.
    signed,    \* signed[v]: the logs that a correct leader has signed.
    line,      \* line[v]: the last one, if the process that signed it runs.
    began,     \* began[v]: the logs for which f + 1 nodes have said SAFE.
    decided,   \* decided[v]: the entries that were decided in view v.
    retracted, \* <<p, v, t>>: p had accepted t in view v before a Retract.
    crashes,
    loss,      \* "none"; "lost": the disk of the loser; "back": it has another.
    liars      \* Now.

vars == <<view, accepted, locked, told, signed, line, began, decided, crashes,
          retracted, loss, liars>>
\* Only Retract and the actions of a lost disk change these.
rare == <<retracted, loss, liars>>

Nobody == [p \in {} |-> None]

Initial ==
    [view |-> [p \in Disks |-> 1],
     votes |-> [p \in Disks |-> [v \in Views |-> <<>>]],
     told |-> [v \in Views |-> Nobody],
     logs |-> [v \in Views |-> IF v = 1 THEN {<<>>} ELSE {}],
     line |-> [v \in Views |-> IF v = 1 THEN <<>> ELSE None],
     decided |-> [v \in Views |-> {}]]

Init ==
    /\ view = Initial.view /\ told = Initial.told
    /\ accepted = Initial.votes /\ locked = Initial.votes
    /\ signed = Initial.logs /\ began = Initial.logs
    /\ line = Initial.line /\ decided = Initial.decided
    /\ retracted = {} /\ crashes = 0 /\ loss = "none" /\ liars = Liars

\* The disks that take part, of nodes that do not lie.
Acting == {p \in Disks : /\ NodeOf(p) \notin liars
                         /\ p = Second => loss = "back"
                         /\ p \in Losers => loss = "none"}

AllDecided == UNION {decided[v] : v \in Views}

---------------------------------------------------------------------------
(* The rule: the `logs` that are safe by `states`, the STATEs by who     *)
(* has sent them. `out` are senders whose decided entry is in none of    *)
(* these logs. To leave out more makes no log safe. So only liars do     *)
(* that here, in FindsSafeLog. The nodes in `inflating` claim the end of *)
(* each log as their commit index, and always count towards its anchor.  *)

SafeLogs(logs, states, out, inflating, begun) ==
    LET senders == DOMAIN states
        w == CHOOSE v \in {states[p].view : p \in senders} :
                 \A p \in senders : states[p].view <= v
        Names(p) == IF states[p].view = w THEN states[p].names ELSE {}
        Locks(p) == IF states[p].view = w /\ Wrong # "LOCKs are not told"
                    THEN states[p].locks ELSE {}
        named == UNION {Names(p) : p \in senders}
        \* The last of each that the leader has signed.
        lasts == {states[p].signed : p \in {p \in senders : states[p].view = w}}
        compared == IF Wrong = "one index convicts" THEN lasts
                    ELSE named \cup lasts
        \* Two entries have the same index.
        clash == Cardinality({Len(x) : x \in compared}) < Cardinality(compared)
        \* Who has the log t also knows what stands before an entry of it.
        Lied(t) ==
            \/ clash
            \/ /\ Wrong # "one index convicts"
               /\ \E x, y \in lasts : Contains(t, x) /\ ~Fit(x, y)
        Denies(lied) == IF Wrong = "nobody denies" THEN 0
                        ELSE IF lied THEN f - 1 ELSE f
        \* Which disk counts is as the log says.
        CountsFor(p, t) ==
            /\ p \in Losers => ~LetsIn(t) \/ Wrong = "lost disk counts"
            /\ p = Second => LetsIn(t)
            /\ Contains(t, states[p].base) \/ Wrong = "forgotten is denied"
        Counted(t) ==
            LET convicted == Lied(t) /\ Wrong # "STATE of a lying leader"
            IN  <<convicted,
                  {p \in senders \ out :
                      /\ ~convicted \/ NodeOf(p) # Leader(w)
                      /\ CountsFor(p, t)}>>
        \* Without TLCEval, TLC evaluates a function at each application.
        counted == TLCEval([t \in logs |-> Counted(t)])
        \* What may have been decided, by those who count. None: anything may.
        open == TLCEval([by \in {counted[t] : t \in logs} |->
            LET who == by[2]
                doubt == N - Cardinality(who) + Denies(by[1])
            IN  IF doubt >= F \/ (f > 1 /\ doubt >= Q) THEN None
                ELSE {x \in named :
                    \/ Cardinality({p \in who : x \in Names(p)}) + doubt >= F
                    \/ /\ f > 1
                       /\ Cardinality({p \in who : x \in Locks(p)}) + doubt
                              >= Q}])
        IsBegun(t) == \/ \E b \in begun[w] : Contains(t, b)
                      \/ Wrong = "no SAFEs"
        \* Protocol 2: t ends within Window of the anchor, the (f+1)-th largest
        \* commit index of the counted messages, or repeats an initial log.
        MayVouch(t) ==
            LET near == {p \in counted[t][2] :
                            Len(t) <= Len(states[p].base) + Window}
            IN  \/ Cardinality(near \cup inflating) >
                       IF Wrong = "largest commit index as anchor" THEN 0 ELSE f
                \/ t \in begun[w] /\ Wrong # "initial log not repeatable"
                \/ /\ Wrong = "window from last initial log"
                   /\ \E b \in begun[w] : Len(t) <= Len(b) + Window
    IN  IF Wrong = "longest log wins"
        THEN {t \in (named \cup begun[w]) \cap logs :
                  /\ open[counted[t]] # None
                  /\ \A s \in named \cup begun[w] : Len(s) <= Len(t)}
        \* Nobody signs In before it has lost its disk.
        ELSE {t \in logs : /\ loss = "none" => ~LetsIn(t)
                           /\ open[counted[t]] # None
                           /\ \A x \in open[counted[t]] : Contains(t, x)
                           /\ IsBegun(t)
                           /\ Window > 0 => MayVouch(t)}

---------------------------------------------------------------------------
(* STATEs.                                                               *)

\* The entries by which t extends `base`.
After(base, t) ==
    IF Contains(t, base) THEN {SubSeq(t, 1, i) : i \in Len(base)+1..Len(t)}
    ELSE {}

\* w is the last view that p has begun, and `base` a decided log that it knows.
\* What else it has accepted and does not fit that one was not decided.
StateOf(p, w, b, base) ==
    [view |-> w, begun |-> b, signed |-> accepted[p][w],
     names |-> After(base, accepted[p][w]),
     locks |-> After(base, locked[p][w]), base |-> base]

\* It may have begun one later than that in which it has accepted something.
LastViews(p, v) ==
    LET past == {u \in 1..v-1 : accepted[p][u] # <<>>}
        last == IF past = {} THEN 1
                ELSE CHOOSE u \in past : \A x \in past : x <= u
    IN  {last} \cup {u \in last..v-1 : began[u] # {}}

\* Whether a view that began with one of `logs` began with b, where its log is t.
IsFirst(b, t, logs) ==
    Contains(t, b) /\ \A c \in logs : Contains(t, c) => Len(c) <= Len(b)

HasRetracted(p, v) == \E r \in retracted : r[1] = p /\ r[2] = v

Bases == {<<>>} \cup (IF Forgets THEN AllDecided ELSE {})

IsSigned(v, t) == Leader(v) \notin liars => t \in signed[v]
SignedIn(u, sig) == IF Leader(u) \in liars THEN Logs ELSE sig[u]

\* Only the last digest is signed.
Forged(t) ==
    LET before == 1..Len(t)-1
    IN  {{t} \cup {s[i] : i \in before} :
            s \in {s \in [before -> Logs] : \A i \in before : Len(s[i]) = i}}

\* What a liar may show who is to begin view v.
Lies(v, begun, sig) ==
    UNION {
        LET proven == {t \in SignedIn(u, sig) :
                          \/ \E b \in begun[u] : Contains(t, b)
                          \/ Wrong = "no SAFEs" /\ Leader(u) \in liars}
            names == IF Wrong = "digests are not chained"
                     THEN UNION {Forged(t) : t \in proven \ {<<>>}} \cup {{}}
                     ELSE {Entries(t) : t \in proven}
            Last(e) == IF e = {} THEN <<>>
                       ELSE CHOOSE x \in e : \A y \in e : Len(y) <= Len(x)
        IN  {[view |-> u, begun |-> b, signed |-> Last(e), names |-> e,
              locks |-> l, base |-> <<>>] :
                b \in begun[u], e \in names, l \in IF f > 1 THEN names ELSE {{}}}
        : u \in 1..v-1}

\* The STATEs that can be shown together, where `some` correct disks are heard.
Shown(some, said, lies) ==
    UNION {{[p \in some \cup who |->
                IF p \in who THEN lie[p] ELSE said[p]] :
                    lie \in [who -> lies]} : who \in SUBSET liars}

\* What those have said who do not lie by now.
Honest(said) == {p \in DOMAIN said : NodeOf(p) \notin liars}

All(v, said, begun, sig) ==
    LET lies == Lies(v, begun, sig)
    IN  {s \in UNION {Shown(some, said, lies) : some \in SUBSET Honest(said)} :
            DOMAIN s # {}}

\* Those that matter, if correct leaders sign one line. A STATE that names no
\* later view than others only helps, and so does a liar that names no entry.
Best(v, said, begun) ==
    {s \in {[p \in {p \in Honest(said) : said[p].view <= w} \cup liars |->
                IF p \in liars
                THEN [view |-> w, begun |-> <<>>, signed |-> <<>>,
                      names |-> {}, locks |-> {}, base |-> <<>>]
                ELSE said[p]] : w \in {w \in 1..v-1 : begun[w] # {}}} :
        DOMAIN s # {}}

SafeBy(shown, begun) ==
    UNION {SafeLogs(Logs, s, {}, liars, begun) : s \in shown}

SafeSomehow(v, said, begun, sig) ==
    SafeBy(IF AllStates THEN All(v, said, begun, sig) ELSE Best(v, said, begun),
           begun)

\* SAFE changes nothing at who says it. So it is said as soon as it may be.
\* Where a liar leads, it shows each node what it likes.
RECURSIVE SaidSafe(_, _, _, _)
SaidSafe(v, say, begun, sig) ==
    IF v > LastView THEN begun
    ELSE SaidSafe(v + 1, say,
                  IF Leader(v) \in liars /\ v > 1
                  THEN [begun EXCEPT ![v] = @ \cup
                           SafeSomehow(v, say[v], begun, sig)]
                  ELSE begun,
                  sig)

---------------------------------------------------------------------------
(* Views. Next picks the arguments of Enter, Propose, OrderEntry,        *)
(* AcceptLog and LockLog freely; TraceOrdered takes them from a run.     *)

Enter(p, state) ==
    /\ view' = [view EXCEPT ![p] = @ + 1]
    /\ told' = [told EXCEPT ![view[p] + 1] = (p :> state) @@ @]
    /\ UNCHANGED <<accepted, locked, signed, line, decided, crashes>>
    /\ UNCHANGED rare

\* Who goes further passes through all views between, and does nothing there.
Leave(p) ==
    /\ view[p] < LastView
    /\ \E base \in Bases, w \in LastViews(p, view[p] + 1) :
       \E b \in began[w] :
        /\ IF accepted[p][w] = <<>> \/ HasRetracted(p, w) THEN TRUE
           ELSE IsFirst(b, accepted[p][w], began[w])
        /\ Enter(p, StateOf(p, w, b, base))
        /\ began' = SaidSafe(2, told', began, signed)

\* The leader of view v signs one of the logs `safe` as its initial log.
Propose(p, v, safe) ==
    /\ v > 1 /\ Leader(v) = NodeOf(p)
    /\ \/ view[p] = v
       \/ Wrong = "CHOICE before VIEW" /\ view[p] = v - 1
    /\ line[v] = None \/ (Wrong = "second CHOICE" /\ line[v] # Over)
    /\ accepted[p][v] = <<>>
    /\ \E t \in safe :
        /\ line' = [line EXCEPT ![v] = t]
        /\ signed' = [signed EXCEPT ![v] = @ \cup {t}]
    /\ UNCHANGED <<view, accepted, locked, told, decided, crashes>>
    /\ UNCHANGED rare

\* CHOICE. The leader says SAFE, and so do the liars.
Choose(p) ==
    \E v \in Views :
        /\ Propose(p, v, SafeSomehow(v, told[v], began, signed))
        /\ began' = SaidSafe(v + 1, told,
                             [began EXCEPT ![v] = @ \cup {line'[v]}], signed')

OrderEntry(p, x) ==
    /\ Leader(view[p]) = NodeOf(p)
    /\ line[view[p]] \notin {None, Over}
    /\ Len(line[view[p]]) < MaxLength
    /\ x = In => loss = "lost" /\ ~LetsIn(line[view[p]])
    /\ LET t == Append(line[view[p]], x)
       IN  /\ line' = [line EXCEPT ![view[p]] = t]
           /\ signed' = [signed EXCEPT ![view[p]] = @ \cup {t}]
    /\ UNCHANGED <<view, accepted, locked, told, began, decided, crashes>>
    /\ UNCHANGED rare

Order(p) == \E x \in Writes \cup {In} : OrderEntry(p, x)

---------------------------------------------------------------------------
(* Votes.                                                                *)

Voters(v, x, logs) ==
    {NodeOf(q) : q \in {q \in Disks : Contains(logs[q][v], x)}} \cup liars

\* A retracted ACCEPT may still be in the network, or in a peer's tally.
Accepts(v, x, logs) ==
    LET stale == {r \in retracted : r[2] = v /\ Contains(r[3], x)}
    IN  Cardinality(Voters(v, x, logs) \cup {NodeOf(r[1]) : r \in stale})

\* BEGIN is in the same step: who has begun and accepted nothing has promised
\* nothing.
AcceptLog(p, v, t) ==
    /\ IF Wrong = "ACCEPT after leaving" THEN v <= view[p] ELSE v = view[p]
    /\ t # <<>> /\ IsSigned(v, t)
    /\ Leader(v) = NodeOf(p) /\ line[v] \notin {None, Over} =>
           Contains(line[v], t)
    /\ \/ accepted[p][v] = <<>> /\ t \in began[v]
       \/ /\ Len(t) = Len(accepted[p][v]) + 1
          /\ Contains(t, accepted[p][v])
          /\ accepted[p][v] = <<>> => <<>> \in began[v]
       \/ \* What stands before it is known to be decided.
          /\ Forgets /\ t # accepted[p][v] /\ Contains(t, accepted[p][v])
          /\ \E b \in began[v] : Contains(t, b)
          /\ \E x \in AllDecided : Contains(t, x) /\ Len(t) <= Len(x) + 1
    /\ accepted' = [accepted EXCEPT ![p][v] = t]
    /\ decided' = [decided EXCEPT ![v] = @ \cup
                      {x \in Entries(t) \ @ : Accepts(v, x, accepted') >= F}]
    /\ UNCHANGED <<view, locked, told, signed, line, began, crashes>>
    /\ UNCHANGED rare

Accept(p) ==
    \E v \in 1..view[p] : \E t \in SignedIn(v, signed) : AcceptLog(p, v, t)

LockLog(p, v, x) ==
    /\ HasLocks
    /\ IF Wrong = "LOCK after leaving" THEN v <= view[p] ELSE v = view[p]
    /\ Contains(accepted[p][v], x) /\ Len(x) > Len(locked[p][v])
    /\ Accepts(v, x, accepted) >= IF Wrong = "LOCK on Q - 1" THEN Q - 1 ELSE Q
    /\ locked' = [locked EXCEPT ![p][v] = x]
    /\ decided' = [decided EXCEPT ![v] = @ \cup
           {y \in Entries(x) \ @ : Cardinality(Voters(v, y, locked')) >= Q}]
    /\ UNCHANGED <<view, accepted, told, signed, line, began, crashes>>
    /\ UNCHANGED rare

Lock(p) ==
    \E v \in 1..view[p] : \E x \in Entries(accepted[p][v]) : LockLog(p, v, x)

\* Node p learns that x is decided, from votes or from a checkpoint, and truncates
\* the conflicting entries that it has accepted in view v. It may then vote again
\* in that view, but stays bound to the common prefix.
Retract(p, v, x) ==
    /\ x \in AllDecided /\ ~Fit(x, accepted[p][v])
    /\ LET common == Cardinality(Entries(x) \cap Entries(accepted[p][v]))
           kept == IF Wrong = "retracts everything" THEN <<>>
                   ELSE SubSeq(x, 1, common)
       IN  /\ accepted' = [accepted EXCEPT ![p][v] = kept]
           /\ locked' = [locked EXCEPT ![p][v] =
                            IF Contains(kept, @) THEN @ ELSE kept]
    /\ retracted' = retracted \cup {<<p, v, accepted[p][v]>>}
    /\ UNCHANGED <<view, told, signed, line, began, decided, crashes, loss, liars>>

\* Who has started again knows its VIEW, and leads no view up to there.
Crash(p) ==
    /\ crashes < MaxCrashes
    /\ crashes' = crashes + 1
    /\ line' = [v \in Views |->
                   IF Leader(v) # NodeOf(p) \/ line[v] = None THEN line[v]
                   ELSE IF v > view[p] THEN None
                   ELSE IF Wrong = "leads on after a restart" /\ v = view[p]
                   THEN accepted[p][v]
                   ELSE Over]
    /\ accepted' = IF Wrong = "ACCEPT forgotten"
                   THEN [accepted EXCEPT ![p][view[p]] = <<>>]
                   ELSE IF Wrong = "empty disk"
                   THEN [accepted EXCEPT ![p] = [v \in Views |-> <<>>]]
                   ELSE accepted
    /\ <<line', accepted'>> # <<line, accepted>>
    /\ UNCHANGED <<view, locked, told, signed, began, decided>>
    /\ UNCHANGED rare

---------------------------------------------------------------------------
(* A lost disk, and who lies later.                                      *)

LoseDisk(p) ==
    /\ p \in Losers /\ loss = "none"
    /\ loss' = "lost"
    /\ line' = [v \in Views |-> IF Leader(v) = p THEN None ELSE line[v]]
    /\ UNCHANGED <<view, accepted, locked, told, signed, began, decided,
                   retracted, crashes, liars>>

\* It comes to view v with a STATE, too: that it has accepted nothing.
ComeBack ==
    /\ loss = "lost"
    /\ \E v \in 2..LastView :
        /\ \/ \E u \in 1..v-1 : \E x \in decided[u] : LetsIn(x)
           \/ Wrong = "takes part too soon" /\ \E t \in began[v] : LetsIn(t)
        /\ view' = [view EXCEPT ![Second] = v]
        /\ LET say == [told EXCEPT ![v] =
                          (Second :> StateOf(Second, 1, <<>>, <<>>)) @@ @]
           IN  told' = say /\ began' = SaidSafe(2, say, began, signed)
    /\ loss' = "back"
    /\ UNCHANGED <<accepted, locked, signed, line, decided, retracted, crashes,
                   liars>>

Turn(p) ==
    /\ p \in Turncoats /\ loss = "back" /\ Cardinality(liars) < f
    /\ liars' = liars \cup {p}
    /\ UNCHANGED <<view, accepted, locked, told, signed, line, began, decided,
                   retracted, crashes, loss>>

\* What a new liar brings about by words on earlier views.
Rewrite ==
    /\ liars # Liars
    /\ began' = SaidSafe(2, told, began, signed)
    /\ decided' = [v \in Views |-> decided[v] \cup
                      {x \in UNION {Entries(accepted[p][v]) : p \in Acting} :
                          Accepts(v, x, accepted) >= F}]
    /\ <<began', decided'>> # <<began, decided>>
    /\ UNCHANGED <<view, accepted, locked, told, signed, line, crashes>>
    /\ UNCHANGED rare

Next ==
    \/ \E p \in Acting :
           \/ Leave(p) \/ Choose(p) \/ Order(p)
           \/ Accept(p) \/ Lock(p) \/ Crash(p) \/ LoseDisk(p) \/ Turn(p)
    \/ ComeBack \/ Rewrite

Spec == Init /\ [][Next]_vars

\* What the code does. Most models leave Retract out, as it multiplies their states.
NextOrRetract ==
    Next \/ \E p \in Acting, v \in Views, x \in AllDecided : Retract(p, v, x)
FullSpec == Init /\ [][NextOrRetract]_vars

\* For large models: what is decided in the last view endangers no other.
NoVotesInLastView == \A p \in Disks : accepted'[p][LastView] = <<>>

---------------------------------------------------------------------------
(* Properties.                                                           *)

DecidedFits ==
    \A u, v \in Views : \A x \in decided[u], y \in decided[v] : Fit(x, y)

BeginsWithDecided ==
    \A v \in Views : \A u \in 1..v-1 :
        \A t \in began[v] : decided[u] \subseteq Entries(t)

\* A correct node has it on disk.
IsHeld(t) ==
    \/ t = <<>>
    \/ \E p \in Acting, v \in Views : Contains(accepted[p][v], t)
    \/ \E v \in Views : \E b \in began[v] : Contains(b, t)

\* With which logs the views of `states` began, as far as these prove it.
Proven(states) ==
    [v \in Views |->
        {states[p].begun : p \in {p \in DOMAIN states : states[p].view = v}}]

\* A correct leader that has the STATEs of all correct nodes finds a safe log,
\* whatever liars add. What is done in view v changes no STATE for it. So it is
\* enough to look when nobody has done anything there.
AllAre(v) ==
    /\ \A p \in Acting : view[p] = v /\ accepted[p][v] = <<>>
    /\ Leader(v) \in {NodeOf(p) : p \in Acting}
    /\ signed[v] = {}

FindsSafeLog ==
    \A v \in Views \ {1} : AllAre(v) =>
        LET usable == {t \in Logs :
                /\ IsHeld(t)
                /\ \A u \in 1..v-1 : decided[u] \subseteq Entries(t)}
        IN  \A s \in Shown(Acting, told[v], Lies(v, began, signed)) :
                \A out \in SUBSET (DOMAIN s \cap liars) :
                    SafeLogs(usable, s, out, {}, Proven(s)) # {}

\* To hear more never makes a log unsafe, if it names no later view.
FurtherStateIsHarmless ==
    \A v \in Views \ {1} : AllAre(v) =>
        \A s \in All(v, told[v], began, signed) :
        \A p \in DOMAIN s :
            LET less == [q \in DOMAIN s \ {p} |-> s[q]]
            IN  \/ DOMAIN less = {}
                \/ \A q \in DOMAIN less : less[q].view < s[p].view
                \/ SafeLogs(Logs, less, {}, {}, Proven(less))
                       \subseteq SafeLogs(Logs, s, {}, {}, Proven(s))

\* Votes in view v or later change neither side, so states without them suffice.
BestIsAll ==
    \A v \in Views \ {1} :
        (\A p \in Disks, u \in v..LastView : accepted[p][u] = <<>>) =>
            SafeBy(Best(v, told[v], began), began)
                = SafeBy(All(v, told[v], began, signed), began)

\* Nobody can collect enough answers of nodes that all name less than what is
\* decided. A liar names 0. Who has accepted nothing since it was let in does not
\* answer.
LastIndex(p) ==
    LET past == {v \in Views : accepted[p][v] # <<>>}
    IN  IF past = {} THEN IF p = Second THEN MaxLength ELSE 0
        ELSE Len(accepted[p][CHOOSE v \in past : \A u \in past : u <= v])

ReadsAreFresh ==
    \A v \in Views : \A x \in decided[v] :
        Cardinality({p \in Acting : LastIndex(p) < Len(x)} \cup liars)
            < IF Wrong = "reads from f + 1" THEN f + 1 ELSE Q

\* A correct leader signs one line, and another one with its second disk.
OneLine ==
    \A v \in Views : \A s, t \in signed[v] :
        (Leader(v) \in Losers => LetsIn(s) = LetsIn(t)) => Fit(s, t)

Symmetry == Permutations(Writes)
=============================================================================
