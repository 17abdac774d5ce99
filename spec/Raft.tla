-------------------------------- MODULE Raft --------------------------------
(*************************************************************************)
(* Mode raft: a leader puts all writes in one order, and what a majority *)
(* has on disk is committed (core/raft/engine.h).                        *)
(*                                                                       *)
(* There is no network. What is said to a candidate or a leader stands   *)
(* with it at once (`votes`, `match`, `heard`), and it acts on that in a *)
(* later step, or never. What a leader has said stands in `led`, and can *)
(* be received at any time by who has heard of no later term. So loss,   *)
(* delay, reordering and repetition are all here.                        *)
(*                                                                       *)
(* Nor is there time. Any node may seek election at any moment, and any  *)
(* leader may fall silent. PRE_VOTE, DENIED and DIFFERS are left out:    *)
(* they change when something is tried, and never what is allowed.       *)
(*                                                                       *)
(* A record is durable in a later step than the one that writes it, and  *)
(* a crash loses those that are not. What promises something waits for   *)
(* all earlier records.                                                  *)
(*                                                                       *)
(* A crash may also lose the disk. Then the node does not count until an *)
(* entry that lets it in is committed without it (raft/hard_state.h).    *)
(*                                                                       *)
(* Writes are numbered here as those of one origin that never restarts.  *)
(* RaftSessions has the others.                                          *)
(*                                                                       *)
(* The engine's names for these actions: Campaign (Stand), HandleVote    *)
(* (Vote), Lead (Win), HandleAppend (Take), HandleHeartbeat (Hear),      *)
(* MaybeCommit (Commit), HandlePersisted (Sync). Crash is also a start   *)
(* from the records.                                                     *)
(*                                                                       *)
(* Source: D. Ongaro, "Consensus: Bridging Theory and Practice", 2014,   *)
(* chapters 3 and 6.4.                                                   *)
(*************************************************************************)
EXTENDS Naturals, Sequences, FiniteSets, TLC

CONSTANTS
    Nodes,
    MaxTerm,      \* There are so many elections at most,
    MaxWrites,    \* so many writes in a log,
    MaxCrashes,   \* and so many crashes, all together.
    Later,        \* The records that are durable later than at once.
    VotesAtOnce,  \* Whether an election is one step.
    Reads,        \* Whether leaders are asked to read.
    LosesDisks,   \* Whether a crash loses the disk.
    Wrong,        \* The rule that is broken; see Rules.
    None

\* Each has a model that shows what it is good for.
Rules == {
    "none",
    "vote before it is durable",      \* VOTED waits for its BALLOT.
    "vote cleared",                   \* A vote stands as long as its term.
    "log not compared",               \* Who lacks something gets no vote.
    "match before it is durable",     \* APPENDED waits for its ENTRY,
    "written by index",               \* which is that entry, no earlier one.
    "lost disk votes",                \* Who has lost its disk is let in first.
    "match falls",                    \* An old answer takes back no newer one.
    "old terms counted",              \* A leader counts own entries alone.
    "cut without a conflict",         \* Only what differs is overwritten.
    "commit beyond verified",         \* What a leader has committed is so here
    "commit of another term",         \* as far as the log is known to be its.
    "write taken twice",              \* The log takes each seq once.
    "read before the own entry",      \* A new leader learns what is committed.
    "read by an earlier round",       \* Answers are to a round that began
    "read without a round"}           \* when the read was there.

ASSUME /\ Later \subseteq {"BALLOT", "ENTRY"}
       /\ VotesAtOnce \in BOOLEAN /\ Reads \in BOOLEAN
       /\ LosesDisks \in BOOLEAN
       /\ Wrong \in Rules

Terms == 1..MaxTerm
Majority == Cardinality(Nodes) \div 2 + 1

VARIABLES
    node,       \* node[p]: what is in memory; see Fresh.
    disk,       \* disk[p]: what a restart finds; see Blank.
    queue,      \* queue[p]: the records on their way to disk, in order.
    led,        \* led[t]: who has led in t, and what it has said; see NoLeader.
    committed,  \* What any node ever took for committed, and in which term.
    crashes     \* How many there were.

vars == <<node, disk, queue, led, committed, crashes>>

Fresh == [
    role     |-> "follower",
    counts   |-> TRUE,      \* It has not lost its disk, or was let in again.
    term     |-> 0,
    vote     |-> None,
    log      |-> <<>>,
    commit   |-> 0,
    verified |-> 0,         \* Up to here the log is as the leader's is.
    votes    |-> {},        \* As a candidate: who has voted for it.
    match    |-> [q \in Nodes |-> 0],  \* As a leader: who has how much on disk.
    read     |-> None,      \* As a leader: a read; see Read.
    heard    |-> {}]        \* Who has confirmed since then that it leads.

Blank == [term |-> 0, vote |-> None, log |-> <<>>]

NoLeader == [by |-> {}, log |-> <<>>, commit |-> 0]

Init ==
    /\ node = [p \in Nodes |-> Fresh]
    /\ disk = [p \in Nodes |-> Blank]
    /\ queue = [p \in Nodes |-> <<>>]
    /\ led = [t \in Terms |-> NoLeader]
    /\ committed = <<>>
    /\ crashes = 0

---------------------------------------------------------------------------
(* Logs. An entry has a term and the seq of a write, or 0: it is empty;  *)
(* or a node, which it lets in.                                          *)

Max(a, b) == IF a > b THEN a ELSE b
Min(a, b) == IF a < b THEN a ELSE b

TermAt(log, i) == IF i = 0 THEN 0 ELSE log[i].term
IsWrite(entry) == entry.seq \notin {0} \cup Nodes
NextSeq(log) == Len(SelectSeq(log, IsWrite)) + 1

\* Whether `log` lacks nothing that `other` has, as far as terms tell.
IsUpToDate(log, other) ==
    LET mine == TermAt(log, Len(log))
        its == TermAt(other, Len(other))
    IN  \/ mine > its
        \/ mine = its /\ Len(log) >= Len(other)
        \/ Wrong = "log not compared"

---------------------------------------------------------------------------
(* Records.                                                              *)

Ballot(s) == [kind |-> "BALLOT", term |-> s.term, vote |-> s.vote]

\* What stood from `index` on is void.
EntryAt(log, i) == [kind |-> "ENTRY", index |-> i, entry |-> log[i]]

Put(d, record) ==
    IF record.kind = "BALLOT"
    THEN [d EXCEPT !.term = record.term, !.vote = record.vote]
    ELSE [d EXCEPT !.log =
             Append(SubSeq(@, 1, record.index - 1), record.entry)]

RECURSIVE PutAll(_, _)
PutAll(d, records) ==
    IF records = <<>> THEN d ELSE PutAll(Put(d, Head(records)), Tail(records))

\* How much of the log of p is durable.
Durable(s, d, records) ==
    LET indices == {records[i].index :
                       i \in {j \in DOMAIN records : records[j].kind = "ENTRY"}}
    IN  IF Wrong = "written by index" THEN Min(Len(s.log), Len(d.log))
        ELSE IF indices = {} THEN Len(s.log)
        ELSE (CHOOSE i \in indices : \A j \in indices : i <= j) - 1

---------------------------------------------------------------------------
(* What nodes say as soon as they may. `n`, `d` and `q` are the values    *)
(* that node, disk and queue get.                                        *)

\* VOTED, when the ballot is durable.
Voters(c, n, d) ==
    {v \in {p \in Nodes : n[p].counts} :
        IF Wrong = "vote before it is durable"
        THEN n[v].term = n[c].term /\ n[v].vote = c
        ELSE d[v].term = n[c].term /\ d[v].vote = c}

\* APPENDED: what is durable, and as the leader has it.
Acknowledged(v, n, d, q) ==
    LET durable == Durable(n[v], d[v], q[v])
    IN  IF n[v].role = "leader" THEN durable
        ELSE IF Wrong = "match before it is durable" THEN n[v].verified
        ELSE Min(durable, n[v].verified)

InTermOf(l, n) == {v \in Nodes : n[v].counts /\ n[v].term = n[l].term}

Matches(l, n, d, q) ==
    [v \in Nodes |->
        IF v \notin InTermOf(l, n) THEN n[l].match[v]
        ELSE IF Wrong = "match falls" THEN Acknowledged(v, n, d, q)
        ELSE Max(n[l].match[v], Acknowledged(v, n, d, q))]

\* HEARD, which counts for a read that was there before.
Listeners(l, n) ==
    IF n[l].read = None /\ Wrong # "read by an earlier round" THEN {}
    ELSE n[l].heard \cup InTermOf(l, n)

Said(n, d, q) ==
    [p \in Nodes |->
        CASE n[p].role = "candidate" ->
                [n[p] EXCEPT !.votes = @ \cup Voters(p, n, d)]
          [] n[p].role = "leader" ->
                [n[p] EXCEPT !.match = Matches(p, n, d, q),
                             !.heard = Listeners(p, n)]
          [] OTHER -> n[p]]

Become(n, d, q) ==
    /\ node' = Said(n, d, q)
    /\ disk' = d
    /\ queue' = q

\* The node p gets the state s and writes records. One that is not durable
\* later is so at once, and all before it.
Write(p, s, records) ==
    LET all == queue[p] \o records
        done == CHOOSE i \in 0..Len(all) :
                    /\ i > 0 => all[i].kind \notin Later
                    /\ \A j \in i+1..Len(all) : all[j].kind \in Later
    IN  Become([node EXCEPT ![p] = s],
               [disk EXCEPT ![p] = PutAll(@, SubSeq(all, 1, done))],
               [queue EXCEPT ![p] = SubSeq(all, done + 1, Len(all))])

Sync(p) ==
    /\ queue[p] # <<>>
    /\ Become(node, [disk EXCEPT ![p] = Put(@, Head(queue[p]))],
              [queue EXCEPT ![p] = Tail(@)])
    /\ UNCHANGED <<led, committed, crashes>>

\* A crash, and a start from what is on disk. That also tells some of what was
\* committed; here a node has to hear it again.
Crash(p) ==
    /\ crashes < MaxCrashes
    /\ crashes' = crashes + 1
    /\ LET left == IF LosesDisks THEN Blank ELSE disk[p]
       IN  Become([node EXCEPT ![p] =
                      [Fresh EXCEPT !.term = left.term,
                                    !.vote = left.vote,
                                    !.log = left.log,
                                    !.counts = \/ ~LosesDisks
                                               \/ Wrong = "lost disk votes"]],
                  [disk EXCEPT ![p] = left], [queue EXCEPT ![p] = <<>>])
    /\ UNCHANGED <<led, committed>>

---------------------------------------------------------------------------
(* Elections.                                                            *)

Follower(s) ==
    [Fresh EXCEPT !.term = s.term, !.vote = s.vote, !.log = s.log,
                  !.commit = s.commit, !.verified = s.verified,
                  !.counts = s.counts]

\* A larger term. Nothing is known of the log of its leader but this: all that
\* is committed is in it.
InTerm(s, t) ==
    [Follower(s) EXCEPT !.term = t, !.vote = None, !.verified = s.commit]

\* An empty entry opens its term.
Leading(s) ==
    [s EXCEPT !.role = "leader", !.votes = {},
              !.log = Append(@, [term |-> s.term, seq |-> 0])]

Leads(s, p) ==
    led' = [led EXCEPT ![s.term] = [by |-> @.by \cup {p}, log |-> s.log,
                                    commit |-> s.commit]]

