// A key-value store on etcd's Raft library, as a node for `distdb-sim fuzz --exec`.
// Reads use ReadIndex. Each node reports the terms in which it has led, for Leaders.tla.
//
// Arguments:
//
//	members      clients also add and remove voters
//	send_early   a bug: it sends before its fsync
//	apply_early  a bug, with `members`: a node applies a change as soon as a client asks for it
package main

import (
	"bufio"
	cryptorand "crypto/rand"
	"encoding/json"
	"io"
	"log"
	"math/rand"
	"os"
	"slices"

	"go.etcd.io/raft/v3"
	pb "go.etcd.io/raft/v3/raftpb"
)

const (
	tickMicroseconds = 50_000
	electionTicks    = 3
	votersMin        = 2
)

type object = map[string]any

func hasArgument(word string) bool { return slices.Contains(os.Args[1:], word) }

type operation struct {
	ID    uint64  `json:"id"`
	Type  string  `json:"type"`
	Key   int     `json:"key,omitempty"`
	Value int     `json:"value,omitempty"`
	From  int     `json:"from,omitempty"`
	To    int     `json:"to,omitempty"`
	Node  *uint64 `json:"node,omitempty"` // Of `add` and `remove`.
}

// The change carries its operation, so that messages can show that instead.
func (op operation) change() confChange {
	kind := pb.ConfChangeAddNode
	if op.Type == "remove" {
		kind = pb.ConfChangeRemoveNode
	}
	return convert[confChange](object{"type": kind, "node_id": *op.Node + 1, "context": encode(op)})
}

// The JSON of the entry's operation. It is empty in a leader's first entry.
func operationOf(e entry) []byte {
	if !isChange(e) {
		return e.Data
	}
	return decodeChange(e.Data).Context
}

type record struct {
	State   hardState `json:"state"`
	Entries []entry   `json:"entries,omitempty"`
	Leads   uint64    `json:"leads,omitempty"` // The term, if the node has just won its election.
}

// The fields of a message that this cluster uses, in a form that reads well in a diagram.
type body struct {
	Type    string     `json:"type"`
	Term    uint64     `json:"term,omitempty"`
	LogTerm uint64     `json:"logTerm,omitempty"`
	Index   uint64     `json:"index,omitempty"`
	Commit  uint64     `json:"commit,omitempty"`
	Reject  bool       `json:"reject,omitempty"`
	Hint    uint64     `json:"rejectHint,omitempty"`
	Origin  uint64     `json:"origin,omitempty"` // Of a forwarded request.
	Context []byte     `json:"context,omitempty"`
	Log     []logEntry `json:"log,omitempty"`
}

type logEntry struct {
	Term  uint64          `json:"Term,omitempty"`
	Index uint64          `json:"Index,omitempty"`
	Data  json.RawMessage `json:"op,omitempty"`
}

type event struct {
	Event                                          string
	Step, Now, Node, Nodes, Seed, Random, ID, From uint64
	Disk                                           []record
	Body                                           body
	Op                                             operation
}

type node struct {
	id      uint64
	raft    *raft.RawNode
	storage *raft.MemoryStorage
	applied uint64
	voters  []uint64
	led     []uint64
	values  map[int]int
	done    map[uint64]bool // The network may duplicate a forwarded proposal.
	reads   map[uint64]int  // The key, by the id of the call.
	indexed []raft.ReadState
	out     object
}

func encode(value any) []byte {
	bytes, err := json.Marshal(value)
	if err != nil {
		panic(err)
	}
	return bytes
}

// The library's types differ between its versions, but their JSON does not.
func convert[T any](value any) (result T) {
	if err := json.Unmarshal(encode(value), &result); err != nil {
		panic(err)
	}
	return result
}

func (n *node) add(key string, item any) {
	list, _ := n.out[key].([]any)
	n.out[key] = append(list, item)
}

