---------------------------- MODULE TraceOrdered ----------------------------
(*************************************************************************)
(* Is a recorded run of mode ordered a behavior of Ordered's FullSpec?   *)
(*                                                                       *)
(* The variables and the actions are those of Ordered. Each event of     *)
(* TRACES.md claims something about them (Holds). Until the claim is     *)
(* true, the node takes the action that leads there (Step): a vote for   *)
(* five entries is five steps, and a retransmission is none. If that     *)
(* action is not enabled, the event is refused, and checking goes on     *)
(* with the next run.                                                    *)
(*                                                                       *)
(* Under a Byzantine leader, Ordered adds every safe log to `began` at   *)
(* once. Here a log is added only when a correct node endorses it, which *)
(* allows less and needs no enumeration of logs.                         *)
(*************************************************************************)
EXTENDS Naturals, Sequences, FiniteSets, TLC

CONSTANTS None, Over, In

\* As in TraceBracha.
LineAfter(i) == CHOOSE next : TRUE
Refuse(i, before) == TRUE

VARIABLES
    at,     \* How many lines have been taken,
    steps,  \* and how many steps for the next one.
    run,    \* The `reset` event.
    logs,   \* logs[i]: log number i. Its last entry is i.
    view, accepted, locked, told, signed, line, began, decided, retracted,
    crashes, loss, liars

butBegan == <<view, accepted, locked, told, signed, line, decided, crashes,
              retracted, loss, liars>>
protocol == <<butBegan, began>>
vars == <<at, steps, run, logs, protocol>>

View == <<at, steps>>

Unbounded == 1000000000

\* The specification with the constants of run r.
O(r) == INSTANCE Ordered WITH
    N <- r.nodes, Liars <- r.faulty, LastView <- r.views,
    Losers <- {}, Turncoats <- {}, Writes <- Nat,
    MaxLength <- Unbounded, MaxCrashes <- Unbounded,
    Forgets <- TRUE, AllStates <- FALSE, Window <- 0, Wrong <- "none"

Init ==
    /\ at = 0 /\ steps = 0 /\ logs = <<>>
    /\ \E r \in {[nodes |-> 1, faulty |-> {}, views |-> 1]} :
           run = r /\ O(r)!Init

Reset(r) ==
    \E first \in {O(r)!Initial} :
        /\ run' = r /\ logs' = <<>>
        /\ view' = first.view /\ told' = first.told
        /\ accepted' = first.votes /\ locked' = first.votes
        /\ signed' = first.logs /\ began' = first.logs
        /\ line' = first.line /\ decided' = first.decided
        /\ retracted' = {} /\ crashes' = 0
        /\ loss' = "none" /\ liars' = r.faulty

Log(i) == IF i = 0 THEN <<>> ELSE logs[i]
Prefix(t, length) == IF length < Len(t) THEN SubSeq(t, 1, length) ELSE t
Longest(some) == CHOOSE t \in some : \A s \in some : Len(s) <= Len(t)
IsDecided(t) == t = <<>> \/ \E v \in DOMAIN decided : t \in decided[v]

\* The longest decided log.
Committed ==
    LET all == UNION {decided[v] : v \in DOMAIN decided} \cup {<<>>}
        length == Cardinality({Len(x) : x \in all}) - 1
    IN  CHOOSE x \in all : Len(x) = length

IsWellFormed(r, e) ==
    IF e.event = "entry" THEN e.log = Len(logs) + 1 /\ e.parent < e.log
    ELSE /\ e.node \in DOMAIN view
         /\ e.event # "restart" => e.view \in 1..r.views /\ e.log <= Len(logs)
         /\ e.event = "leave" =>
                /\ e.installed \in 1..e.view-1
                /\ {e.initial, e.base, e.accepted} \subseteq 0..Len(logs)

---------------------------------------------------------------------------
(* View changes.                                                         *)

\* By the view-change messages that correct nodes have sent so far, and the most
\* helpful ones that Byzantine nodes could add.
IsSafe(r, v, t) ==
    \E states \in O(r)!Best(v, told[v], began) :
        O(r)!SafeLogs({t}, states, {}, {}, began) = {t}

\* The STATE that Ordered prescribes for a `leave` event.
Expected(r, e) == O(r)!StateOf(e.node, e.installed, Log(e.initial), Log(e.base))

\* Whether the message is that STATE. If it names no entry, its signed head may be
\* an earlier vote or none: a restart loses a head that was compacted or truncated.
\* The head is then only evidence against the leader, which IsSafe does not need.
IsTruthful(r, e) ==
    LET state == Expected(r, e)
        names == O(r)!After(state.base, Log(e.accepted))
    IN  /\ state.view \in O(r)!LastViews(e.node, e.view)
        /\ state.begun \in began[state.view]
        /\ IsDecided(state.base)
        /\ names # {} => state.signed = Log(e.log)
        /\ state.names = names
        /\ state.locks = {x \in names : Len(x) <= e.locked}

\* The code skips views without a message; in Ordered a node enters each one.
Skip(r, p) ==
    LET w == CHOOSE w \in O(r)!LastViews(p, view[p] + 1) : TRUE
    IN  O(r)!Enter(p, O(r)!StateOf(p, w, Longest(began[w]), Committed))

---------------------------------------------------------------------------
(* Events. p is the node, v the view and t the log of event e.           *)

Holds(r, e, p, v, t) ==
    CASE e.event = "order" -> O(r)!Leader(v) = p /\ t \in signed[v]
      [] e.event = "accept" -> O(r)!Contains(accepted[p][v], t)
      [] e.event = "lock" ->
            e.locked <= Len(t) /\ O(r)!Contains(locked[p][v], Prefix(t, e.locked))
      [] e.event = "commit" -> IsDecided(t)
      [] e.event = "leave" -> view[p] >= v /\ IsTruthful(r, e)
      [] e.event = "propose" -> O(r)!Leader(v) = p /\ t \in began[v]
      [] e.event \in {"endorse", "install"} -> t \in began[v]

\* Protocol 2: all but the last `window` entries of a log are committed, and a
\* view-change message lists no more. These are invariants of OrderedWindow; its
\* guards need the durable commit indexes, which a trace lacks.
IsInWindow(r, e, t) ==
    LET window == IF "window" \in DOMAIN r THEN r.window ELSE 0
    IN  CASE window = 0 -> TRUE
          [] window > 0 /\ e.event = "leave" ->
                Cardinality(Expected(r, e).names) <= window
          [] OTHER -> Len(t) > window => IsDecided(Prefix(t, Len(t) - window))

\* A view's initial log is accepted as a whole, and then one entry at a time.
NextVote(r, p, v, t) ==
    LET initial == {b \in began[v] \ {<<>>} : O(r)!Contains(t, b)}
    IN  IF accepted[p][v] = <<>> /\ initial # {} THEN Longest(initial)
        ELSE Prefix(t, Len(accepted[p][v]) + 1)

Move(name, v, t) == [action |-> name, view |-> v, log |-> t]

\* The action that the event needs next.
NextMove(r, e, p, v, t) ==
    CASE e.event = "order" /\ view[p] = v /\ line[v] \notin {None, Over} ->
            IF Len(t) > Len(line[v])
            THEN Move("OrderEntry", v, Prefix(t, Len(line[v]) + 1))
            ELSE Move("none", v, t)
      [] e.event = "accept" ->
            IF view[p] < v THEN Move("Skip", v, t)
            ELSE IF O(r)!Contains(t, accepted[p][v])
            THEN Move("AcceptLog", v, NextVote(r, p, v, t))
            ELSE Move("Retract", v, Committed)
      [] e.event = "lock" -> Move("LockLog", v, Prefix(t, e.locked))
      [] e.event = "leave" ->
            \* This message may be the first to report a lock.
            IF /\ view[p] = e.installed
               /\ e.locked > Len(locked[p][e.installed])
               /\ O(r)!Contains(accepted[p][e.installed], Prefix(t, e.locked))
               /\ e.locked <= Len(t)
            THEN Move("LockLog", e.installed, Prefix(t, e.locked))
            ELSE IF ~IsTruthful(r, e) THEN Move("Retract", e.installed, Committed)
            ELSE Move(IF view[p] < v - 1 THEN "Skip" ELSE "Enter", v, t)
      [] e.event = "propose" /\ IsSafe(r, v, t) -> Move("Propose", v, t)
      [] e.event = "endorse" /\ O(r)!Leader(v) \in liars /\ IsSafe(r, v, t) ->
            Move("Endorse", v, t)
      [] OTHER -> Move("none", v, t)

Step(r, e, p, m) ==
    LET Begins == began' = [began EXCEPT ![m.view] = @ \cup {m.log}]
    IN  CASE m.action = "OrderEntry" -> O(r)!OrderEntry(p, m.log[Len(m.log)])
          [] m.action = "AcceptLog" -> O(r)!AcceptLog(p, m.view, m.log)
          [] m.action = "LockLog" -> O(r)!LockLog(p, m.view, m.log)
          [] m.action = "Retract" -> O(r)!Retract(p, m.view, m.log)
          [] m.action = "Skip" -> Skip(r, p) /\ UNCHANGED began
          [] m.action = "Enter" -> O(r)!Enter(p, Expected(r, e)) /\ UNCHANGED began
          [] m.action = "Propose" -> O(r)!Propose(p, m.view, {m.log}) /\ Begins
          [] m.action = "Endorse" -> Begins /\ UNCHANGED butBegan
          [] m.action = "none" -> FALSE

\* What a refusal shows. Logs have their numbers, as in the trace.
Before(p, v) ==
    LET Number(t) == IF t = <<>> THEN 0 ELSE t[Len(t)]
        Votes(by) == [u \in {u \in DOMAIN by : by[u] # <<>>} |-> Number(by[u])]
    IN  [view |-> view[p], accepted |-> Votes(accepted[p]),
         locked |-> Votes(locked[p]), began |-> {Number(t) : t \in began[v]},
         decided |-> [u \in {u \in DOMAIN decided : decided[u] # {}} |->
                         Number(Longest(decided[u]))]]

NextLine == at' = at + 1 /\ steps' = 0
Pass == NextLine /\ UNCHANGED <<run, logs, protocol>>

Follow(r, e, p, v, t) ==
    IF Holds(r, e, p, v, t)
    THEN IF IsInWindow(r, e, t) THEN Pass
         ELSE Refuse(at, "the log exceeds the window") /\ Pass
    ELSE \E m \in {NextMove(r, e, p, v, t)} :
        \* Enter has no guard.
        IF m.action \in {"Skip", "Enter"} \/ ENABLED Step(r, e, p, m)
        THEN Step(r, e, p, m) /\ steps' = steps + 1 /\ UNCHANGED <<at, run, logs>>
        ELSE Refuse(at, Before(p, v)) /\ Pass

Next ==
    \E e \in {LineAfter(at)}, r \in {run} :
        IF e.event = "end" THEN FALSE
        ELSE IF e.event = "reset" THEN Reset(e) /\ NextLine
        ELSE IF ~IsWellFormed(r, e)
        THEN Refuse(at, "no such node, view or log") /\ Pass
        ELSE IF e.event = "entry"
        THEN /\ logs' = Append(logs, Append(Log(e.parent), e.log))
             /\ NextLine /\ UNCHANGED <<run, protocol>>
        ELSE IF e.event = "restart"
        THEN \* Crash is enabled only where it changes something.
             IF ENABLED O(r)!Crash(e.node)
             THEN O(r)!Crash(e.node) /\ NextLine /\ UNCHANGED <<run, logs>>
             ELSE Pass
        ELSE \E t \in {Log(e.log)} : Follow(r, e, e.node, e.view, t)

Spec == Init /\ [][Next]_vars
=============================================================================
