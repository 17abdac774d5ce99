#!/bin/bash
# `sim shrink` from a failing seed, as fuzz prints it, to a scenario that replay
# finds to be met; and how it refuses.
set -euo pipefail
sim=$1
scenarios=$2
out=$(mktemp -d)
trap 'rm -rf "$out"' EXIT

echo "== a seed that fuzz found becomes a scenario, and the last line replays it"
line=$("$sim" fuzz --seeds=200 --mutant=not_fifo | grep -m1 '^FAIL') || true
flags=${line##*replay }
read -ra failing <<<"$flags"
last=$("$sim" shrink "${failing[@]}" --out="$out/found.textproto" 2>"$out/progress" |
  tail -1)
[[ $last == "property=Integrity events="*" decisive="*"replay: "*"replay $out/found.textproto" ]]
grep -q 'decisive events' "$out/progress"
grep -q '^name: "found"' "$out/found.textproto"
"$sim" replay "$out/found.textproto" | tail -1 |
  grep 'scenario=found .* result=violated:Integrity expected=met$'

echo "== a run with etcd clients becomes a scenario, too"
line=$("$sim" fuzz --seeds=200 --mode=raft --changes --etcd --mutant=service_fixed_timeout |
  grep -m1 '^FAIL') || true
read -ra with_etcd <<<"${line##*replay }"
"$sim" shrink "${with_etcd[@]}" --out="$out/etcd.textproto" >/dev/null 2>&1
"$sim" replay "$out/etcd.textproto" | grep -q 'expected=met$'

echo "== a liveness verdict says what each node waits for, and names no instance"
"$sim" replay "$scenarios/mutants/ordered_follows_nobody.textproto" >"$out/verdict"
grep -q '^    it waits for .*: it repeats .* to p' "$out/verdict"
if grep instance "$out/verdict"; then exit 1; fi

echo "== what is small already stays as it is"
before=$(grep -c '^action' "$out/found.textproto")
"$sim" shrink "$out/found.textproto" --out="$out/again.textproto" \
  >/dev/null 2>&1
[[ $(grep -c '^action' "$out/again.textproto") == "$before" ]]

echo "== on a terminal the scenario begins where the progress has gone"
if command -v script >/dev/null; then
  script -qc "'$sim' shrink '$out/found.textproto'" /dev/null >"$out/terminal"
  grep -qaF $'\e[K# Shrunk by' "$out/terminal"
fi

echo "== a file may be called what a scenario may not"
"$sim" shrink "$out/found.textproto" --out="$out/seed 8.1.textproto" \
  >/dev/null 2>&1
grep -q '^name: "seed_8_1"' "$out/seed 8.1.textproto"

echo "== the threshold n - 2f needs no mutant, and is to blame"
"$sim" shrink "$scenarios/agreement_n_minus_2f.textproto" \
  --out="$out/unsafe.textproto" >/dev/null 2>&1
grep -q '^quorum_policy: N_MINUS_2F' "$out/unsafe.textproto"
"$sim" replay "$out/unsafe.textproto" | grep -q 'expected=met$'

refuses() {
  local code=$1 words=$2 status=0
  shift 2
  "$sim" shrink "$@" >"$out/stdout" 2>"$out/stderr" || status=$?
  [[ $status == "$code" ]] || { echo "exit code $status: $*"; exit 1; }
  grep -q -- "$words" "$out/stderr" || { cat "$out/stderr"; exit 1; }
}
echo "== it refuses what there is nothing to shrink of"
refuses 1 'violates no property' --seed=1
refuses 2 'pass exactly one of --seed=N, a scenario file' --out=x
refuses 2 'no such file\|No such file' "$out/none.textproto"
refuses 2 'cannot be written' "${failing[@]}" --out="$out/no/x"
# Before it shrinks anything.
[[ $(wc -l <"$out/stderr") == 1 ]]
mkdir "$out/locked"
chmod a-w "$out/locked"
if [[ ! -w $out/locked ]]; then # root may write everywhere.
  refuses 2 'cannot be written' "${failing[@]}" --out="$out/locked/x"
  [[ $(wc -l <"$out/stderr") == 1 ]]
fi

echo "== what the disk has no room for is printed all the same"
if [[ -c /dev/full && -w /dev/full ]]; then
  refuses 2 'cannot be written' "$out/found.textproto" --out=/dev/full
  grep -q '^expect { violated: "Integrity" }' "$out/stdout"
  tail -1 "$out/stdout" | grep -q 'replay: .* --out=FILE.textproto && '
fi

echo "== what is written of an exploration has a name that can be read"
explore=(explore --symmetry --mutant=keyed_by_id --property=Agreement)
"$sim" "${explore[@]}" --out="$out/by id.textproto" >/dev/null 2>&1 || true
grep -q '^name: "by_id"' "$out/by id.textproto"

echo "== that nothing can be written of it is said before it begins"
"$sim" "${explore[@]}" --sync=later --out="$out/x" >/dev/null 2>"$out/stderr" || true
[[ $(head -n 1 "$out/stderr") == "sim explore: --out="*"will only be printed" ]]

echo "== other searches, too, say at once that their file has no folder"
status=0
"$sim" explore --nodes=7 --out="$out/no/x" 2>"$out/stderr" || status=$?
[[ $status == 2 && $(<"$out/stderr") == "sim explore: --out="*"cannot be written"* ]]
status=0
"$sim" mutants --shrink --out="$out/no" >"$out/stdout" 2>"$out/stderr" || status=$?
[[ $status == 2 && ! -s $out/stdout && $(<"$out/stderr") == *"the directory does not exist"* ]]
