---------------------------- MODULE OrderedDisks ----------------------------
(*************************************************************************)
(* Mode ordered, entry format 4: readmission as a compare-and-swap on    *)
(* the generation of a voter's disk (core/ordered/readmission.h).        *)
(*                                                                       *)
(* Ordered.tla shows that one log is committed, and what the readmitted  *)
(* voter may do. So the log is only the voter's session here. Byzantine  *)
(* nodes keep every request that the voter has ever signed, and may have *)
(* any of them committed at any time. The answers that the voter         *)
(* believes are true but may be stale, and each may raise either number. *)
(*                                                                       *)
(* The voter recognizes its own entry with certainty, as when it applies *)
(* it. In a checkpoint it goes by the session number, which it draws.    *)
(*************************************************************************)
EXTENDS Naturals

CONSTANTS
    Processes,  \* The voter starts at most this often.
    Sessions,   \* The highest session number.
    Wrong       \* The rule that is broken; see Rules.

Rules == {
    "none",
    "no compare",          \* A request must name the version in the log.
    "no first session",    \* A new disk's first session voids the requests before it.
    "believes any answer", \* That version comes from f + 1 voters, so it is committed.
    "takes back"}          \* A process that signs a new request gives up its earlier one.

ASSUME Wrong \in Rules

VARIABLES
    log,       \* The voter's session, its generation, whether a new disk has opened the
               \* first session, and the requests committed.
    requests,  \* All that the voter has signed.
    voter

vars == <<log, requests, voter>>

None == [process |-> 0, session |-> 0, replaces |-> 0]

\* DiskVersion.
Version ==
    2 * log.generation + (IF log.session > 0 \/ Wrong = "no first session" THEN 1 ELSE 0)

Init ==
    /\ log = [session |-> 0, generation |-> 1, opened |-> FALSE, committed |-> {}]
    /\ requests = {}
    /\ voter = [process |-> 1, admitted |-> TRUE, generation |-> 1, request |-> None]

\* It restarts with its disk, or without. A request is not durable.
Restart ==
    /\ voter.process < Processes
    /\ \E keeps \in BOOLEAN :
        voter' = [voter EXCEPT !.process = @ + 1, !.admitted = @ /\ keeps, !.request = None]
    /\ UNCHANGED <<log, requests>>

\* Votes are remembered in memory only. So until it has a session, it may be taken for new.
JoinAsNew ==
    /\ ~voter.admitted /\ voter.request = None /\ log.session = 0
    /\ voter' = [voter EXCEPT !.admitted = TRUE]
    /\ UNCHANGED <<log, requests>>

OpenFirstSession ==
    /\ voter.admitted /\ log.session = 0
    /\ log' = [log EXCEPT !.session = 1, !.opened = TRUE]
    /\ UNCHANGED <<requests, voter>>

\* Readmission::HandleKnown, and Tick if the next view does not come.
Request ==
    /\ ~voter.admitted
    /\ \E session \in {s \in 2..Sessions : s > voter.request.session},
          replaces \in {v \in 2..Version + (IF Wrong = "believes any answer" THEN 2 ELSE 0) :
                          v = 2 \/ v % 2 = 1} :
        LET request == [process |-> voter.process, session |-> session, replaces |-> replaces]
        IN  /\ replaces >= voter.request.replaces
            /\ voter' = [voter EXCEPT !.request = request]
            /\ requests' = requests \cup {request}
    /\ UNCHANGED log

\* EntryValidator::CanFollow.
Commit ==
    /\ \E request \in requests :
        /\ request.session > log.session
        /\ request.replaces = Version \/ Wrong = "no compare"
        /\ log' = [log EXCEPT !.session = request.session, !.generation = @ + 1,
                              !.committed = @ \cup {<<request, log.generation + 1>>}]
    /\ UNCHANGED <<requests, voter>>

\* Readmission::NoteApplied and Join. The log may have gone on since.
Join ==
    /\ ~voter.admitted
    /\ \E entry \in log.committed :
        /\ IF Wrong = "takes back" THEN entry[1].process = voter.process
           ELSE entry[1] = voter.request
        /\ voter' = [voter EXCEPT !.admitted = TRUE, !.generation = entry[2], !.request = None]
    /\ UNCHANGED <<log, requests>>

Next == Restart \/ JoinAsNew \/ OpenFirstSession \/ Request \/ Commit \/ Join

Spec == Init /\ [][Next]_vars

---------------------------------------------------------------------------
(* Properties.                                                           *)

\* No old request takes the vote from a disk that the log has admitted. One that
\* was taken for new must yield to a request that is committed before its session.
KeepsItsVote ==
    voter.admitted /\ (log.opened \/ voter.generation > 1) => voter.generation = log.generation

\* Each generation has one disk.
OneDiskPerGeneration ==
    \A a, b \in log.committed : a[2] = b[2] => a = b
=============================================================================
