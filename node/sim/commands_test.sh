#!/bin/bash
# A run repeats in another process, from its seed and from its tape, and bad input gets a remedy.
set -uo pipefail
sim=$1
fail() { echo "FAILED: $*"; exit 1; }

elsewhere=$TEST_TMPDIR/a/deeper/directory
mkdir -p "$elsewhere" && cp "$sim" "$elsewhere/copy"

for mode in ordered raft; do
  first=$("$sim" replay --seed=3 --mode=$mode) || fail "$first"
  [[ $first == *'$ distdb init'*'leads in term'*result=held ]] || fail "the story lacks its parts"
  again=$(TMPDIR=$elsewhere "$elsewhere/copy" replay --seed=3 --mode=$mode)
  [[ $again == "$first" ]] || fail "$mode does not repeat in another directory"
done

# A replay that is cut short leaves no files.
TMPDIR=$elsewhere "$sim" replay --seed=3 | head -n 1 >/dev/null
while compgen -G "$elsewhere/distdb-sim-*" >/dev/null; do sleep 0.1; done

# No violation: 2,000 log segments; a write without a result; a key that expires during a restore.
# Also a power cut within a sector of a recording, and an `auth enable` that has not committed.
# And a member that is declared dead while the cluster is being founded.
for seed in 1002953 1003714 1003883 1011182 1011199 1024349 1038616 1046308; do
  told=$("$sim" replay --seed=$seed) || fail "$told"
done

# What a tape leaves out is a cluster without clients or faults.
echo 'cluster_client answer=5' >"$TEST_TMPDIR/tape"
told=$("$sim" replay --tape="$TEST_TMPDIR/tape" --check) || fail "$told"
[[ $told == *'faults and procedures: none'* ]] || fail "$told"

# These decisions add paused writes, bulk keys and an audit.
printf 'cluster_setting nth=%d answer=%d\n' 300 2 301 1 302 1 >"$TEST_TMPDIR/audit"
told=$("$sim" replay --tape="$TEST_TMPDIR/audit" --mode=raft --nodes=1 --check) || fail "$told"
[[ $told == *'writes pause'*'audits node 1'*'distdb undo --prefix=many/'* ]] || fail "$told"

refuses() { # TEXT ARGUMENTS...
  local told
  told=$("$sim" "${@:2}" 2>&1)
  [[ $? == 2 && $told == *"$1"* ]] || fail "${*:2}: $told"
}
refuses 'pass --seeds=N' fuzz
refuses 'no such flag' fuzz --seeds=1 --tamper
refuses 'use node/sim/mutants/build.py' fuzz --seeds=1 --mutant=ordered_relays
refuses 'no such command' hashes --seeds=1
refuses 'pass either --seed=N or --tape=FILE' replay
refuses 'pass either --seed=N or --tape=FILE' shrink --seed=1 --tape=x
"$sim" fuzz --seeds=1 --first_seed=3 --json="$TEST_TMPDIR/own.json" >/dev/null || fail "seed 3"
"$sim" merge "$TEST_TMPDIR/own.json" >/dev/null || fail "merge refuses this simulator's results"
sed 's|//node/sim|//sim|' "$TEST_TMPDIR/own.json" >"$TEST_TMPDIR/other.json"
refuses 'holds results of //sim' merge "$TEST_TMPDIR/other.json"
refuses 'violates nothing' shrink --tape="$TEST_TMPDIR/tape"
echo 'tampers answer=1' >"$TEST_TMPDIR/other.tape"
refuses 'decisions of //sim' replay --tape="$TEST_TMPDIR/other.tape"
