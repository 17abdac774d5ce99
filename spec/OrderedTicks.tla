---------------------------- MODULE OrderedTicks ----------------------------
(*************************************************************************)
(* Protocol 2 of mode ordered: a lease that is not renewed expires,      *)
(* although each tick waits at the barrier of OrderedExpiry.             *)
(*                                                                       *)
(* n = 4, and the lease is due at all three correct voters. The          *)
(* Byzantine voter never ticks. As an origin it sends any write to any   *)
(* of Targets: with gaps, forbidden, of a session that it never opens,   *)
(* or two under one sequence number. As leader it commits what it likes, *)
(* and stays until f + 1 correct voters suspect it.                      *)
(*                                                                       *)
(* Views may change at any time, for ever. Partial synchrony is the      *)
(* fairness: correct leaders eventually commit what is forwarded to them *)
(* again and again. Voters do not lag, so reads complete at once.        *)
(*************************************************************************)
EXTENDS Naturals, FiniteSets

CONSTANTS
    Targets,     \* A subset of Correct.
    MaxSession, MaxSeq,
    Window,      \* A voter holds this many sequence numbers of an origin.
    Ops,         \* Of "permitted", "forbidden", and "revoked": permitted only
                 \* before the reconfiguration.
    Events,      \* Of "restart" and "reconfiguration"; each happens at most once.
    Unspent,     \* The voters that have not yet granted this renewal its grace.
    Wrong

ASSUME Wrong \in {
    "none", "waits for a gap", "holds forbidden writes", "held not rechecked",
    "barrier survives reconfiguration", "noted writes not timed",
    "endless grace", "names a renewal once"}

f == 1
Correct == 1..3
Writes == [session : 1..MaxSession, seq : 1..MaxSeq, op : Ops]

VARIABLES
    applied,   \* The session and sequence number of the origin's last entry.
    votes,     \* The voters whose applied ticks name the lease.
    leader,    \* "correct" or "byzantine".
    past,      \* The Events that have happened.
    held,      \* held[p]: the origin's writes in p's memory.
    noted,     \* noted[p]: those of its barrier.
    phase,     \* phase[p]: of its tick; "idle", "barrier", "signed" or "applied".
    grace      \* grace[p]: "unspent", "running" or "spent".

vars == <<applied, votes, leader, past, held, noted, phase, grace>>

Each(value) == [p \in Correct |-> value]

Init ==
    /\ applied = [session |-> 1, seq |-> 0] /\ votes = {}
    /\ leader = "byzantine" /\ past = {}
    /\ held = Each({}) /\ noted = Each({}) /\ phase = Each("idle")
    /\ grace = [p \in Correct |-> IF p \in Unspent THEN "unspent" ELSE "spent"]

IsExpired == Cardinality(votes) > f

IsPermitted(w) ==
    w.op = "permitted" \/ (w.op = "revoked" /\ "reconfiguration" \notin past)
IsNext(w) == w.session = applied.session /\ w.seq = applied.seq + 1
IsAfter(w, x) == w.session > x.session \/ (w.session = x.session /\ w.seq > x.seq)

\* The writes that p forwards to the leader, and times. A later write may have
\* evicted a noted one from those held.
Timed(p) ==
    {w \in held[p] \cup (IF Wrong = "noted writes not timed" THEN {} ELSE noted[p]) :
        IsNext(w)}

\* If this lasts, p suspects the leader.
IsWaiting(p) == Timed(p) # {} \/ phase[p] = "signed"

---------------------------------------------------------------------------
(* Voters.                                                               *)

\* It keeps the highest-numbered window of the newest session.
Receive(p, w) ==
    LET all == held[p] \cup {w}
        Evicts(x, y) == IsAfter(x, [y EXCEPT !.seq = @ + Window - 1])
    IN  /\ IsAfter(w, applied)
        /\ IsPermitted(w) \/ Wrong = "holds forbidden writes"
        /\ \A x \in held[p] : IsAfter(w, x) \/ IsAfter(x, w)
        /\ held' = [held EXCEPT ![p] = {y \in all : \A x \in all : ~Evicts(x, y)}]
        /\ UNCHANGED <<applied, votes, leader, past, noted, phase, grace>>

Note(p) ==
    /\ phase[p] = "idle" /\ grace[p] # "running"
    /\ phase' = [phase EXCEPT ![p] = "barrier"]
    /\ noted' = [noted EXCEPT ![p] = held[p]]
    /\ UNCHANGED <<applied, votes, leader, past, held, grace>>

