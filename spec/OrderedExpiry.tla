--------------------------- MODULE OrderedExpiry ---------------------------
(*************************************************************************)
(* Protocol 2 of mode ordered: a Byzantine leader can neither expire a   *)
(* lock early nor censor its renewal. OrderedTicks has the liveness.     *)
(*                                                                       *)
(* A tick is a voter's signed write with its clock and the lease         *)
(* renewals that have run out. Store time is the (f+1)-th largest of the *)
(* voters' last clocks. A lease expires when f + 1 voters have named its *)
(* current renewal. A tick first passes a barrier: Note, then Sign.      *)
(*                                                                       *)
(* The lock, a lease or a key with a TTL, was taken at time 0 and index  *)
(* 0. Its correct origin sends the writes of Script. The leader commits  *)
(* any valid write at any time, or never, and lets all nodes lag.        *)
(*                                                                       *)
(* f = 1. One correct voter completes f + 1, so only that one is         *)
(* modelled. Its log clock is Skew ahead of the origin's.                *)
(*                                                                       *)
(* Timing assumption: the origin repeats its broadcast, and one that is  *)
(* up to date arrives within each grace period.                          *)
(*************************************************************************)
EXTENDS Naturals, Sequences, FiniteSets

CONSTANTS
    Kinds,     \* What the lock may be: "lease", "key".
    Script,    \* One of those below.
    Window,    \* The origin has at most this many pending writes.
    TTL, Skew, MaxTime, MaxRestarts,
    Changes,   \* What the one reconfiguration may be:
               \*   "none"     there is none;
               \*   "forbid"   puts are permitted only before it;
               \*   "permit"   puts are permitted only after it;
               \*   "promote"  the correct voter was a learner;
               \*   "replace"  it replaces the Byzantine voter by another one.
    Wrong, None

OnePut == <<"put", "renew">>
TwoPuts == <<"put", "put", "renew">>
TwoRenewals == <<"renew", "put", "renew">>
NewSession == <<"open", "renew">>

ASSUME Wrong \in {
    "none", "leader stamps", "stamp from old reports", "f ticks suffice",
    "tick names no renewal", "ticks survive reconfiguration",
    "removed voter ticks", "no wait", "no read", "only next write held",
    "lowest window held", "dropped at append", "content noted last",
    "writes before opening", "no second broadcast", "grace only for leases",
    "grace only at signing", "no grace after reconfiguration",
    "barrier survives reconfiguration"}

f == 1
Signers == {"correct", "byzantine", "successor"}

VARIABLES
    kind, change,  \* Chosen at the start.
    now,
    sent,      \* sent[s]: when write s was sent if it is a renewal, else 0.
    log,       \* The committed entries, without the ticks.
    store,     \* What the committed ticks have recorded.
    voter,     \* The correct voter's memory.
    tick,      \* The tick that it has signed, until that is committed.
    restarts,
    timely     \* History: the renewals that reached it before the deadline.

vars == <<kind, change, now, sent, log, store, voter, tick, restarts, timely>>

Max(set) == CHOOSE x \in set : \A y \in set : y <= x
Min(set) == CHOOSE x \in set : \A y \in set : x <= y

\* The state after i entries.
LastSeq(i) == Max({0} \cup {log[j].seq : j \in 1..i})
Renewal(i) == Max({0} \cup {j \in 1..i : log[j].op = "renew"})
EndsAt(i) == TTL + IF Renewal(i) = 0 THEN 0 ELSE log[Renewal(i)].time
IsReconfigured(i) == \E j \in 1..i : log[j].op = "reconfigure"
Permits(i, op) ==
    op = "put" => change # IF IsReconfigured(i) THEN "forbid" ELSE "permit"
Voters(i) ==
    {IF change = "replace" /\ IsReconfigured(i) THEN "successor" ELSE "byzantine"}
        \cup IF change = "promote" /\ ~IsReconfigured(i) THEN {} ELSE {"correct"}

Threshold == IF Wrong = "f ticks suffice" THEN f ELSE f + 1

IsExpired ==
    IF kind = "lease" THEN Cardinality(store.votes) >= Threshold
    ELSE store.time >= EndsAt(Len(log))

\* Until when the origin may rely on the lock once its writes up to s are applied.
Deadline(s) ==
    Max({0} \cup {sent[r] : r \in 1..s}) + TTL - IF kind = "key" THEN Skew ELSE 0

NoClocks == [p \in Signers |-> 0]

Init ==
    /\ kind \in Kinds /\ change \in Changes
    /\ now = 0 /\ sent = <<>> /\ log = <<>>
    /\ store = [time |-> 0, clocks |-> NoClocks, votes |-> {}]
    /\ voter = [applied |-> 0, due |-> TTL, held |-> {}, barrier |-> None,
                inGrace |-> FALSE]
    /\ tick = None /\ restarts = 0 /\ timely = {}

Wait ==
    /\ now < MaxTime /\ now' = now + 1
    /\ UNCHANGED <<sent, log, store, voter, tick, restarts, timely>>

---------------------------------------------------------------------------
(* The origin.                                                           *)

\* Voters do not hold session openings, so no write may be queued after one.
MayBePending(first, last) ==
    /\ last < first + Window
    /\ \/ \A s \in first..last-1 : Script[s] # "open"
       \/ Wrong = "writes before opening"

Send ==
    LET s == Len(sent) + 1
    IN  /\ s <= Len(Script) /\ Permits(Len(log), Script[s])
        /\ MayBePending(LastSeq(Len(log)) + 1, s)
        /\ sent' = Append(sent, IF Script[s] = "renew" THEN now ELSE 0)
        /\ UNCHANGED <<now, log, store, voter, tick, restarts, timely>>

\* Write s once the origin has applied i entries.
Write(s, i) ==
    [seq |-> s,
     op |-> IF IsReconfigured(i) /\ ~Permits(i, Script[s]) THEN "no-op"
            ELSE Script[s]]

\* Which of these writes a voter holds that has applied i entries.
Hold(writes, i) ==
    LET valid == {w \in writes : /\ "correct" \in Voters(i) /\ w.seq > LastSeq(i)
                                 /\ w.op # "open" /\ Permits(i, w.op)}
    IN  {w \in valid :
            CASE Wrong = "only next write held" -> w.seq = LastSeq(i) + 1
              [] Wrong = "lowest window held" -> w.seq <= LastSeq(i) + Window
              [] OTHER -> \A x \in valid : x.seq < w.seq + Window}

\* All pending writes of the origin, which has applied i entries, reach the voter.
Broadcast(i) ==
    LET pending == LastSeq(i)+1..Len(sent)
    IN  /\ MayBePending(LastSeq(i) + 1, Len(sent))
        /\ voter' = [voter EXCEPT
               !.held = Hold(@ \cup {Write(s, i) : s \in pending}, voter.applied),
               !.inGrace = @ /\ i < Len(log)]
        /\ timely' = timely \cup {s \in LastSeq(Len(log))+1..Len(sent) :
                                     Script[s] = "renew" /\ now < Deadline(s - 1)}
        /\ UNCHANGED <<now, sent, log, store, tick, restarts>>

---------------------------------------------------------------------------
(* The leader and the store.                                             *)

Stamps(s) ==
    CASE Wrong = "leader stamps" -> 0..now
      [] Wrong = "stamp from old reports" -> 0..sent[s]
      [] OTHER -> {sent[s]}

CommitWrite ==
    LET s == LastSeq(Len(log)) + 1
        op == Write(s, Len(log)).op
    IN  /\ s <= Len(sent)
        /\ \E stamp \in Stamps(s) :
               log' = Append(log,
                   [seq |-> s, op |-> op,
                    time |-> IF op = "renew" THEN Max({store.time, stamp}) ELSE 0])
        /\ store' = [store EXCEPT !.votes = IF op = "renew" THEN {} ELSE @]
        /\ timely' = timely \ {s}
        /\ UNCHANGED <<now, sent, voter, tick, restarts>>

\* A tick has only the part that matters to this kind of lock.
TickOf(clock, renewals) ==
    IF kind = "key" THEN [clock |-> clock, renewals |-> {}]
    ELSE [clock |-> 0, renewals |-> renewals]

Record(p, t) ==
    LET clocks == [store.clocks EXCEPT ![p] = t.clock]
        reached == {c \in {clocks[q] : q \in Signers} :
                       Cardinality({q \in Signers : clocks[q] >= c}) >= Threshold}
        names == IF Wrong = "tick names no renewal" THEN t.renewals # {}
                 ELSE Renewal(Len(log)) \in t.renewals
    IN  /\ p \in Voters(Len(log)) \/ (Wrong = "removed voter ticks" /\ p \in Voters(0))
        /\ store' = [time |-> Max({store.time} \cup reached), clocks |-> clocks,
                     votes |-> store.votes \cup IF names THEN {p} ELSE {}]