Stand(p) ==
    /\ ~VotesAtOnce
    /\ node[p].counts
    /\ node[p].term < MaxTerm
    /\ LET s == [InTerm(node[p], node[p].term + 1) EXCEPT
                    !.role = "candidate", !.vote = p]
       IN  Write(p, s, <<Ballot(s)>>)
    /\ UNCHANGED <<led, committed, crashes>>

\* VOTE waits for the ballot of the candidate. A vote for who stands no more
\* elects nobody, and is left out.
Vote(p, c) ==
    /\ node[c].role = "candidate"
    /\ queue[c] = <<>>
    /\ node[c].term >= node[p].term
    /\ node[p].counts
    /\ LET t == node[c].term
           s == IF t > node[p].term THEN InTerm(node[p], t) ELSE node[p]
           voted == [s EXCEPT !.vote = c]
       IN  /\ s.vote = None
           /\ IsUpToDate(node[c].log, s.log)
           /\ Write(p, voted, <<Ballot(voted)>>)
    /\ UNCHANGED <<led, committed, crashes>>

Win(p) ==
    /\ node[p].role = "candidate"
    /\ Cardinality(node[p].votes) >= Majority
    /\ LET s == Leading(node[p])
       IN  /\ Write(p, s, <<EntryAt(s.log, Len(s.log))>>)
           /\ Leads(s, p)
    /\ UNCHANGED <<committed, crashes>>

