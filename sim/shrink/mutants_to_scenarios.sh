#!/bin/bash
# From `fuzz --mutant=NAME` to a scenario, by commands alone,
# for the planted bugs that are named, or for all:
#
#   ./bazelw run //sim/shrink:mutants_to_scenarios -- [--dir=DIR] [MUTANT…]
#
# writes testdata/scenarios/mutants/MUTANT.textproto, or into DIR.
# The run comes from a scenario that somebody wrote and that
# shows the bug, or else from a seed. What is there already is written anew. A row
# per bug goes to standard output, then how many events were left; exit code 1 if
# one was not found.
set -euo pipefail

# The seeds tried for each bug.
seeds_max=20000

# A row `mutant property` for each bug.
declared() {
  "$sim" mutants --seeds=1 |
    sed -n 's/^mutant=\([^ ]*\) property=\([^ ]*\) .*/\1 \2/p' || true
}

# Lines of what `shrink` needs, one for each of these seeds that breaks the
# property first of all, shortest runs first.
failures() {
  local mutant=$1 property=$2 first=$3 count=$4 flags events mode=()
  # Most runs that are drawn are of mode bracha.
  case $mutant in
  raft_* | etcd_* | guard_ignored | expires_by_own_clock | snapshot_forgets_expiry | \
    log_follows_one_clock | chunk_without_longer_keys | *_ends_expiry | \
    flush_leaves_expiries | float_without_carry | msetnx_sets_last)
    mode=(--mode=raft)
    ;;
  ordered_* | membership_believes_one_* | membership_places_*) mode=(--mode=ordered) ;;
  budget_*) mode=(--mode=ordered --patient) ;;
  flow_ignores_peers_disks) mode=(--mode=bracha --overload) ;;
  flow_*) mode=(--mode=raft --overload) ;;
  membership_*) mode=(--mode=raft) ;;
  service_cut_off_*) mode=(--mode=ordered --etcd) ;;
  service_*) mode=(--mode=raft --etcd) ;;
  esac
  "$sim" fuzz --first_seed="$first" --seeds="$count" --jobs=1 \
    --mutant="$mutant" "${mode[@]}" 2>/dev/null |
    sed -n "s/^FAIL seed=[0-9]* property=$property .* -- replay //p" |
    while read -r flags; do
      # The flags of a command that fuzz printed are words.
      # shellcheck disable=SC2086
      events=$("$sim" replay $flags | sed -n 's/.* events=\([0-9]*\) .*/\1/p') || true
      echo "$events $flags"
    done | sort -n | cut -d ' ' -f 2-
}

# From the first scenario of testdata in which the bug breaks the property; exit
# code 1 if there is none.
from_scenario() {
  local mutant=$1 property=$2 file last
  cd "${BUILD_WORKSPACE_DIRECTORY:-.}"
  for file in testdata/scenarios/*.textproto; do
    if [[ ! -e $file ]] || grep -q '^mutant:' "$file"; then continue; fi
    # (What breaks a property ends in exit code 1.)
    last=$("$sim" replay "$file" --mutant="$mutant" 2>/dev/null) || true
    [[ $last == *" result=violated:$property "* ]] || continue
    # Some break it by themselves.
    last=$("$sim" replay "$file" 2>/dev/null) || true
    [[ $last != *" result=violated:$property "* ]] || continue
    last=$("$sim" shrink "$file" --mutant="$mutant" \
      --out="$dir/$mutant.textproto" 2>/dev/null | tail -1)
    echo "mutant=$mutant ${last%% replay:*} unlike=0 $file"
    return
  done
  return 1
}

# Until a seed's run breaks the property also when it is written down.
one() {
  local mutant=$1 property=$2 first=1 count=25 flags last unlike=0
  while ((first < seeds_max)); do
    while read -r flags; do
      # shellcheck disable=SC2086
      if last=$("$sim" shrink $flags --out="$dir/$mutant.textproto" \
        2>/dev/null | tail -1) && [[ $last != *--tape=* ]]; then
        echo "mutant=$mutant ${last%% replay:*} unlike=$unlike ${flags%% *}"
        return
      fi
      rm -f "$dir/$mutant.tape"
      unlike=$((unlike + 1))
    done < <(failures "$mutant" "$property" "$first" "$count")
    first=$((first + count))
    count=$((count < 1000 ? count * 2 : count))
  done
  echo "mutant=$mutant property=$property: no seed below $first shows it" >&2
}

# Called again by itself below, for one bug.
if [[ ${1:-} == --one ]]; then
  sim=$2 dir=$3
  read -r mutant property <<<"$4"
  (from_scenario "$mutant" "$property") || one "$mutant" "$property"
  exit
fi

self=$(realpath -- "${BASH_SOURCE[0]}")
sim=$PWD/$1
shift
dir=${BUILD_WORKSPACE_DIRECTORY:-.}/testdata/scenarios/mutants
if [[ ${1:-} == --dir=* ]]; then
  dir=$(cd "${BUILD_WORKING_DIRECTORY:-.}" && realpath -- "${1#--dir=}")
  shift
fi
if [[ ! -d $dir ]]; then
  echo "mutants_to_scenarios: $dir: no such directory; create it first" >&2
  exit 2
fi

wanted=$(declared)
for name in "$@"; do
  if ! grep -q "^$name " <<<"$wanted"; then
    echo "mutants_to_scenarios: unknown mutant $name" >&2
    exit 2
  fi
done
if (($# > 0)); then
  wanted=$(for name in "$@"; do grep "^$name " <<<"$wanted"; done)
fi

rows=$(mktemp)
trap 'rm -f "$rows"' EXIT
xargs -d '\n' -P "$(nproc)" -I {} "$self" --one "$sim" "$dir" {} <<<"$wanted" |
  tee "$rows"
sed 's/.* decisive=\([0-9]*\) .*/\1/' "$rows" | sort -n |
  awk -v mutants="$(wc -l <<<"$wanted")" '{ left[NR - 1] = $1 }
    END { printf "mutants=%d shrunk=%d median=%d max=%d\n",
      mutants, NR, left[int(NR / 2)], left[NR - 1]; exit NR != mutants }'
