#!/bin/bash
# Mode ordered holds what it claims, whatever a seed draws: also where liars lead.
set -euo pipefail
sim=$1

for nodes in 1 2 4 5 7; do
  echo "== $nodes nodes"
  "$sim" fuzz --mode=ordered --nodes=$nodes --liars=f --seeds=300
done
echo "== two nodes do not give up and take that back in turn, for ever"
"$sim" replay --mode=ordered --seed=14016 | tail -1
echo "== a vote counts although its node cuts that log in the same step"
"$sim" replay --mode=ordered --seed=32175 | tail -1
echo "== who has lost the log with which its view began can still lead"
"$sim" replay --mode=ordered --seed=35535 | tail -1
echo "== clusters of any size"
"$sim" fuzz --mode=ordered --seeds=2500 --first_seed=1000
