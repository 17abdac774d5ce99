#!/bin/bash
# From `fuzz --mutant=NAME` to a scenario, by commands alone.
set -euo pipefail
script=$1
sim=$2
dir=$(mktemp -d)
trap 'rm -rf "$dir"' EXIT
unset BUILD_WORKING_DIRECTORY BUILD_WORKSPACE_DIRECTORY

"$script" "$sim" "--dir=$dir" not_fifo reply_too_early \
  >"$dir/table"
cat "$dir/table"
[[ $(grep -c '^mutant=[a-z_]* property=[A-Za-z]* events=[0-9]* decisive=' "$dir/table") == 2 ]]
tail -1 "$dir/table" | grep -q '^mutants=2 shrunk=2 median='
for name in not_fifo reply_too_early; do
  grep -q "^mutant: \"$name\"" "$dir/$name.textproto"
  "$sim" replay "$dir/$name.textproto" | tail -1 | grep -q 'expected=met$'
done

refuses() {
  local words=$1 status=0
  shift
  "$script" "$sim" "$@" 2>"$dir/stderr" || status=$?
  [[ $status == 2 ]]
  grep -q "$words" "$dir/stderr"
}
echo "== it says what is wrong with its arguments"
refuses 'no such directory; create it first' "--dir=$dir/none"
refuses 'unknown mutant not_fifi' "--dir=$dir" not_fifi