\* During a grace period the tick omits the lease.
Sign(p) ==
    /\ phase[p] = "barrier"
    /\ \A w \in noted[p] : ~IsNext(w) /\ Wrong # "waits for a gap"
    /\ phase' = [phase EXCEPT ![p] = IF grace[p] = "running" THEN "idle" ELSE "signed"]
    /\ noted' = [noted EXCEPT ![p] = {}]
    /\ UNCHANGED <<applied, votes, leader, past, held, grace>>

\* After a view change, a slow barrier or a slow tick: here, at any time.
BeginGrace(p) ==
    /\ grace[p] = "unspent" \/ Wrong = "endless grace"
    /\ grace' = [grace EXCEPT ![p] = "running"]
    /\ UNCHANGED <<applied, votes, leader, past, held, noted, phase>>

EndGrace(p) ==
    /\ grace[p] = "running" /\ grace' = [grace EXCEPT ![p] = "spent"]
    /\ UNCHANGED <<applied, votes, leader, past, held, noted, phase>>

Happens(event) == event \in Events \ past /\ past' = past \cup {event}

Restart(p) ==
    /\ Happens("restart")
    /\ held' = [held EXCEPT ![p] = {}] /\ noted' = [noted EXCEPT ![p] = {}]
    /\ phase' = [phase EXCEPT ![p] = IF p \in votes THEN "applied" ELSE "idle"]
    /\ grace' = [grace EXCEPT ![p] = "running"]
    /\ UNCHANGED <<applied, votes, leader>>

---------------------------------------------------------------------------
(* Leaders.                                                              *)

Advance(session, seq) ==
    LET Rest(writes) == [p \in Correct |-> {w \in writes[p] : IsAfter(w, applied')}]
    IN  /\ applied' = [session |-> session, seq |-> seq]
        /\ held' = Rest(held) /\ noted' = Rest(noted)
        /\ UNCHANGED <<votes, leader, past, phase, grace>>

CommitWrite(w) == IsNext(w) /\ IsPermitted(w) /\ Advance(w.session, w.seq)

OpenSession == applied.session < MaxSession /\ Advance(applied.session + 1, 0)

CommitTick(p) ==
    /\ phase[p] = "signed" /\ phase' = [phase EXCEPT ![p] = "applied"]
    /\ votes' = votes \cup {p}
    /\ UNCHANGED <<applied, leader, past, held, noted, grace>>

\* It drops the votes and aborts the barriers. Its grace period only delays Note.
Reconfigure ==
    LET survives == Wrong = "barrier survives reconfiguration"
        kept == {"signed"} \cup (IF survives THEN {"barrier"} ELSE {})
                    \cup (IF Wrong = "names a renewal once" THEN {"applied"} ELSE {})
    IN  /\ Happens("reconfiguration") /\ votes' = {}
        /\ held' = [p \in Correct |->
               {w \in held[p] : w.op # "revoked" \/ Wrong = "held not rechecked"}]
        /\ noted' = IF survives THEN noted ELSE Each({})
        /\ phase' = [p \in Correct |-> IF phase[p] \in kept THEN phase[p] ELSE "idle"]
        /\ UNCHANGED <<applied, leader, grace>>

ChangeView ==
    /\ leader' = IF leader = "correct" THEN "byzantine" ELSE "correct"
    /\ UNCHANGED <<applied, votes, past, held, noted, phase, grace>>

Depose ==
    /\ leader = "byzantine" /\ Cardinality({p \in Correct : IsWaiting(p)}) > f
    /\ ChangeView

Serve ==
    /\ leader = "correct"
    /\ \E p \in Correct : CommitTick(p) \/ \E w \in Timed(p) : CommitWrite(w)

VoterStep(p) == Note(p) \/ Sign(p) \/ EndGrace(p)

Next ==
    /\ ~IsExpired
    /\ \/ \E p \in Correct : VoterStep(p) \/ BeginGrace(p) \/ Restart(p) \/ CommitTick(p)
       \/ \E w \in Writes : CommitWrite(w) \/ \E p \in Targets : Receive(p, w)
       \/ OpenSession \/ Reconfigure \/ ChangeView

Spec ==
    /\ Init /\ [][Next]_vars
    /\ \A p \in Correct : WF_vars(~IsExpired /\ VoterStep(p))
    /\ WF_vars(~IsExpired /\ Depose) /\ SF_vars(~IsExpired /\ Serve)

---------------------------------------------------------------------------
(* Properties.                                                           *)

Expires == <>IsExpired

\* A Byzantine origin cannot make voters suspect a correct leader.
TimedIsValid == \A p \in Correct : \A w \in Timed(p) : IsPermitted(w)
=============================================================================
