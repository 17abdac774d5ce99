#!/bin/bash
# Every planted bug is found within a stated number of seeds.
set -euo pipefail
sim=$1
seeds_max=6000

echo "== every mutant is found within $seeds_max seeds"
"$sim" mutants --seeds=$seeds_max 2>&1 | tee "$TEST_TMPDIR/found"

if grep 'is stale' "$TEST_TMPDIR/found"; then
  echo "WARNING: stale seeds slow this test down; run sim/mutants/renew_seeds.py"
fi

echo "== rare events change runs"
differ=$(diff <("$sim" hashes --seeds=200) <("$sim" hashes --seeds=200 --rare_events=false) |
  grep -c '^<') || true
[[ $differ -ge 20 ]]

echo "== a mutant changes a run, and --mutant says so in the replay line"
line=$("$sim" fuzz --seeds=200 --mutant=keyed_by_id | grep -m1 '^FAIL') || true
[[ $line == *--mutant=keyed_by_id* ]]

echo "== core has every guard that survivors.txt lists, and a disabled one is found"
line=$(grep -n 'if (!node_.members().IsMajority(votes_)) return false;' core/raft/election.cc)
guard=core/raft/election.cc:${line%%:*}:7
"$sim" mutants --guards --survivors=sim/mutants/survivors.txt --time=2s --mutant="$guard" |
  tee "$TEST_TMPDIR/guard"
grep -q 'found=1 survived=0$' "$TEST_TMPDIR/guard"
