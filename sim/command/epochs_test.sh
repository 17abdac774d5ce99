#!/bin/bash
# Membership changes in modes bracha and broadcast.
set -euo pipefail
sim=$1
out=$TEST_TMPDIR/out

for mode in bracha broadcast; do
  echo "== $mode"
  "$sim" fuzz --mode=$mode --changes --seeds=100 | tee "$out"
  grep -q '^not checked: .*TrueReplies' "$out"

  echo "== a seed replays, shows its directives, and says what it skips"
  "$sim" replay --mode=$mode --changes --nodes=2 --seed=1 --check --transcript >"$out"
  grep -q 'command [0-9]* signs DRAIN' "$out"
  grep -q '^not checked across epochs: .*TrueReplies' "$out"
done
