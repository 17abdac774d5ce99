//go:build v37

package main

import pb "go.etcd.io/raft/v3/raftpb"

// Version 3.7 passes these by pointer.
type (
	message   = *pb.Message
	entry     = *pb.Entry
	hardState = *pb.HardState
	snapshot  = *pb.Snapshot
)

func number(field *uint64) uint64 {
	if field == nil {
		return 0
	}
	return *field
}