\* All of this in one step: `quorum` votes for p, and all its ballots are
\* durable.
Elect(p, quorum) ==
    /\ VotesAtOnce
    /\ p \in quorum
    /\ Cardinality(quorum) = Majority
    /\ \A v \in quorum : /\ node[v].counts
                         /\ node[v].term < MaxTerm
                         /\ IsUpToDate(node[p].log, node[v].log)
    /\ LET last == CHOOSE t \in 0..MaxTerm :
                       /\ \E v \in quorum : node[v].term = t
                       /\ \A v \in quorum : node[v].term <= t
           voted == [v \in quorum |->
                        [InTerm(node[v], last + 1) EXCEPT !.vote = p]]
           s == Leading(voted[p])
           isLater == "ENTRY" \in Later
           Saved(v) == [term |-> last + 1, vote |-> p,
                        log |-> IF v = p /\ ~isLater THEN s.log
                                                     ELSE node[v].log]
       IN  /\ Become([v \in Nodes |-> IF v = p THEN s
                                      ELSE IF v \in quorum THEN voted[v]
                                      ELSE node[v]],
                     [v \in Nodes |-> IF v \in quorum THEN Saved(v)
                                                      ELSE disk[v]],
                     [v \in Nodes |->
                         IF v = p /\ isLater THEN <<EntryAt(s.log, Len(s.log))>>
                         ELSE IF v \in quorum THEN <<>>
                         ELSE queue[v]])
           /\ Leads(s, p)
    /\ UNCHANGED <<committed, crashes>>

