// distdb: the node and everything one does with it, as one program.

#include <cstdio>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "core/base/version.h"
#include "node/command/backup_command.h"
#include "node/command/client_commands.h"
#include "node/command/command_line.h"
#include "node/command/exit.h"
#include "node/command/found_command.h"
#include "node/command/grant_command.h"
#include "node/command/init_command.h"
#include "node/command/key_command.h"
#include "node/command/members_command.h"
#include "node/command/reload_command.h"
#include "node/command/restore_command.h"
#include "node/command/serve_command.h"
#include "node/command/status_command.h"
#include "node/command/undo_command.h"
#include "node/command/user_command.h"
#include "node/command/verify_command.h"
#include "node/demo/demo_command.h"
#include "node/status/status_fields.h"

namespace distdb {
namespace {

int PrintVersion(const std::vector<std::string>&) {
  std::printf("distdb %s\n", Release().c_str());
  return kExitDone;
}

// Those that set up or run nodes.
std::vector<Subcommand> NodeSubcommands() {
  return {
      {"demo",
       "",
       "Starts a local cluster with an interactive prompt.",
       {"nodes", "endpoints", "mode", "base_port", "value_max", "memory_max",
        "dir", "log", "insecure"},
       0,
       0,
       RunDemo,
       "distdb demo                 a prompt; type `help` for its commands\n"
       "  printf 'put name alice\\nkill 4\\nget name\\n' | distdb demo\n"
       "  distdb demo </dev/null      a scripted tour\n"
       "  distdb demo --dir=cluster   creates or restarts a cluster in that "
       "directory"},
      {"init",
       "",
       "Generates the configuration files and keys of a new cluster.",
       {"nodes",
        "hosts",
        "endpoints",
        "quota",
        "open_to_all",
        "client_tls",
        "mode",
        "base_port",
        "http_base_port",
        "value_max",
        "memory_max",
        "dir",
        "cert_file",
        "key_file",
        "trusted_ca_file",
        "allow_plain_http",
        "kubernetes",
        "namespace",
        "name",
        "image",
        "storage",
        "storage_class"},
       0,
       0,
       RunInit,
       "distdb init --nodes=4 --dir=/tmp/cluster\n"
       "  distdb init --hosts=10.0.0.1,10.0.0.2,10.0.0.3 --mode=raft "
       "--dir=cluster\n"
       "  distdb init --cert_file=server.crt --key_file=server.key "
       "--trusted_ca_file=ca.crt --dir=cluster\n"
       "  distdb init --kubernetes --namespace=db --dir=cluster",
       nullptr,
       {"key_file", "namespace", "name", "image", "storage", "storage_class"}},
      {"key",
       "FILE",
       "Prints the public key of a private key file; generates the file if "
       "missing.",
       {},
       1,
       1,
       RunKey,
       "distdb key /tmp/cluster/node-1/key.pem"},
      {"certificate",
       "CONFIG…",
       "Prints the TLS certificates that clients must trust, or renews the "
       "nodes' certificates.",
       {"renew", "new_ca"},
       1,
       64,
       RunCertificate,
       "distdb certificate cluster/node-*.textproto > cluster/ca.pem\n"
       "  distdb certificate --renew cluster/node-3.textproto     after a "
       "change of address",
       nullptr,
       {"renew", "new_ca"}},
      {"user", "NAME",
       "Generates a client user entry for a configuration file.", UserFlags(),
       1, 1, RunUser,
       "distdb user default >> node-1.textproto      clients need only the "
       "password\n"
       "  distdb user reports --rights=read --keys='sales:*'\n"
       "  distdb user reports --change=node-1.textproto     rotates the "
       "password",
       nullptr, UserFlags()},
      {"serve", "", "Runs one node until SIGTERM or Ctrl-C.", ServeFlags(), 0,
       0, RunServe,
       "distdb serve --dev          for development: etcd at 2379, Redis at "
       "6379\n"
       "  distdb serve --config=/tmp/cluster/node-1.textproto\n"
       "  distdb serve --config=… --discover=multicast    discovers its peers\n"
       "  distdb serve --config=… --join=10.0.0.1:7101    discovers them "
       "through this peer\n"
       "  distdb serve --config=… --request_timeout=250ms "
       "--peer_queue_max=64MiB\n"
       "  DISTDB_LOG=debug distdb serve --config=… --log_phases=echo,ready\n"
       "  kill PID                    completes in-flight requests, then "
       "exits\n"
       "  kill -USR1 PID              turns the debug log on; -USR2 turns it "
       "off\n"
       "  kill -HUP PID               reloads keys, users and certificates; "
       "keeps connections"},
      {"found",
       "",
       "Permits the empty voters of a new cluster to start. Run it once, "
       "unless `init` has created the cluster on this machine.",
       FoundFlags(),
       0,
       0,
       RunFound,
       "distdb found --dir=cluster\n"
       "  distdb found --addr=10.0.0.1:7001,10.0.0.2:7001,10.0.0.3:7001   all "
       "voters",
       nullptr,
       {"yes"}},
      {"check", "CONFIG",
       "Validates a node's configuration file, key, users and certificates.",
       CheckFlags(), 1, 1, RunCheck, "distdb check /etc/distdb/node.textproto"},
      {"reload",
       "PID",
       "Makes a node reload its keys, users and certificates. Exit code 1: the "
       "node rejected some of them and keeps the old ones, or another change "
       "needs a restart.",
       {},
       1,
       1,
       RunReload,
       "distdb reload $(pidof distdb)"},
  };
}

// Those that read or write keys.
std::vector<Subcommand> DataSubcommands() {
  return {
      {"put",
       "KEY [VALUE]",
       "Writes a key, and prints the write's token for get --at_least.",
       PutFlags(),
       1,
       2,
       RunPut,
       "distdb put name alice\n"
       "  distdb put session ab12 --expires_in=30m\n"
       "  distdb put logo < logo.png      any bytes, from a file or a pipe",
       nullptr,
       {"dir"}},
      {"get",
       "KEY",
       "Prints a key's value, or (nil) with exit code 1.",
       ReadFlags(),
       1,
       1,
       RunGet,
       "distdb get name --addr=127.0.0.1:7003 --at_least=1:5\n"
       "  distdb get logo > logo.png      binary is unchanged; text gets a "
       "final newline if it lacks one\n"
       "  distdb get name --raw           always the exact bytes",
       nullptr,
       {"dir"}},
      {"delete",
       "KEY",
       "Deletes a key, and prints the write's token.",
       ClientFlags(),
       1,
       1,
       RunDelete,
       "distdb delete name",
       nullptr,
       {"dir"}},
      {"list",
       "[PREFIX]",
       "Prints KEY<tab>VALUE for each key, in key order.",
       ListFlags(),
       0,
       1,
       RunList,
       "distdb list user/",
       nullptr,
       {"dir", "json"}},
      {"watch",
       "PREFIX",
       "Prints each key under the prefix that changes, with its latest value. "
       "Exit code 1: the watch has ended, and may have missed changes.",
       WatchFlags(),
       1,
       1,
       RunWatch,
       "distdb watch user/      prints put<tab>KEY<tab>VALUE or delete<tab>KEY",
       nullptr,
       {"dir"}},
      {"backup",
       "FILE",
       "Backs up a node's data to a new file, and verifies the file. Exit code "
       "1: the backup has failed, or may lack acknowledged writes.",
       BackupFlags(),
       1,
       1,
       RunBackup,
       "distdb backup /backups/monday --dir=cluster\n"
       "  distdb backup --format=etcd snapshot.db   an etcd snapshot\n"
       "  distdb backup - | gzip > monday.gz        to standard output\n"
       "  distdb backup saved --data_dir=/var/lib/distdb --stale   from a "
       "stopped node",
       nullptr,
       {"dir", "data_dir", "config", "skip_damaged", "stale"}},
      {"restore",
       "FILE",
       "Restores a backup or an etcd snapshot into a running cluster.",
       RestoreFlags(),
       0,
       1,
       RunRestore,
       "distdb restore /backups/monday --dir=new\n"
       "  distdb restore snapshot.db                 from `etcdctl snapshot "
       "save`\n"
       "  gunzip < monday.gz | distdb restore -\n"
       "  distdb restore /backups/monday --dry_run   only checks the file\n"
       "  distdb restore --abandon --dir=new         drops an unfinished "
       "restore",
       nullptr,
       {"dir", "allow_unauthenticated", "activate_users", "exceed_memory_max"}},
  };
}

// Those that administer a running cluster, and `version`.
std::vector<Subcommand> AdminSubcommands() {
  return {
      {"members",
       "[add | replace N | remove N | cancel]",
       "Lists or changes the cluster's members.",
       MembersFlags(),
       0,
       2,
       RunMembers,
       "distdb members\n"
       "  distdb members add --dir=cluster --host=10.0.0.5\n"
       "  distdb members replace 4 --dir=cluster      replaces a failed "
       "machine\n"
       "  distdb members remove 4 --dir=cluster\n"
       "  distdb members cancel --dir=cluster         after a killed command "
       "(bracha, broadcast)",
       nullptr,
       {"json"}},
      {"lead",
       "N",
       "Transfers leadership to node N (modes raft and ordered).",
       LeadFlags(),
       1,
       1,
       RunLead,
       "distdb lead 2 --dir=cluster",
       nullptr,
       {"yes"}},
      {"grant",
       "[NAME]",
       "Lists or changes grants: which nodes may read and write which keys "
       "(mode "
       "ordered).",
       GrantFlags(),
       0,
       1,
       RunGrant,
       "distdb grant --dir=cluster\n"
       "  distdb grant kube --nodes=5,6 --prefix= --dir=cluster\n"
       "  distdb grant jobs --nodes=7 --prefix=jobs: --quota=64MiB "
       "--dir=cluster\n"
       "  distdb grant jobs --remove --dir=cluster",
       nullptr,
       {"json"}},
      {"retention", "",
       "Shows or changes the retention limits of the MVCC history.",
       RetentionFlags(), 0, 0, RunRetention,
       "distdb retention --max_size=4GiB --max_age=2h --dir=cluster"},
      {"undo",
       "",
       "Shows or reverts the changes under a prefix since a revision.",
       UndoFlags(),
       0,
       0,
       RunUndo,
       "distdb undo --prefix=config/ --to_revision=1200         lists the "
       "changed keys\n"
       "  distdb undo --prefix=config/ --to_revision=1200 --yes   reverts "
       "them; exit code 1 if any is skipped",
       nullptr,
       {"prefix", "to_revision", "to_time", "from_revision", "assume_no_expiry",
        "yes"}},
      {"verify",
       "FILE",
       "Verifies a backup's signature, or a proof that a leader equivocated.",
       {"node", "signature", "dir", "earlier"},
       1,
       1,
       RunVerify,
       "distdb verify /backups/monday --node=5 --dir=cluster\n"
       "  distdb verify cluster/node-1/equivocation-of-2 --dir=cluster"},
      {"upgrade", "",
       "Switches to the latest log entry format; rollback is then impossible.",
       UpgradeFlags(), 0, 0, RunUpgrade, "distdb upgrade --dir=cluster"},
      {"nodes",
       "",
       "Prints each node's state, as seen by the queried node.",
       NodesFlags(),
       0,
       0,
       RunNodes,
       "distdb nodes --addr=127.0.0.1:7002",
       nullptr,
       {"dir", "json"}},
      {"status",
       "",
       "Prints health, remaining fault tolerance and counters; with --dir it "
       "asks all members. Exit code 1: "
       "writes cannot commit, or a fault was detected.",
       StatusFlags(),
       0,
       0,
       RunStatus,
       "distdb status --watch",
       ExplainStatus,
       {"dir"}},
      {"version",
       "",
       "Prints the program's name and version.",
       {},
       0,
       0,
       PrintVersion,
       "distdb --version            same as distdb version"},
  };
}

std::vector<Subcommand> Subcommands() {
  std::vector<Subcommand> all = NodeSubcommands();
  for (const Subcommand& each : DataSubcommands()) all.push_back(each);
  for (const Subcommand& each : AdminSubcommands()) all.push_back(each);
  return all;
}

int Main(int argc, char** argv) {
  const std::vector<Subcommand> subcommands = Subcommands();
  const std::vector<std::string> words(argv + 1, argv + argc);
  const absl::StatusOr<CommandLine> line = ParseCommandLine(words, subcommands);
  if (!line.ok()) return Fail(kExitBadUsage, line.status());
  if (line->subcommand != nullptr) {
    return line->subcommand->run(line->arguments);
  }
  const std::string text = line->help_about == nullptr
                               ? HelpText(subcommands)
                               : HelpText(*line->help_about);
  std::fputs(text.c_str(), stdout);
  return kExitDone;
}

}  // namespace
}  // namespace distdb

int main(int argc, char** argv) {
  distdb::OpenStandardStreams();
  return distdb::EndOutput(distdb::Main(argc, argv));
}
