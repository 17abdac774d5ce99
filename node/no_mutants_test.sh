#!/bin/bash
# The node has none of the planted bugs of sim/mutants and none of the rare-event points of
# core/base/rare_event.h.
set -euo pipefail
distdb=$1
rare_events=$2

# Names of functions and of what stands in the tables of core are found where they are, or this test
# could not fail.
grep -q 'Instance.*HandleEcho' "$distdb"
grep -q 'conflicting READY' "$distdb"
rare=$(sed -n 's/^ *X(k[A-Za-z]*, "\([a-z_0-9]*\)".*/\1/p' "$rare_events")
[[ $(wc -w <<<"$rare") -ge 7 ]]

for name in planted_bug $rare; do
  if grep -q "$name" "$distdb"; then
    echo "the node contains $name"
    exit 1
  fi
done
