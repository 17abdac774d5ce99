//go:build !v37

package main

import pb "go.etcd.io/raft/v3/raftpb"

type (
	message   = pb.Message
	entry     = pb.Entry
	hardState = pb.HardState
	snapshot  = pb.Snapshot
)

func number(field uint64) uint64 { return field }
