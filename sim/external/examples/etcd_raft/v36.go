//go:build !v37

package main

import pb "go.etcd.io/raft/v3/raftpb"

type (
	message    = pb.Message
	entry      = pb.Entry
	hardState  = pb.HardState
	snapshot   = pb.Snapshot
	confChange = pb.ConfChange
)

func number(field uint64) uint64 { return field }

func isChange(e entry) bool { return e.Type == pb.EntryConfChange }

func decodeChange(data []byte) (change confChange) {
	if err := change.Unmarshal(data); err != nil {
		panic(err)
	}
	return change
}
