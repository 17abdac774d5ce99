---------------------------- MODULE OrderedTimes ----------------------------
(*************************************************************************)
(* Mode ordered: what a leader that lies, or a false clock, can do to    *)
(* the time of the log, by which keys end (core/ordered/times.h,         *)
(* core/store/log_clock.h and clocks.h).                                 *)
(*                                                                       *)
(* One voter lies. It leads, writes any time, and tells each node any    *)
(* clock, or none. A correct leader writes one of these times, too.      *)
(* Ordered.tla shows that one log is decided, so an entry is decided     *)
(* here in one step. A node applies all that it lacks at once, or later. *)
(*                                                                       *)
(* Right clocks all show `now`. The thousandth by which a node's time    *)
(* follows the wall clocks is left out, and so is how a new log begins.  *)
(*                                                                       *)
(* The numbers are not to scale: each rule has a constant of its own.    *)
(*************************************************************************)
EXTENDS Integers, FiniteSets, TLC

CONSTANTS
    Nodes,        \* The correct voters.
    Observers,    \* So many false clocks of members without a vote count. The code counts none.
    Witnesses,    \* So many correct nodes must find an entry in time; see Order.
    Ahead,        \* Times::kAheadMax, five seconds.
    Drift,        \* What a steady time may gain in a unit of time, a hundredth.
    Pause,        \* From one jump of a steady time to the next, ten minutes.
    Overdue,      \* Times::kOverdueMax, ten seconds.
    Life,         \* A key is set once, to last so long. 0: none is.
    End,          \* So much time passes.
    MaxRestarts,
    Wrong,        \* The rule that is broken; see Rules.
    None

Rules == {
    "none",
    "bound by the own time",  \* That follows the log. The steady time is the bound,
    "jumps at any time",      \* and it takes over the other one only after a pause.
    "latest clock counts",    \* The f latest may be those of liars.
    "steps to one clock",     \* The own time steps to what a majority has reached.
    "time as written",        \* An earlier time in an entry moves nothing.
    "due by the log",         \* A key is due by the own time, which never stands,
    "any entry will do"}      \* and stays so until it has ended.

ASSUME Wrong \in Rules

f == 1
Max(a, b) == IF a > b THEN a ELSE b
Min(a, b) == IF a < b THEN a ELSE b

---------------------------------------------------------------------------
(* Clocks, by how far they are ahead of the right ones.                  *)

Far == 30

\* What a node makes of the clocks that it knows: some are behind, some are right, as its own is,
\* and some are ahead. It leaves out f of them.
Reading(behind, right, ahead) ==
    LET known == behind + right + ahead
        majority == (Cardinality(Nodes) + f + Observers) \div 2 + 1
        At(i) == IF i < behind THEN -Far ELSE IF i < behind + right THEN 0 ELSE Far
    IN  [latest  |-> At(IF Wrong = "latest clock counts" THEN known - 1
                        ELSE Max(known - 1 - f, 0)),
         reached |-> IF known < majority THEN -Far
                     ELSE At(IF Wrong = "steps to one clock" THEN known - 1
                             ELSE known - majority)]

Readings ==
    LET false == f + Observers
    IN  UNION {{Reading(behind, right, ahead) :
                   right \in 1..Cardinality(Nodes), ahead \in 0..false-behind} :
               behind \in 0..false}

OwnClock == Reading(0, 1, 0)

---------------------------------------------------------------------------
VARIABLES
    now,
    log,      \* The time of the log, as the store has it after the last decided entry.
    node,     \* node[p]: see Fresh.
    key,      \* None, or when it was set (`at`), and by which time of the log it `ends`.
    restarts

vars == <<now, log, node, key, restarts>>

Fresh == [
    time   |-> 0,     \* Its own idea of the log's time: LogClock.
    steady |-> 0,
    pause  |-> 0,     \* So long the steady time may not jump.
    due    |-> None]  \* Since when it knows that the key is over.

Init ==
    /\ now = 0
    /\ log = 0
    /\ node = [p \in Nodes |-> Fresh]
    /\ key = None
    /\ restarts = 0

\* LogClock::Tick and Times::Tick, at the moment `at`. The store of the node has the time `seen`.
Ticked(s, at, seen, clocks) ==
    LET passed == at - now
        time == Max(Max(s.time + passed, seen), at + clocks.reached)
        ran == Max(s.steady + passed * (1 + Drift), at + clocks.latest)
        pause == Max(s.pause - passed, 0)
    IN  IF time > ran + Ahead /\ (pause = 0 \/ Wrong = "jumps at any time")
        THEN [s EXCEPT !.time = time, !.steady = time, !.pause = Pause]
        ELSE [s EXCEPT !.time = time, !.steady = Min(Max(ran, time - Ahead), time),
                       !.pause = pause]

Bound(s, clocks) ==
    Max(IF Wrong = "bound by the own time" THEN s.time ELSE s.steady,
        now + clocks.latest) + Ahead

\* Times::NoteFirstExpiry, in the next state.
Noted(s) ==
    LET isDue == /\ key' # None
                 /\ log' < key'.ends
                 /\ key'.ends <= IF Wrong = "due by the log" THEN log' ELSE s.time
    IN  [s EXCEPT !.due = IF ~isDue THEN None ELSE IF @ = None THEN now' ELSE @]

Pass ==
    /\ now < End
    /\ now' = now + 1
    /\ UNCHANGED <<log, key, restarts>>
    /\ node' = [p \in Nodes |-> Noted(Ticked(node[p], now + 1, 0, OwnClock))]

\* It hears of clocks, and may have applied the log.
Tick(p) ==
    /\ UNCHANGED <<now, log, key, restarts>>
    /\ \E clocks \in Readings, seen \in {0, log} :
           node' = [node EXCEPT ![p] = Noted(Ticked(@, now, seen, clocks))]

\* The steady time is in no record.
Restart(p) ==
    /\ restarts < MaxRestarts
    /\ restarts' = restarts + 1
    /\ LET time == Max(log, now)
       IN  node' = [node EXCEPT ![p] = [Fresh EXCEPT !.time = time, !.steady = time]]
    /\ UNCHANGED <<now, log, key>>

\* An entry with the time t is decided. Within a view Q - f correct nodes have looked at t. Where a
\* view begins with the entry, only one has: f + 1 SAFEs convince the others. None of them has a
\* lower bound.
\*
\* The key lasts from the time of the log on. How late it ends is about nodes that keep up, so
\* where there is a key all apply each entry at once.
Order ==
    LET bounds == [p \in Nodes |-> {Bound(node[p], clocks) : clocks \in Readings}]
    IN  \E t \in log-1..log+Far :
        /\ Cardinality({p \in Nodes : \E b \in bounds[p] : t <= b}) >= Witnesses
        /\ log' = IF Wrong = "time as written" THEN t ELSE Max(log, t)
        /\ key' \in {key} \cup
               IF key = None /\ Life > 0 THEN {[at |-> now, ends |-> log' + Life]} ELSE {}
        /\ UNCHANGED <<now, restarts>>
        /\ node' = [p \in Nodes |->
               IF Life = 0 THEN node[p]
               ELSE LET s == Ticked(node[p], now, log', OwnClock)
                    IN  Noted(IF Wrong = "any entry will do" THEN [s EXCEPT !.due = None] ELSE s)]

Next == Pass \/ Order \/ \E p \in Nodes : Tick(p) \/ Restart(p)

Spec == Init /\ [][Next]_vars

---------------------------------------------------------------------------
(* Properties.                                                           *)

\* Each jump of each correct node may give the next one a reason to jump. A restart is a jump, and
\* allows another one.
Gain(jumps) == Drift * now + Ahead * (1 + jumps + 2 * restarts)
GainMax == Gain(Cardinality(Nodes) * (1 + now \div Pause))

NotFarAhead == log <= now + GainMax

NeverGoesBack == [][log' >= log]_vars

\* The log may stand for ever while nothing is due. But no leader stays that keeps a key too long.
GivesUp(p) == node[p].due # None /\ now >= node[p].due + Overdue

EndsOrIsGivenUp ==
    key # None /\ log < key.ends /\ now >= key.at + Life + Overdue => \A p \in Nodes : GivesUp(p)

(* The code does NOT have these two.                                     *)

\* After the first jumps the log gains one jump in a pause. With the drift that is less than 2%.
OneJumpInAPause == log <= now + Gain(Cardinality(Nodes) + now \div Pause)

\* A key ends early by no more than the log may gain.
KeyLasts == key # None /\ log >= key.ends => now + GainMax >= key.at + Life

Symmetry == Permutations(Nodes)
=============================================================================