CommitTick ==
    /\ \/ tick # None /\ Record("correct", tick) /\ tick' = None
       \/ \E p \in Signers \ {"correct"} :
              Record(p, TickOf(MaxTime + TTL + Skew, 0..Len(log))) /\ UNCHANGED tick
    /\ UNCHANGED <<now, sent, log, voter, restarts, timely>>

Reconfigure ==
    /\ change # "none" /\ ~IsReconfigured(Len(log))
    /\ log' = Append(log, [seq |-> 0, op |-> "reconfigure", time |-> 0])
    /\ store' = IF Wrong = "ticks survive reconfiguration" THEN store
                ELSE [store EXCEPT !.clocks = NoClocks, !.votes = {}]
    /\ UNCHANGED <<now, sent, voter, tick, restarts, timely>>

---------------------------------------------------------------------------
(* The correct voter.                                                    *)

Becomes(memory) ==
    voter' = memory /\ UNCHANGED <<now, sent, log, store, tick, restarts, timely>>

\* A reconfiguration leaves gaps that are not the origin's fault: writes that it
\* forbids, and those that were refused before it. So it acts like a restart.
Apply ==
    LET i == voter.applied + 1
        Resets(unless) == log[i].op = "reconfigure" /\ Wrong # unless
    IN  /\ i <= Len(log)
        /\ Becomes([voter EXCEPT
               !.applied = i, !.held = Hold(@, i),
               !.due = IF log[i].op = "renew" /\ kind = "lease" THEN now + TTL ELSE @,
               !.barrier = IF Resets("barrier survives reconfiguration") THEN None ELSE @,
               !.inGrace = @ \/ Resets("no grace after reconfiguration")])

