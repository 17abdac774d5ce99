#!/bin/bash
# Mode ordered holds what it claims, whatever a seed draws: also where liars lead.
set -euo pipefail
sim=$1

for nodes in 1 2 4 5 7; do
  echo "== $nodes nodes"
  "$sim" fuzz --mode=ordered --nodes=$nodes --liars=f --seeds=300
done
echo "== no false alarm: a void vote stays void although its node holds that log again"
"$sim" replay --seed=68201765 --mode=ordered --etcd >/dev/null

echo "== no false alarm: a vote counts although its node cuts that log in the same step"
"$sim" replay --mode=ordered --seed=32175 --corners=false | tail -1
echo "== no false alarm: two faces that outbid each other's sessions do not use up the events"
"$sim" replay --mode=ordered --seed=83203 --corners=false | tail -1
echo "== no false alarm: a cluster that has grown needs more events"
"$sim" replay --mode=ordered --changes --seed=62944369 | tail -1
echo "== clusters of any size"
"$sim" fuzz --mode=ordered --seeds=2500 --first_seed=1000
echo "== no false alarm: the last digest of a checkpoint proves an equivocation"
"$sim" replay --mode=ordered --seed=3123 | tail -1
echo "== members that change"
"$sim" fuzz --mode=ordered --changes --seeds=100 --nodes=1
"$sim" fuzz --mode=ordered --changes --seeds=400 --first_seed=101
echo "== etcd clients, also while members change"
"$sim" fuzz --mode=ordered --etcd --seeds=100
"$sim" fuzz --mode=ordered --etcd --changes --seeds=50 --first_seed=1000

echo "== endpoints and grants"
"$sim" fuzz --mode=ordered --grants --seeds=300 --first_seed=700
"$sim" fuzz --mode=ordered --grants --etcd --seeds=30

echo "== no false alarm: an uncommitted window at rest"
"$sim" replay --mode=ordered --seed=939 | tail -1

echo "== no false alarm: a run ends during a slow checkpoint, and a sort waits for a slow reader"
"$sim" replay --mode=ordered --etcd --seed=60532157 | tail -1
"$sim" replay --mode=ordered --changes --etcd --seed=60536135 | tail -1

echo "== no false alarm: a barrier finds the empty key, and a hash reads a large revision"
"$sim" replay --mode=ordered --etcd --seed=62838100 | tail -1
"$sim" replay --mode=raft --etcd --seed=62834937 | tail -1

echo "== no false alarm: a node exits since no peer can send a value, and voters' clocks disagree"
"$sim" replay --mode=ordered --changes --etcd --seed=62970529 | tail -1
"$sim" replay --mode=ordered --changes --seed=62972953 | tail -1

echo "== no false alarm: a partition outlasts a node's wait for a damaged value"
"$sim" replay --mode=raft --etcd --seed=63010323 | tail -1

echo "== no false alarm: leases expire one by one for minutes after the last request"
"$sim" replay --mode=ordered --changes --etcd --seed=63012287 | tail -1

echo "== no false alarm: the voters change between a new node's draft and its addition"
"$sim" replay --mode=ordered --changes --etcd --seed=62997975 | tail -1

echo "== no false alarm: a leader orders a readmission again that it had ordered in a stale view"
"$sim" replay --mode=ordered --seed=63060987 | tail -1

echo "== no false alarm: the checkers know who owns a restored lease"
"$sim" replay --mode=ordered --changes --tamper --seed=24011054 | tail -1

echo "== tampering breaks nothing, unless a check inside a signed proof is missing"
"$sim" fuzz --mode=ordered --first_seed=1001 --seeds=50 | tail -n 1
"$sim" mutants --seeds=6000 --mutant=ordered_statement_unbound

echo "== a transcript shows what the adversary changed"
for seed in {1..50}; do
  told=$("$sim" replay --mode=ordered --nodes=4 --tamper --seed="$seed" --transcript)
  if grep -q ' (Byzantine) .*\[changed .* → ' <<<"$told"; then break; fi
  ((seed < 50))
done