---------------------------------------------------------------------------
(* The leader.                                                           *)

Order(p) ==
    /\ node[p].role = "leader"
    /\ \E seq \in 1..MaxWrites :
        /\ \/ seq = NextSeq(node[p].log)
           \/ Wrong = "write taken twice" /\ seq < NextSeq(node[p].log)
        /\ LET s == [node[p] EXCEPT !.log =
                        Append(@, [term |-> node[p].term, seq |-> seq])]
           IN  /\ Write(p, s, <<EntryAt(s.log, Len(s.log))>>)
               /\ Leads(s, p)
    /\ UNCHANGED <<committed, crashes>>

\* A node that has lost its disk asks p to let it in. Once it has that entry, and
\* knows it to be committed, it takes part in the next term.
LetIn(p, q) ==
    /\ node[p].role = "leader"
    /\ ~node[q].counts
    /\ \A i \in DOMAIN node[p].log : node[p].log[i].seq # q
    /\ LET s == [node[p] EXCEPT !.log =
                    Append(@, [term |-> node[p].term, seq |-> q])]
       IN  /\ Write(p, s, <<EntryAt(s.log, Len(s.log))>>)
           /\ Leads(s, p)
    /\ UNCHANGED <<committed, crashes>>
Return(q) ==
    /\ ~node[q].counts
    /\ \E i \in 1..node[q].commit : node[q].log[i].seq = q
    /\ LET s == [node[q] EXCEPT !.counts = TRUE,
                                !.vote = IF @ = None THEN q ELSE @]
       IN  Write(q, s, <<Ballot(s)>>)
    /\ UNCHANGED <<led, committed, crashes>>

Commit(p) ==
    /\ node[p].role = "leader"
    /\ LET s == node[p]
           Have(i) == {q \in Nodes : s.match[q] >= i}
       IN  \E i \in s.commit+1..Len(s.log) :
            /\ Cardinality(Have(i)) >= Majority
            /\ i < Len(s.log) => Cardinality(Have(i + 1)) < Majority
            /\ s.log[i].term = s.term \/ Wrong = "old terms counted"
            /\ Write(p, [s EXCEPT !.commit = i], <<>>)
            /\ Leads([s EXCEPT !.commit = i], p)
            /\ committed' = committed \o
                   [j \in 1..Max(i, Len(committed)) - Len(committed) |->
                       [entry |-> s.log[Len(committed) + j], by |-> s.term]]
    /\ UNCHANGED crashes