Content ==
    TickOf(now + Skew, IF now >= voter.due THEN {Renewal(voter.applied)} ELSE {})

IsInGrace == voter.inGrace /\ ~(Wrong = "grace only for leases" /\ kind = "key")

\* Other keys and leases may be due at any time. The read returns the earliest
\* index that linearizability allows.
Note ==
    /\ "correct" \in Voters(voter.applied) /\ voter.barrier = None /\ tick = None
    /\ ~IsInGrace \/ Wrong = "grace only at signing"
    /\ Becomes([voter EXCEPT !.barrier =
           [content |-> Content, writes |-> {w.seq : w \in voter.held},
            read |-> Len(log)]])

Sign ==
    /\ voter.barrier # None /\ ~IsInGrace
    /\ voter.applied >= voter.barrier.read \/ Wrong = "no read"
    /\ LastSeq(voter.applied) + 1 \notin voter.barrier.writes \/ Wrong = "no wait"
    /\ tick' = IF Wrong = "content noted last" THEN Content ELSE voter.barrier.content
    /\ voter' = [voter EXCEPT !.barrier = None]
    /\ UNCHANGED <<now, sent, log, store, restarts, timely>>

\* The lease's timer is the time left by the log clock plus a margin, at most the
\* TTL. The margin must cover Skew, and here equals it.
Restart ==
    LET left == Max({EndsAt(voter.applied), now + Skew}) - (now + Skew)
    IN  /\ restarts < MaxRestarts /\ restarts' = restarts + 1
        /\ voter' = [voter EXCEPT
               !.held = {}, !.barrier = None, !.inGrace = TRUE,
               !.due = IF kind = "lease" THEN now + Min({left + Skew, TTL}) ELSE @]
        /\ UNCHANGED <<now, sent, log, store, tick, timely>>

MutantStep ==
    \/ \* The leader shows the writes in a log that it then abandons.
       Wrong = "dropped at append" /\ Becomes([voter EXCEPT !.held = {}])
    \/ Wrong = "no second broadcast" /\ Becomes([voter EXCEPT !.inGrace = FALSE])

Next ==
    /\ ~IsExpired /\ UNCHANGED <<kind, change>>
    /\ \/ Wait \/ Send \/ (\E i \in 0..Len(log) : Broadcast(i))
       \/ CommitWrite \/ CommitTick \/ Reconfigure
       \/ Apply \/ Note \/ Sign \/ Restart \/ MutantStep

Spec == Init /\ [][Next]_vars

---------------------------------------------------------------------------
(* Properties. A behavior ends when the lock expires.                    *)

\* The lock lasts for its TTL from the sending of its last committed renewal.
NotEarly == IsExpired => now >= Deadline(LastSeq(Len(log)))

\* It does not expire if the next renewal reached the voter before that deadline.
NotCensored ==
    LET pending == {s \in LastSeq(Len(log))+1..Len(sent) : Script[s] = "renew"}
    IN  IsExpired /\ pending # {} => Min(pending) \notin timely

\* Store time never passes the fastest correct clock.
NotAhead == store.time <= now + Skew
=============================================================================
