#!/bin/bash
# A protocol with words of its own keeps what it claims; the same with a mistake does not, and its
# scenario shows that in a few events.
set -euo pipefail
sim=$1
mode=$2
out=$(mktemp -d)
trap 'rm -rf "$out"' EXIT

echo "== it keeps what its row claims"
"$sim" fuzz --mode="$mode" --seeds=500

echo "== the mistake is found, and shrunk to a scenario that can be read back"
seed=$("$sim" fuzz --mode="forgetful_$mode" --seeds=5000 |
  sed -n 's/^FAIL seed=\([0-9]*\) .*/\1/p' | head -n 1 || true)
"$sim" shrink --seed="$seed" --mode="forgetful_$mode" --out="$out/mistake.textproto" || (($? == 1))
"$sim" replay "$out/mistake.textproto" | tail -n 1 | grep -q 'expected=met$'

echo "== the generic adversary changes its fields by name, and so breaks a claim"
attack=(--mode="$mode" --nodes=3 --liars=1 --tamper)
"$sim" fuzz "${attack[@]}" --seeds=200 >"$out/found" || (($? == 1))
mapfile -t seeds < <(sed -En 's/^FAIL seed=([0-9]+) property=(Linearizability|OneOwner) .*/\1/p' \
  "$out/found")
((${#seeds[@]} >= 30))
for seed in "${seeds[@]}"; do
  "$sim" replay "${attack[@]}" --seed="$seed" --transcript || (($? == 1))
done >"$out/told"
grep -Eq '\(Byzantine\) (PROMISE|GRANT)\(.*\[changed (value|token): ' "$out/told"
if grep -E '\(Byzantine\) (SEND|ECHO|READY)' "$out/told"; then exit 1; fi
"$sim" shrink "${attack[@]}" --seed="${seeds[0]}" --out="$out/attack.textproto" || (($? == 1))
"$sim" replay "$out/attack.textproto" | tail -n 1 | grep -q 'expected=met$'

if [[ $mode == lock ]]; then
  echo "== a request goes that only makes the lost message the second one"
  sed 's/CLAIM"/& skip: 1 count: 1/
    s/^action { when: "10ms"\(.*\)/&\
action { when: "15ms" call { node: "p1" words: "release" } }\
action { when: "20ms"\1/' \
    sim/example/forgetful_lock.textproto >"$out/second.textproto"
  [[ $(grep -c '^action' "$out/second.textproto") == 5 ]]
  "$sim" shrink "$out/second.textproto" --out="$out/first.textproto" || (($? == 1))
  [[ $(grep -c '^action' "$out/first.textproto") == 3 ]]

  echo "== the mistake never shows in a mode that declares that its nodes do not restart"
  "$sim" fuzz --mode=in_memory_lock --seeds=1000
fi

echo "== and so does the one of README.md"
"$sim" replay "sim/example/forgetful_$mode.textproto" --lanes | tail -n 1 | grep -q 'expected=met$'

echo "== --exec would need the numbers of its messages, and says so"
"$sim" fuzz --exec=cat --seeds=1 2>"$out/refused" || (($? == 2))
grep -q 'use distdb-sim' "$out/refused"