\* A read comes to p, which notes what is committed and begins a round of
\* heartbeats. It may answer once a majority has.
Read(p) ==
    /\ Reads
    /\ node[p].role = "leader"
    /\ node[p].read = None
    /\ \/ TermAt(node[p].log, node[p].commit) = node[p].term
       \/ Wrong = "read before the own entry"
    /\ Write(p, [node[p] EXCEPT !.read = [index |-> node[p].commit,
                                          least |-> Len(committed)]], <<>>)
    /\ UNCHANGED <<led, committed, crashes>>

---------------------------------------------------------------------------
(* The others.                                                           *)

MayHear(p, t) ==
    /\ led[t].by \notin {{}, {p}}
    /\ t >= node[p].term

\* The node p after any message of the leader of t, and what it writes.
Hearing(p, t) ==
    IF t > node[p].term THEN InTerm(node[p], t)
    ELSE IF Wrong = "vote cleared" THEN [Follower(node[p]) EXCEPT !.vote = None]
    ELSE Follower(node[p])
Noted(p, t) ==
    IF t > node[p].term THEN <<Ballot(InTerm(node[p], t))>> ELSE <<>>

\* APPEND of the entry i, behind one of a certain term. With a commit index it
\* is this and then Hear.
Take(p, t, i) ==
    /\ MayHear(p, t)
    /\ i \in DOMAIN led[t].log
    /\ LET s == Hearing(p, t)
           its == led[t].log
           has == /\ i <= Len(s.log)
                  /\ s.log[i].term = its[i].term
                  /\ Wrong # "cut without a conflict"
           log == IF has THEN s.log ELSE Append(SubSeq(s.log, 1, i - 1), its[i])
       IN  /\ i > s.commit
           /\ i - 1 <= Len(s.log)
           /\ TermAt(s.log, i - 1) = TermAt(its, i - 1)
           /\ Write(p, [s EXCEPT !.log = log, !.verified = Max(@, i)],
                    Noted(p, t) \o (IF has THEN <<>>
                                         ELSE <<EntryAt(log, i)>>))
    /\ UNCHANGED <<led, committed, crashes>>

\* HEARTBEAT: it leads, and has committed all up to an entry of a certain term.
\* Who has that entry has all before it, too.
\*
\* A node that learns but the term votes for no earlier one any more, and that is
\* all. So this is left out unless a read waits for its answer.
Hear(p, t) ==
    /\ MayHear(p, t)
    /\ LET s == Hearing(p, t)
           i == led[t].commit
           has == /\ i <= Len(s.log)
                  /\ \/ TermAt(s.log, i) = TermAt(led[t].log, i)
                     \/ Wrong = "commit beyond verified"
           verified == IF has THEN Max(s.verified, i) ELSE s.verified
           commit == Max(s.commit, Min(i, verified))
       IN  /\ commit > s.commit \/ Reads \/ Wrong = "vote cleared"
           /\ Write(p, [s EXCEPT !.verified = verified, !.commit = commit],
                    Noted(p, t))
    /\ UNCHANGED <<led, committed, crashes>>

\* READ_AT, if nobody looked at its term.
HearOther(p, t) ==
    /\ Wrong = "commit of another term"
    /\ node[p].role = "follower"
    /\ Write(p, [node[p] EXCEPT !.commit =
                    Max(@, Min(led[t].commit, node[p].verified))], <<>>)
    /\ UNCHANGED <<led, committed, crashes>>

---------------------------------------------------------------------------
Next ==
    \E p \in Nodes :
        \/ Sync(p) \/ Crash(p)
        \/ Stand(p) \/ Win(p)
        \/ \E c \in Nodes : Vote(p, c)
        \/ \E quorum \in SUBSET Nodes : Elect(p, quorum)
        \/ Order(p) \/ Commit(p) \/ Read(p)
        \/ Return(p) \/ \E q \in Nodes : LetIn(p, q)
        \/ \E t \in Terms :
            \/ Hear(p, t) \/ HearOther(p, t)
            \/ \E i \in 1..MaxTerm+MaxWrites+MaxCrashes : Take(p, t, i)

