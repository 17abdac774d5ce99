"""Checks that Kubernetes keeps its leader leases while another client overloads its store."""

import sys
import time
from pathlib import Path

from kubernetes_api import Api, ControlPlane, Json, until

sys.path.append(str(Path(__file__).resolve().parents[1] / 'benchmark'))
from overload_cluster import SYSTEMS, LimitedCluster  # noqa: E402
from overload_load import Load, build_generator  # noqa: E402
from slow_network import CONTROL, Line, Network, enter_own_network  # noqa: E402

LEASES = '/apis/coordination.k8s.io/v1/namespaces/kube-system/leases'
HOLDERS = {'controllers': 'kube-controller-manager', 'scheduler': 'kube-scheduler'}
LEASE_SECONDS = 15


class Overload:
    """Restarts this program in its own network, so create it before anything else."""

    # The API server finds no default route there.
    flags = [f'--advertise-address={CONTROL}100']

    def __init__(self, program: str, system: str, multiple: float, seconds: float) -> None:
        build_generator()
        enter_own_network()
        self.cluster = LimitedCluster(program, system, Network(sum(SYSTEMS[system])), 1024)
        self.multiple = multiple
        self.seconds = seconds

    def burst(self) -> None:
        self.cluster.network.slow(Line(25))
        self.cluster.isolate()
        with Load(self.cluster.client_urls, size=15_000, connections=12) as load:
            load.saturate()
            capacity = load.run(5)['ok']
            load.offer(self.multiple * capacity)
            rates = load.run(self.seconds)
        print(f'  puts per second: capacity {capacity:.0f}',
              *(f'{name} {rates[name]:.0f}' for name in ('offered', 'ok', 'refused', 'timeouts')),
              sep=', ', flush=True)
        if rates['offered'] <= 0.9 * self.multiple * capacity:
            raise AssertionError('the load was not offered; use an idle machine')

    def check(self, plane: ControlPlane, api: Api) -> None:
        def leases() -> list[Json]:
            return [api('GET', f'{LEASES}/{name}')['spec'] for name in HOLDERS.values()]

        before = leases()
        self.burst()
        time.sleep(LEASE_SECONDS)  # A holder that cannot renew its lease exits within this time.
        for name, program in HOLDERS.items():
            if plane.processes[name].poll() is not None:
                raise AssertionError(f'{program} exited:\n{plane.last_words(name)}')
        for old, new in zip(before, until(leases, 'the leases can be read'), strict=True):
            if old.pop('renewTime') == new.pop('renewTime') or old != new:
                raise AssertionError(f'a lease was not renewed by its holder: {old}, then {new}')