func (n *node) save(r record) {
	n.storage.Append(r.Entries)
	if !raft.IsEmptyHardState(r.State) {
		n.storage.SetHardState(r.State)
	}
	if r.Leads != 0 {
		n.led = append(n.led, r.Leads)
	}
}

func (n *node) report() {
	n.out["state"] = object{"led": object{"#set": n.led}}
}

func start(e event) *node {
	cryptorand.Reader = rand.New(rand.NewSource(int64(e.Random))) // The election timeouts.
	n := &node{id: e.Node + 1, storage: raft.NewMemoryStorage(), applied: 1, led: []uint64{},
		values: map[int]int{}, done: map[uint64]bool{}, reads: map[uint64]int{}}
	for id := range e.Nodes {
		n.voters = append(n.voters, id+1)
	}
	n.storage.ApplySnapshot(convert[snapshot](object{
		"metadata": object{"index": 1, "term": 1, "conf_state": object{"voters": n.voters}}}))
	for _, r := range e.Disk {
		n.save(r)
	}
	n.raft, _ = raft.NewRawNode(&raft.Config{
		ID: n.id, ElectionTick: electionTicks, HeartbeatTick: 1, Storage: n.storage,
		MaxSizePerMsg: 1 << 10, MaxInflightMsgs: 8,
		PreVote: e.Seed&1 != 0, CheckQuorum: e.Seed&2 != 0, StepDownOnRemoval: true,
		Logger: &raft.DefaultLogger{Logger: log.New(io.Discard, "", 0)}})
	return n
}

func (n *node) receive(from uint64, b body) {
	if b.Origin != 0 {
		from = b.Origin
	}
	var entries []object
	for _, e := range b.Log {
		kind, data := pb.EntryNormal, []byte(e.Data)
		if op := (operation{}); json.Unmarshal(data, &op) == nil && op.Node != nil {
			kind, data, _ = pb.MarshalConfChange(op.change())
		}
		entries = append(entries, object{"Term": e.Term, "Index": e.Index, "Type": kind, "Data": data})
	}
	n.raft.Step(convert[message](object{
		"type": pb.MessageType_value["Msg"+b.Type], "from": from, "to": n.id, "term": b.Term,
		"logTerm": b.LogTerm, "index": b.Index, "commit": b.Commit, "reject": b.Reject,
		"rejectHint": b.Hint, "context": b.Context, "entries": entries}))
}

func (n *node) send(m message) {
	if m.Type.String() == "MsgSnap" { // There is only the initial one, which every node has.
		n.raft.ReportSnapshot(number(m.To), raft.SnapshotFinish)
		return
	}
	b := body{Type: m.Type.String()[len("Msg"):], Term: number(m.Term), LogTerm: number(m.LogTerm),
		Index: number(m.Index), Commit: number(m.Commit), Hint: number(m.RejectHint),
		Reject: convert[struct{ Reject bool }](object{"reject": m.Reject}).Reject, Context: m.Context}
	if number(m.From) != n.id {
		b.Origin = number(m.From)
	}
	for _, e := range m.Entries {
		b.Log = append(b.Log, logEntry{number(e.Term), number(e.Index), operationOf(e)})
	}
	key := "send"
	if hasArgument("send_early") {
		key = "send_early"
	}
	n.add(key, object{"to": number(m.To) - 1, "body": b})
}

func (n *node) call(op operation) {
	if op.Node != nil && hasArgument("apply_early") && len(n.voters) > 1 {
		n.voters = n.raft.ApplyConfChange(op.change()).Voters
	}
	switch {
	case n.raft.BasicStatus().Lead == raft.None:
		n.add("reply", object{"id": op.ID, "error": "no leader"})
	case op.Type == "read":
		n.reads[op.ID] = op.Key
		n.raft.ReadIndex(encode(op.ID))
	case op.Node != nil:
		n.raft.ProposeConfChange(op.change())
	default:
		n.raft.Propose(encode(op))
	}
}

