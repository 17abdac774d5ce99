//go:build v37

package main

import (
	pb "go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"
)

// Version 3.7 passes these by pointer.
type (
	message    = *pb.Message
	entry      = *pb.Entry
	hardState  = *pb.HardState
	snapshot   = *pb.Snapshot
	confChange = *pb.ConfChange
)

func number(field *uint64) uint64 {
	if field == nil {
		return 0
	}
	return *field
}

func isChange(e entry) bool { return e.GetType() == pb.EntryConfChange }

func decodeChange(data []byte) confChange {
	change := &pb.ConfChange{}
	if err := proto.Unmarshal(data, change); err != nil {
		panic(err)
	}
	return change
}
