module example/etcd_raft

go 1.27

require go.etcd.io/raft/v3 v3.6.0
