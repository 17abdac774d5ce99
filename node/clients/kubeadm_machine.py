"""A control plane machine as real kubeadm sees it, in a temporary directory and without a kubelet.

kubeadm always runs with --rootfs, so it sees none of this machine's files. The configuration and
the commands under test are read from the manual.
"""

import json
import os
import re
import shlex
import subprocess
import textwrap
from pathlib import Path

from launcher import PATIENCE
from kubernetes_api import TOKEN, Api

NODE = 'machine'
KUBECONFIG = '--kubeconfig=/tester.conf'
ADDRESS_ANNOTATION = 'kubeadm.kubernetes.io/kube-apiserver.advertise-address.endpoint'
SYSTEM = '/api/v1/namespaces/kube-system'
STATIC_PODS = ('kube-apiserver', 'kube-controller-manager', 'kube-scheduler')


def run(*words: object, cwd: Path | None = None) -> str:
    done = subprocess.run(list(map(str, words)), capture_output=True, text=True, check=False,
                          timeout=PATIENCE, env={**os.environ, 'ETCDCTL_API': '3'}, cwd=cwd)
    if done.returncode != 0:
        raise AssertionError(f'{words[0]}: {done.stderr.strip()[-400:]}')
    return done.stdout


def code_block(page: str, text: str) -> str:
    """The only code block of a page in node/etcd that contains `text`."""
    blocks = re.split(r'(?m)^ *```.*\n', Path('node/etcd', page).read_text())[1::2]
    [block] = [each for each in blocks if text in each]
    return textwrap.dedent(block)


class KubeadmMachine:

    def __init__(self, programs: Path, root: Path) -> None:
        self.root = root
        self.pki = root / 'etc/kubernetes/pki'
        self.manifests = root / 'etc/kubernetes/manifests'
        # --rootfs is a chroot, which other users than root may do only in a user namespace.
        self.command = [*(['unshare', '--map-root-user'] if os.geteuid() else []),
                        str(programs.resolve() / 'kubeadm'), f'--rootfs={root}']
        (root / 'tmp').mkdir(parents=True)
        # With a version, kubeadm does not ask the internet for one.
        version = self.kubeadm('version', '-o', 'short').strip()
        (root / 'init.yaml').write_text(
            'apiVersion: kubeadm.k8s.io/v1beta4\nkind: InitConfiguration\n'
            f'nodeRegistration: {{name: {NODE}}}\n---\n'
            'apiVersion: kubeadm.k8s.io/v1beta4\nkind: ClusterConfiguration\n'
            f'kubernetesVersion: {version}\n')
        for phase in 'certs all', 'kubeconfig all', 'control-plane all':
            self.kubeadm('init', 'phase', *phase.split(), '--config=/init.yaml')

    def kubeadm(self, *words: str) -> str:
        return run(*self.command, *words)

    def shell(self, script: str, systemctl: list[str]) -> None:
        """Runs commands of the manual. `systemctl` runs in place of any call of that program."""
        run('bash', '-ec', f'kubeadm() {{ {shlex.join(self.command)} "$@"; }}\n'
            f'systemctl() {{ {shlex.join(systemctl)}; }}\n{script}', cwd=self.root)

    def register(self, api: Api) -> None:
        """Stores what `kubeadm init` and the kubelet would: the configuration, and mirror pods."""
        (self.root / 'tester.conf').write_text(json.dumps({
            'apiVersion': 'v1', 'kind': 'Config', 'current-context': 'all',
            'contexts': [{'name': 'all', 'context': {'cluster': 'all', 'user': 'all'}}],
            'clusters': [{'name': 'all', 'cluster': {'server': f'https://127.0.0.1:{api.port}',
                                                     'insecure-skip-tls-verify': True}}],
            'users': [{'name': 'all', 'user': {'token': TOKEN}}]}))
        for config in (self.root / 'etc/kubernetes').glob('*.conf'):
            config.write_text(re.sub('server: .*', f'server: https://127.0.0.1:{api.port}',
                                     config.read_text()))
        self.kubeadm('init', 'phase', 'upload-config', 'all', '--config=/init.yaml', KUBECONFIG)
        api('PATCH', f'/api/v1/nodes/{NODE}', {'metadata': {'annotations': {
            'kubeadm.alpha.kubernetes.io/cri-socket': 'unix:///none.sock'}}})
        [address] = re.findall(f'{ADDRESS_ANNOTATION}: (.*)',
                               (self.manifests / 'kube-apiserver.yaml').read_text())
        for name in STATIC_PODS:
            api('POST', f'{SYSTEM}/pods', {
                'apiVersion': 'v1', 'kind': 'Pod',
                'metadata': {
                    'name': f'{name}-{NODE}',
                    'labels': {'component': name, 'tier': 'control-plane'},
                    'annotations': {
                        'kubernetes.io/config.mirror': '1', 'kubernetes.io/config.hash': '1',
                        ADDRESS_ANNOTATION: address}},
                'spec': {'nodeName': NODE, 'containers': [{'name': name, 'image': name}]}})

    def declare_external_etcd(self, api: Api, address: str) -> None:
        """Edits the ClusterConfiguration as the manual says, with `address` for 127.0.0.1:2379."""
        def relocate(text: str) -> str:
            return text.replace('127.0.0.1:2379', address)

        path = f'{SYSTEM}/configmaps/kubeadm-config'
        edited, count = re.subn(r'(?m)^etcd:\n( .*\n)+',
                                relocate(code_block('KUBERNETES.md', 'external:')),
                                api('GET', path)['data']['ClusterConfiguration'])
        assert count == 1
        api('PATCH', path, {'data': {'ClusterConfiguration': edited}})
        manifest = self.manifests / 'kube-apiserver.yaml'
        manifest.write_text(relocate(manifest.read_text()))
