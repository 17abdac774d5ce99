#!/bin/bash
# Mode ordered holds what it claims, whatever a seed draws: also where liars lead.
set -euo pipefail
sim=$1

for nodes in 1 2 4 5 7; do
  echo "== $nodes nodes"
  "$sim" fuzz --mode=ordered --nodes=$nodes --liars=f --seeds=300
done
echo "== two nodes do not give up and take that back in turn, for ever"
"$sim" replay --mode=ordered --seed=14016 --corners=false | tail -1
echo "== a vote counts although its node cuts that log in the same step"
"$sim" replay --mode=ordered --seed=32175 --corners=false | tail -1
echo "== who has lost the log with which its view began can still lead"
"$sim" replay --mode=ordered --seed=35535 --corners=false | tail -1
echo "== two faces that outbid each other's sessions do not use up the events of a run"
"$sim" replay --mode=ordered --seed=83203 --corners=false | tail -1
echo "== clusters of any size"
"$sim" fuzz --mode=ordered --seeds=2500 --first_seed=1000
echo "== the last digest of a checkpoint proves an equivocation"
"$sim" replay --mode=ordered --seed=3123 | tail -1
echo "== a leader cannot take back the log with which it began"
"$sim" replay --mode=ordered --changes --seed=306862 --corners=false | tail -1
echo "== members that change"
"$sim" fuzz --mode=ordered --changes --seeds=100 --nodes=1
"$sim" fuzz --mode=ordered --changes --seeds=400 --first_seed=101
"$sim" replay --mode=ordered --changes --seed=1660 --corners=false | tail -1
echo "== a node that too few know, and too few take for new, is let in"
"$sim" replay --mode=ordered --changes --seed=5346 --corners=false | tail -1
echo "== a change does not go to and fro between a node and a leader that lies"
"$sim" replay --mode=ordered --changes --seed=179704 --corners=false | tail -1
echo "== a node takes the decided end of a list for what it has accepted, though it asked before"
"$sim" replay --mode=ordered --changes --seed=190736 --corners=false | tail -1
echo "== an observer that lacks what all have forgotten gets a new state"
"$sim" replay --mode=ordered --changes --seed=219826 --corners=false | tail -1
echo "== a log that a later view has decided convicts no earlier leader"
"$sim" replay --mode=ordered --changes --seed=2769 --corners=false | tail -1
echo "== etcd clients, also while members change and the entry format switches"
"$sim" fuzz --mode=ordered --etcd --seeds=100
"$sim" fuzz --mode=ordered --etcd --changes --seeds=50 --first_seed=1000
echo "== a leader whose first entry is old knows the time of the log before its next tick"
"$sim" replay --mode=ordered --etcd --seed=705 --corners=false | tail -1
echo "== a voter that waits for f + 1 equal checkpoints keeps its vote"
for seed in 1167 2113 3759; do
  "$sim" replay --mode=ordered --etcd --seed=$seed --corners=false | tail -1
done

echo "== endpoints and grants"
"$sim" fuzz --mode=ordered --grants --seeds=300 --first_seed=700
"$sim" fuzz --mode=ordered --grants --etcd --seeds=30

echo "== a reconfiguration neither overfills the window nor starves"
for seed in 9624 7377; do
  "$sim" replay --mode=ordered --changes --protocol=1 --seed=$seed | tail -1
done

echo "== no false alarm: an uncommitted window at rest, and a vote that a checkpoint has replaced"
"$sim" replay --mode=ordered --seed=939 | tail -1
"$sim" replay --mode=ordered --etcd --seed=22003335 | tail -1

echo "== a fetch that takes longer than a view completes"
"$sim" replay --mode=ordered --etcd --seed=24005647 | tail -1

echo "== the checkers know who owns a restored lease"
"$sim" replay --mode=ordered --changes --tamper --seed=24011054 | tail -1

echo "== tampering breaks nothing, unless a check inside a signed proof is missing"
tamper=(fuzz --mode=ordered --first_seed=1001 --seeds=50)
"$sim" "${tamper[@]}" | tail -n 1
found=$("$sim" "${tamper[@]}" --mutant=ordered_statement_unbound) || true
[[ $found == *property=NoFalseConviction* ]]

echo "== a known limit is counted apart, and --claim makes it a failure"
known=$("$sim" fuzz --mode=ordered --first_seed=60472696 --seeds=1)
[[ $known == *'known limit in 1: FetchBound in ordered'*'--claim=FetchBound'*' failed=0 '* ]]
claimed=$("$sim" replay --mode=ordered --seed=60472696 --claim=FetchBound) || true
[[ $claimed == *'result=violated:FetchBound' ]]

echo "== a transcript shows what the adversary changed"
told=$("$sim" replay --mode=ordered --nodes=4 --tamper --seed=2 --transcript)
[[ $told == *' (Byzantine) '*'[changed '*' → '* ]]
