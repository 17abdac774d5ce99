#!/bin/bash
# Mode raft holds what it claims, whatever a seed draws.
set -euo pipefail
sim=$1

for nodes in 1 2 3 5; do
  echo "== $nodes nodes"
  "$sim" fuzz --mode=raft --nodes=$nodes --seeds=500
done
echo "== clusters of any size"
"$sim" fuzz --mode=raft --seeds=3000 --first_seed=1000
echo "== members that change"
"$sim" fuzz --mode=raft --changes --seeds=500 --first_seed=101
echo "== etcd clients, also while members change and the entry format switches"
"$sim" fuzz --mode=raft --etcd --seeds=200
"$sim" fuzz --mode=raft --etcd --changes --seeds=100 --first_seed=1000
echo "== no false alarm: a read waits behind seconds of other events"
"$sim" replay --mode=raft --etcd --seed=24014484 | tail -1