// Returns false if too few voters would remain.
func (n *node) changeMembers(op operation) bool {
	if op.Type == "remove" && len(n.voters) <= votersMin {
		return false
	}
	n.voters = n.raft.ApplyConfChange(op.change()).Voters
	return true
}

func (n *node) apply(e entry) {
	n.applied = number(e.Index)
	var op operation
	isCall := json.Unmarshal(operationOf(e), &op) == nil
	n.add("decide", object{"slot": n.applied, "value": object{"term": number(e.Term), "call": op.ID}})
	if !isCall || n.done[op.ID] {
		return
	}
	n.done[op.ID] = true
	if op.Node != nil {
		n.add("reply", object{"id": op.ID, "value": n.changeMembers(op)})
		return
	}
	current, exists := n.values[op.Key]
	writes := op.Type == "write" || (exists && current == op.From)
	if writes {
		n.values[op.Key] = op.Value + op.To
	}
	// The simulator ignores a reply to another node's call.
	n.add("reply", object{"id": op.ID, "value": writes})
}

func (n *node) answerReads() {
	for ; len(n.indexed) > 0 && n.indexed[0].Index <= n.applied; n.indexed = n.indexed[1:] {
		id := convert[uint64](json.RawMessage(n.indexed[0].RequestCtx))
		if key, isOwn := n.reads[id]; isOwn {
			reply := object{"id": id}
			if value, exists := n.values[key]; exists {
				reply["value"] = value
			}
			n.add("reply", reply)
		}
	}
}

func (n *node) handle(e event) {
	switch e.Event {
	case "init":
		n.report()
		n.out["wake"] = e.Now + tickMicroseconds
	case "timer":
		n.raft.Tick()
		n.out["wake"] = e.Now + tickMicroseconds
	case "message":
		n.receive(e.From+1, e.Body)
	case "call":
		e.Op.ID = e.ID
		n.call(e.Op)
	}
	for n.raft.HasReady() {
		ready := n.raft.Ready()
		if len(ready.Entries) > 0 || !raft.IsEmptyHardState(ready.HardState) {
			r := record{State: ready.HardState, Entries: ready.Entries}
			// A new leader always appends an entry.
			if ready.SoftState != nil && ready.RaftState == raft.StateLeader {
				r.Leads = number(n.raft.BasicStatus().Term)
			}
			n.save(r)
			n.add("write", r)
			if r.Leads != 0 {
				n.report()
			}
		}
		for _, m := range ready.Messages {
			n.send(m)
		}
		for _, committed := range ready.CommittedEntries {
			n.apply(committed)
		}
		n.indexed = append(n.indexed, ready.ReadStates...)
		n.answerReads()
		n.raft.Advance(ready)
	}
}

func main() {
	var n *node
	lines := bufio.NewScanner(os.Stdin)
	for lines.Buffer(nil, 1<<24); lines.Scan(); {
		var e event
		if err := json.Unmarshal(lines.Bytes(), &e); err != nil {
			panic(err)
		}
		out := object{"step": e.Step}
		if e.Event == "hello" {
			out["types"] = []string{"PreVote", "PreVoteResp", "Vote", "VoteResp", "Prop", "App",
				"AppResp", "Heartbeat", "HeartbeatResp", "ReadIndex", "ReadIndexResp"}
			out["workload"], out["timeout"] = "lin-kv", electionTicks*tickMicroseconds
			out["tolerates"] = []string{"loss", "duplication", "reordering", "restart"}
			out["background"] = []string{"Heartbeat", "HeartbeatResp"}
			if hasArgument("members") {
				out["operations"] = []object{
					{"type": "add", "node": "$node"}, {"type": "remove", "node": "$node"}}
				// A removed node neither learns decisions nor answers calls.
				out["claims"] = []string{"Linearizability", "Agreement"}
				out["permanent_failures"] = false
			}
		} else {
			if e.Event == "init" {
				n = start(e)
			}
			n.out = out
			n.handle(e)
		}
		os.Stdout.Write(append(encode(out), '\n'))
	}
}
