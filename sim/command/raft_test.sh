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
echo "== a node without its disk finds the leader, though one that has gone tells an old list"
"$sim" replay --mode=raft --changes --seed=109255 --corners=false | tail -1
echo "== a leader goes on or hands over, though disks and links are slower than its time-out"
for seed in 1486 2246 6060; do
  "$sim" replay --mode=raft --changes --seed=$seed --corners=false | tail -1
done
echo "== etcd clients, also while members change and the entry format switches"
"$sim" fuzz --mode=raft --etcd --seeds=200
"$sim" fuzz --mode=raft --etcd --changes --seeds=100 --first_seed=1000
echo "== a keep-alive for an overdue lease does not flood the log"
"$sim" replay --mode=raft --etcd --seed=2330 --corners=false | tail -1
echo "== no false alarm: a read waits behind seconds of other events"
"$sim" replay --mode=raft --etcd --seed=24014484 | tail -1
echo "== a leader does not become a candidate without stepping down"
"$sim" replay --mode=raft --changes --seed=4363 | tail -1
