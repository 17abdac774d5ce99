#!/bin/bash
# What the package holds, and that its parts work. (The programs here are those of other tests.)
#   deb_test BUILD_DEB DISTDB SIM SERVICE SPEC_CHECKER ITS_LICENSES FILE…
set -euo pipefail
build=$1
shift
cd "$TEST_TMPDIR"
runfiles=("${@/#/$OLDPWD/}")
"$OLDPWD/$build" distdb.deb "${runfiles[@]}"
dpkg-deb --extract distdb.deb root
dpkg-deb --control distdb.deb control
export PATH=$PWD/root/usr/bin:$PATH

echo "== what it depends on, and its version"
version=$(sed -n 's/^Version: //p' control/control)
# Earlier packages were numbered by the time of their build.
dpkg --compare-versions "$version" gt 0.20991231.235959
grep -E '^Depends: .*libc6.*libssl' control/control

echo "== the programs, and their manual pages"
[[ $(distdb --version) == "distdb $version" ]]
[[ $(distdb version) == "$(distdb --version)" ]]
[[ $(distdb-sim --version) == "distdb-sim $version" ]]
[[ $("$OLDPWD/$1" --version) == "distdb $version" ]]
distdb-sim fuzz --seeds=3 | grep 'failed=0'
distdb-sim fuzz --seeds=2 --exec='python3 root/usr/share/doc/distdb/examples/bracha.py' |
  grep 'failed=0'
zcat root/usr/share/man/man1/distdb.1.gz | grep -F 'distdb serve [\-\-flag'
zcat root/usr/share/man/man1/distdb.1.gz | grep -F 'peer_turned_away'
zcat root/usr/share/man/man1/distdb-sim.1.gz | grep -F 'distdb\-sim fuzz'

echo "== the examples meet their specifications, and their bugs do not"
grep -E '^Suggests: .*java25-runtime-headless' control/control
grep -q 'MIT License' root/usr/share/doc/distdb/spec_checker.licenses
[[ -z $(find root -type l) ]]
fuzz() { # EXIT_CODE SEEDS MODULE PROGRAM
  local code=0
  (cd root/usr/share/doc/distdb/examples &&
    distdb-sim fuzz --jobs=1 --seeds="$2" --spec="$3" --exec="python3 $4") >told || code=$?
  ((code == $1)) || { cat told && false; }
}
fuzz 0 20 Commit.tla commit.py
fuzz 1 20 Commit.tla 'commit.py presume_yes'
grep 'property=Spec.Next' told
fuzz 0 3 BrachaMapping.tla bracha.py
fuzz 1 5 BrachaMapping.tla 'bracha.py small_quorum'
grep 'property=Spec.Next' told

echo "== the service runs the program where the package has it"
unit=root/usr/lib/systemd/system/distdb.service
[[ $(head -n 1 $unit) == '[Unit]' ]]
program=$(sed -n 's/^ExecStart=\([^ ]*\).*/\1/p' $unit)
[[ -x root$program ]]

echo "== an upgrade ends, and tells of a node that has not started again, or does not by itself"
mkdir fake
cat >fake/systemctl <<'FAKE'
#!/bin/sh
[ "$1" = daemon-reload ]
FAKE
printf '#!/bin/sh\necho "$*" >>asked\nexit 1\n' >fake/deb-systemd-invoke
chmod 755 fake/*
distdb init --nodes=1 --dir=cluster
sed -e 's#/run/systemd/system#/#' -e "s#/etc/distdb/node#$PWD/cluster/node-1#" \
  control/postinst >upgrade
PATH=$PWD/fake:$PATH sh upgrade configure 0.1 2>told
grep -F 'journalctl -u distdb' told
grep -F 'systemctl enable --now distdb' told
grep -x 'try-restart distdb.service' asked

echo "== a node whose configuration this release refuses is left running, and that is told"
rm asked
echo nonsense >>cluster/node-1.textproto
PATH=$PWD/fake:$PATH sh upgrade configure 0.1 2>told
grep -F 'this release refuses' told
[[ ! -e asked ]]

echo "== a purge leaves nothing, not even of a service that was masked"
mkdir -p purged/{etc/distdb,run/distdb,run/systemd/system,var/lib/private/distdb}
ln -s private/distdb purged/var/lib/distdb
install -D -t purged/etc/systemd/system/multi-user.target.wants $unit
sed 's# /# purged/#g' control/postrm >purge
PATH=$PWD/fake:$PATH sh purge purge
[[ -z $(find purged -name 'distdb*') ]]

echo "== a purge ends where a folder cannot be removed, as one that is a disk of its own"
printf '#!/bin/sh\nexit 1\n' >fake/rm
chmod 755 fake/rm
PATH=$PWD/fake:$PATH sh purge purge

echo "== words are completed"
complete() { :; }
compopt() { :; }
# shellcheck disable=SC1091
source root/usr/share/bash-completion/completions/distdb
completed() { # WORD…
  COMP_WORDS=("$@") COMP_CWORD=$(($# - 1))
  _distdb
  echo "${COMPREPLY[*]}"
}
[[ $(completed distdb res) == restore ]]
[[ $(completed distdb serve --conf) == --config= ]]

echo "== the sample is a configuration, and what explains it is there"
examples=root/usr/share/doc/distdb/examples
grep -qx 'mode: RAFT' $examples/node.textproto
grep -q 'config.proto explains' $examples/node.textproto
grep -q 'client_certificate_file = ' $examples/config.proto

echo "== the page on --exec links only to files that are installed"
grep -q 'sim/REFERENCE.md. in the source' $examples/exec.md
grep -ohP '\]\(\K(?!https?:)[^)#]+' $examples/*.md | (cd $examples && xargs ls)

echo "== Prometheus and Grafana can load what is for them"
grep -q 'alert: ' $examples/alerts.yml
grep -q '"panels"' $examples/dashboard.json
