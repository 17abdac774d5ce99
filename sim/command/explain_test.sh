#!/bin/bash
# What `replay` says of a violation: which property, between which nodes, what
# they had seen, and which lie or fault it needs.
set -euo pipefail
sim=$1
scenarios=$2
out=$(mktemp -d)
trap 'rm -rf "$out"' EXIT

says() {
  grep -q -- "$1" "$out/text" || { cat "$out/text"; echo "missing: $1"; exit 1; }
}

echo "== the threshold n - 2f at n = 5"
"$sim" replay "$scenarios/agreement_n_minus_2f.textproto" >"$out/text"
says '^Agreement says that no two honest nodes deliver different values'
says '^In p0:1, instance 1 of origin p0:$'
says '^  p[1-4] delivered a at [0-9.]* ms, and had seen$'
says '^  p[1-4] delivered b at [0-9.]* ms, and had seen$'
says '^    SEND a from p0, .*READY a from p'
says '^p0 is Byzantine\.$'
says '^All properties hold with safe quorums\.$'
says '^The violation requires each of these:$'
says '^  .*p0 sends p[1-4] '
tail -1 "$out/text" | grep -q 'expected=met$'

echo "== totality: who delivered, and who did not"
"$sim" replay "$scenarios/totality_n_minus_2f.textproto" >"$out/text"
says '^  p1 delivered a at '
says ' never delivered it, and had seen$'

echo "== a restart does not change when and why a node delivered"
{
  cat "$scenarios/totality_n_minus_2f.textproto"
  echo 'action { when: "50ms" crash { node: "p1" } }'
  echo 'action { when: "60ms" restart { node: "p1" } }'
} >"$out/restart.textproto"
"$sim" replay "$out/restart.textproto" >"$out/text"
says '^  p1 delivered a at 13.300 ms, and had seen$'
says 'READY a from p0 p1 p2, READY b from p3'

echo "== what is wrong with a node all the time may be needed, too"
"$sim" replay "$scenarios/mutants/restart_forgets_clock.textproto" >"$out/text"
says '^  the clock offset of p1$'
"$sim" replay "$scenarios/mutants/scrub_believes_first.textproto" >"$out/text"
says '^  the bit flip in memory$'

echo "== liveness: of a read, too"
cat >"$out/refused.textproto" <<'EOF'
name: "refused" nodes: 3 mode: RAFT
limits { request_timeout: "100ms" }
action { when: "400ms" crash { node: "p0" } }
action { when: "400ms" crash { node: "p1" } }
action { when: "1001ms" get { node: "p2" key: "a" } }
expect { violated: "Liveness" }
EOF
"$sim" replay "$out/refused.textproto" >"$out/text"
says '^a read at p2 in the liveness phase never succeeded\.$'
says '^Liveness says that .*, and in the liveness phase every valid request .* succeeds\.$'

echo "== what holds needs no explanation"
"$sim" replay "$scenarios/good_case.textproto" >"$out/text"
if grep -q 'says that\|The violation \(requires\|depends\)' "$out/text"; then exit 1; fi

echo "== a seed has too many events for that, and says what to do"
failing=$("$sim" fuzz --seeds=200 --mutant=not_fifo |
  sed -n '/property=Integrity /{s/^FAIL seed=\([0-9]*\) .*/\1/p;q}') || true
"$sim" replay --seed="$failing" --mutant=not_fifo >"$out/text" || [[ $? == 1 ]]
says '^Integrity says that '
says '^To find the events that cause it:$'
says "^  ./bazelw run //sim -- shrink --seed=$failing --mutant=not_fifo$"
