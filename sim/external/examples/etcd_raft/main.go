// A key-value store on etcd's Raft library, as a node for `distdb-sim fuzz --exec`.
// Reads use ReadIndex. With the argument `send_early` it sends before its fsync, which is a bug.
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
)

type object = map[string]any

type operation struct {
	ID    uint64 `json:"id"`
	Type  string `json:"type"`
	Key   int    `json:"key,omitempty"`
	Value int    `json:"value,omitempty"`
	From  int    `json:"from,omitempty"`
	To    int    `json:"to,omitempty"`
}

type record struct {
	State   hardState `json:"state"`
	Entries []entry   `json:"entries,omitempty"`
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
}

func start(e event) *node {
	cryptorand.Reader = rand.New(rand.NewSource(int64(e.Random))) // The election timeouts.
	n := &node{id: e.Node + 1, storage: raft.NewMemoryStorage(), applied: 1,
		values: map[int]int{}, done: map[uint64]bool{}, reads: map[uint64]int{}}
	var voters []uint64
	for id := range e.Nodes {
		voters = append(voters, id+1)
	}
	n.storage.ApplySnapshot(convert[snapshot](object{
		"metadata": object{"index": 1, "term": 1, "conf_state": object{"voters": voters}}}))
	for _, r := range e.Disk {
		n.save(r)
	}
	n.raft, _ = raft.NewRawNode(&raft.Config{
		ID: n.id, ElectionTick: electionTicks, HeartbeatTick: 1, Storage: n.storage,
		MaxSizePerMsg: 1 << 10, MaxInflightMsgs: 8,
		PreVote: e.Seed&1 != 0, CheckQuorum: e.Seed&2 != 0,
		Logger: &raft.DefaultLogger{Logger: log.New(io.Discard, "", 0)}})
	return n
}

func (n *node) receive(from uint64, b body) {
	if b.Origin != 0 {
		from = b.Origin
	}
	var entries []object
	for _, e := range b.Log {
		entries = append(entries, object{"Term": e.Term, "Index": e.Index, "Data": []byte(e.Data)})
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
		b.Log = append(b.Log, logEntry{number(e.Term), number(e.Index), e.Data})
	}
	key := "send"
	if slices.Contains(os.Args, "send_early") {
		key = "send_early"
	}
	n.add(key, object{"to": number(m.To) - 1, "body": b})
}

func (n *node) call(op operation) {
	switch {
	case n.raft.BasicStatus().Lead == raft.None:
		n.add("reply", object{"id": op.ID, "error": "no leader"})
	case op.Type == "read":
		n.reads[op.ID] = op.Key
		n.raft.ReadIndex(encode(op.ID))
	default:
		n.raft.Propose(encode(op))
	}
}

func (n *node) apply(e entry) {
	n.applied = number(e.Index)
	var op operation
	isCall := json.Unmarshal(e.Data, &op) == nil
	n.add("decide", object{"slot": n.applied, "value": object{"term": number(e.Term), "call": op.ID}})
	if !isCall || n.done[op.ID] {
		return
	}
	n.done[op.ID] = true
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
			r := record{ready.HardState, ready.Entries}
			n.save(r)
			n.add("write", r)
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
