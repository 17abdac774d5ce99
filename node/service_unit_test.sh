#!/bin/bash
# systemd has nothing to say against the unit, and would say something.
set -euo pipefail
unit=$1

if ! command -v systemd-analyze >/dev/null; then
  echo "there is no systemd-analyze; install systemd"
  exit 1
fi

# What systemd says of the unit, edited by the given sed script. The program need
# not be installed where it is looked for.
verdict() {
  sed -e 's#/usr/local/bin/distdb#/bin/true#' -e "$1" "$unit" \
    >"$TEST_TMPDIR/distdb.service"
  systemd-analyze verify "$TEST_TMPDIR/distdb.service" 2>&1 || true
}

said=$(verdict '')
if [[ -n $said ]]; then
  echo "$said"
  exit 1
fi
[[ $(verdict 's/^Type=.*/Type=no_such_type/') == *no_such_type* ]]
[[ $(verdict 's/^WatchdogSec=/WatchdogSeconds=/') == *WatchdogSeconds* ]]
[[ $(verdict 's#^ExecStart=/bin/true#ExecStart=/no/such/program#') == *no/such* ]]

# A start may take long, and may have to be tried for long.
grep -qx 'TimeoutStartSec=infinity' "$unit"
grep -qx 'StartLimitIntervalSec=0' "$unit"

# What is root's alone in /etc/distdb is copied for the service's group, at a start as at a reload.
copying=$(sed -n "s/^Exec[A-Za-z]*=-+.bin.sh -c '\\(.*\\)'$/\\1/p" "$unit")
[[ $(wc -l <<<"$copying") == 2 && $(uniq <<<"$copying" | wc -l) == 1 ]]
root=$TEST_TMPDIR/root
mkdir -p "$root"/{etc,run,var/lib}/distdb
touch "$root/etc/distdb/own.pem"
echo secret >"$root/server.key"
chmod 600 "$root/etc/distdb/own.pem" "$root/server.key"
ln -s "$root/server.key" "$root/etc/distdb/"
command=$(head -n 1 <<<"$copying" |
  sed -e 's/\$\$/$/g' -e 's/%%/%/g' -e "s# /\([a-z]\)# $root/\1#g")
sh -c "$command"
[[ $(stat -c %a-%g "$root/run/distdb/own.pem") == 640-$(id -g) ]]
[[ $(stat -c %a-%F "$root/run/distdb/server.key") == "640-regular file" ]]

# A minimal Debian has what it runs: no /bin/kill, for instance, which is of procps.
others=$(sed -n 's/^Exec[A-Za-z]*=[-+]*\([^ ]*\).*/\1/p' "$unit" | sort -u |
  grep -vx -e /usr/local/bin/distdb -e /bin/sh -e /bin/rm -e /usr/bin/install) || true
[[ -z $others ]] || {
  echo "does every Debian have $others?"
  exit 1
}
