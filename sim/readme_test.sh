#!/bin/bash
# What the simulator's pages say of runs is true: the sample, and that a mode
# does not keep what it does not claim.
set -euo pipefail
sim=$1
readme=$2

echo "== some seed breaks what a mode does not claim"
while read -ra flags; do
  property=${flags[-1]#--claim=}
  found=$("$sim" fuzz --seeds=2000 "${flags[@]}" | grep -m1 "^FAIL .* property=$property ") || true
  if [[ -z $found ]]; then
    echo "it does not break: fuzz ${flags[*]}"
    exit 1
  fi
done <<'EOF_FLAGS'
--mode=broadcast --liars=1 --claim=Agreement
--mode=broadcast --claim=Integrity
--mode=broadcast --claim=Validity
--mode=broadcast --claim=Totality
--mode=broadcast --claim=Convergence
--mode=broadcast --liars=1 --claim=LastWriteWins
--mode=bracha --claim=Linearizability
EOF_FLAGS

echo "== what the sample shows is what replay says"
read -ra flags < <(sed -n 's/^\$ .* -- replay //p' "$readme")
"$sim" replay "${flags[@]}" --transcript >"$TEST_TMPDIR/told" || (($? == 1))
sed -n '/^violated: /,/^seed=/p' "$TEST_TMPDIR/told" >"$TEST_TMPDIR/end"
[[ $(wc -l <"$TEST_TMPDIR/end") -ge 10 ]]
while IFS= read -r line; do
  if ! grep -qxF -- "$line" "$readme"; then
    echo "$readme: replay ${flags[*]} ends otherwise: $line"
    exit 1
  fi
done <"$TEST_TMPDIR/end"

echo "== and values have the names that they have in the transcript"
delivered=0
while read -r node _ value _; do
  delivered=$((delivered + 1))
  grep -q " $node delivers p2:1 = $value " "$TEST_TMPDIR/told"
done < <(grep '^  p[0-9] delivered ' "$TEST_TMPDIR/end")
[[ $delivered == 2 ]]
