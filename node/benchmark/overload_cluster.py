"""Clusters with one node on each machine of a Network, whose links or CPUs can be limited."""

import contextlib
import os
import re
import sys
import urllib.request
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parents[1] / 'clients'))
from etcd_servers import Servers  # noqa: E402
from slow_network import CONTROL, PEERS, Network  # noqa: E402

# The voters and endpoints of each system. In `voters`, mode ordered runs without endpoints.
SYSTEMS = {'etcd': (3, 0), 'raft': (3, 0), 'ordered': (4, 2), 'voters': (4, 0), 'bracha': (4, 0)}
FOLLOWERS = ('down', 'drop_slices', 'false_slices')
LYING_NODE = 'node/testing/lying_node'
PERIOD_US = 20_000  # Of a CPU quota; far below all timeouts.


def cpu_controller() -> Path | None:
    """The cgroup below which this process can set CPU quotas."""
    root = Path('/sys/fs/cgroup')
    if os.access(root / 'cpu/cpu.cfs_quota_us', os.W_OK):
        return root / 'cpu'
    enabled = root / 'cgroup.subtree_control'
    return root if os.access(enabled, os.W_OK) and 'cpu' in enabled.read_text().split() else None


class LimitedCluster(Servers):
    """Clients reach the nodes by links without a limit."""

    def __init__(self, program: str, system: str, network: Network, memory_mib: int,
                 fsync_ms: int = 0, follower: str = '') -> None:
        """`follower`: what the last voter does wrong, as one of FOLLOWERS."""
        super().__init__(program, system, network.machines)
        self.network = network
        self.memory_mib = memory_mib
        # With -D the node itself remains the child process.
        self.slow_disk = ['strace', '-Dfqq', '--seccomp-bpf', '-o/dev/null',
                          '-etrace=fsync,fdatasync',
                          f'-einject=fsync,fdatasync:delay_enter={fsync_ms}ms'] if fsync_ms else []
        self.voters = SYSTEMS[system][0]
        self.follower = follower
        if follower not in ('', 'down'):
            self.programs[self.voters - 1] = LYING_NODE
        self.hosts = [f'{PEERS}{node + 1}' for node in range(network.machines)]
        self.cgroups: set[Path] = set()

    @property
    def urls(self) -> list[str]:
        return [f'http://{CONTROL}{node + 1}:7201' for node in range(len(self.hosts))]

    @property
    def client_urls(self) -> list[str]:
        return self.urls[self.voters:] or self.urls

    def prepare(self) -> None:
        if self.name == 'etcd':
            return
        endpoints = ','.join(self.hosts[self.voters:])
        self.operate('init', f'--mode={"ordered" if self.name == "voters" else self.name}',
                     f'--hosts={",".join(self.hosts[:self.voters])}', '--open_to_all',
                     f'--memory_max={self.memory_mib}MiB',
                     *([f'--endpoints={endpoints}'] if endpoints else []))
        for node, url in enumerate(self.urls):
            config = self.config(node)
            config.write_text(re.sub(r'(?m)^(http_address|allow_plain_http):.*', '',
                                     config.read_text()))
            self.configure(node, f'http_address: "{url.removeprefix("http://")}"\n'
                                 'allow_plain_http: true\n')

    def set_up(self) -> None:
        super().set_up()
        if self.follower == 'down':
            self.kill(self.voters - 1)
        elif self.follower:
            (self.data / 'trick').write_text(self.follower)

    def command(self, node: int) -> list[str]:
        if self.name != 'etcd':
            return [*self.network.on(node), *self.slow_disk, *super().command(node)]
        peers = [f'http://{host}:7101' for host in self.hosts]
        return [*self.network.on(node), *self.slow_disk, self.program, f'--name=e{node}',
                '--logger=zap', '--log-level=error', f'--data-dir={self.data}/{node}',
                f'--listen-client-urls={self.urls[node]}', f'--listen-peer-urls={peers[node]}',
                f'--advertise-client-urls={self.urls[node]}', f'--quota-backend-bytes={8 << 30}',
                f'--initial-advertise-peer-urls={peers[node]}',
                '--initial-cluster=' + ','.join(f'e{i}={url}' for i, url in enumerate(peers))]

    def close(self) -> None:
        super().close()
        for cgroup in self.cgroups:
            cgroup.rmdir()

    def limit_cpu(self, cores: float) -> None:
        """Gives each running node this quota. Without cgroups, they share one core instead."""
        parent = cpu_controller()
        for node in filter(self.is_up, self.processes):
            pid = self.processes[node].pid
            if not parent:
                for thread in os.listdir(f'/proc/{pid}/task'):
                    os.sched_setaffinity(int(thread), {max(os.sched_getaffinity(0))})
                continue
            cgroup = parent / f'{self.folder.name}-{node}'
            cgroup.mkdir(exist_ok=True)
            self.cgroups.add(cgroup)
            if (cgroup / 'cpu.max').exists():
                (cgroup / 'cpu.max').write_text(f'{cores * PERIOD_US:.0f} {PERIOD_US}')
            else:
                (cgroup / 'cpu.cfs_period_us').write_text(str(PERIOD_US))
                (cgroup / 'cpu.cfs_quota_us').write_text(f'{cores * PERIOD_US:.0f}')
            (cgroup / 'cgroup.procs').write_text(str(pid))

    def isolate(self) -> None:
        """Has the scheduler treat each node separately, so that other work delays it less."""
        if cpu_controller():
            self.limit_cpu(os.cpu_count() or 1)

    def metric(self, name: str) -> dict[int, float]:
        """By node, of the voters that answer and have it."""
        values = {}
        for node, url in enumerate(self.urls[:self.voters]):
            with (contextlib.suppress(OSError),
                  urllib.request.urlopen(url + '/metrics', timeout=5) as page):
                if found := re.search(rf'\n{name} (\S+)', page.read().decode()):
                    values[node] = float(found[1])
        return values

    def leader(self) -> int:
        """The first node, if none leads."""
        leads = self.metric('etcd_server_is_leader')
        return next((node for node in leads if leads[node]), 0)

    def sent(self) -> int:
        return sum(map(self.network.sent, range(len(self.hosts))))

    def peak_mib(self) -> float:
        """The highest resident memory of any running node since its start."""
        status = ''.join(Path(f'/proc/{self.processes[node].pid}/status').read_text()
                         for node in filter(self.is_up, self.processes))
        return max(map(int, re.findall(r'VmHWM:\s+(\d+)', status)), default=0) / 1024