Spec == Init /\ [][Next]_vars

---------------------------------------------------------------------------
(* Properties, named as the simulator's checkers are.                    *)

\* What is in memory is what the disk will have.
TypeOK ==
    \A p \in Nodes :
        /\ PutAll(disk[p], queue[p]) =
               [term |-> node[p].term, vote |-> node[p].vote,
                log |-> node[p].log]
        /\ node[p].commit <= Len(node[p].log)
        /\ node[p].verified <= Len(node[p].log)

\* In a term there is one leader at most, also one after the other.
ElectionSafety == \A t \in Terms : Cardinality(led[t].by) <= 1

\* Index and term name an entry and all before it.
LogMatching ==
    LET logs == {node[p].log : p \in Nodes} \cup {disk[p].log : p \in Nodes}
                    \cup {led[t].log : t \in Terms}
    IN  \A a, b \in logs : \A i \in DOMAIN a \cap DOMAIN b :
            a[i].term = b[i].term => SubSeq(a, 1, i) = SubSeq(b, 1, i)

Has(log, i) == i <= Len(log) /\ log[i] = committed[i].entry

CommittedIsDurable ==
    \A i \in DOMAIN committed :
        Cardinality({p \in Nodes : Has(disk[p].log, i)}) >= Majority

\* No two nodes ever take different entries for committed at one index.
StateMachineSafety ==
    \A p \in Nodes : \A i \in 1..node[p].commit :
        i \in DOMAIN committed /\ Has(node[p].log, i)

\* A leader has all that was committed in earlier terms. One that is elected
\* late may lack what was committed in later ones.
LeaderCompleteness ==
    \A p \in Nodes : \A i \in DOMAIN committed :
        node[p].role = "leader" /\ committed[i].by < node[p].term
            => Has(node[p].log, i)

\* The last entry that is committed at once is of the term in which it is.
CommitsOwnTermOnly ==
    \A i \in DOMAIN committed :
        \/ committed[i].entry.term = committed[i].by
        \/ i < Len(committed) /\ committed[i + 1].by = committed[i].by

\* A read sees all that anybody took for committed when it came.
ReadsAreFresh ==
    \A p \in Nodes :
        /\ node[p].read # None
        /\ \/ Cardinality(node[p].heard) >= Majority
           \/ Wrong = "read without a round"
        => node[p].read.index >= node[p].read.least

\* Each write is in the log once, in the order of their seqs.
AppliedOnce ==
    LET IsOfWrite(c) == IsWrite(c.entry)
        writes == SelectSeq(committed, IsOfWrite)
    IN  \A i \in DOMAIN writes : writes[i].entry.seq = i

(* Of steps. A crash takes back what was not durable.                    *)

CommittedOnlyGrows ==
    [][\A p \in Nodes :
        crashes' = crashes =>
            /\ node'[p].commit >= node[p].commit
            /\ SubSeq(node'[p].log, 1, node[p].commit)
                   = SubSeq(node[p].log, 1, node[p].commit)]_vars

TermsAscend ==
    [][\A p \in Nodes :
        /\ disk'[p].term >= disk[p].term
        /\ crashes' = crashes => node'[p].term >= node[p].term]_vars

MatchAscends ==
    [][\A p, q \in Nodes :
        /\ node[p].role = "leader" /\ node'[p].role = "leader"
        /\ node'[p].term = node[p].term
        => node'[p].match[q] >= node[p].match[q]]_vars

---------------------------------------------------------------------------
Symmetry == Permutations(Nodes)

\* What was said in a term that all have left, as their disks say, can be
\* received by nobody any more.
View ==
    LET IsOver(t) == \A p \in Nodes : disk[p].term > t
    IN  <<node, disk, queue, committed, crashes,
          [t \in Terms |-> IF IsOver(t) THEN NoLeader ELSE led[t]]>>
=============================================================================
