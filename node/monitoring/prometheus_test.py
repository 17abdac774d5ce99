#!/usr/bin/env python3.15
"""What Prometheus reads, judged by its own promtool (Debian's package prometheus).

Where there is none it says so and passes.
"""

import json
import os
import re
import shutil
import subprocess
import sys
import tempfile
import unittest
import urllib.request
from pathlib import Path

sys.path.insert(0, os.path.abspath('node/monitoring'))
from watched_cluster import Cluster  # pylint: disable=wrong-import-position

HERE = Path('node/monitoring').absolute()


def expressions() -> list[str]:
    """All that the dashboard asks Prometheus, with what Grafana puts in."""
    dashboard = json.loads((HERE / 'dashboard.json').read_text('utf-8'))
    return [str(target['expr']).replace('$__rate_interval', '1m').replace('$job', 'distdb')
            for panel in dashboard['panels'] for target in panel['targets']]


def metrics_of(cluster: Cluster, node: int) -> str:
    """Its answer, after a write."""
    cluster.put(node, 'key', 'value')
    opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
    with opener.open(cluster.url(node) + '/metrics', timeout=60) as answer:
        return str(answer.read(), 'utf-8')


class PrometheusTest(unittest.TestCase):
    """The files and answers that a monitoring system is given."""

    def promtool(self, *arguments: str, given: str = '') -> None:
        run = subprocess.run(['promtool', *arguments], input=given, text=True, cwd=HERE,
                             stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
        self.assertEqual(run.returncode, 0, run.stdout)

    def on_dashboard(self) -> set[str]:
        """The metrics that it shows."""
        names = set(re.findall(r'\b(?:distdb|process)_\w+', ' '.join(expressions())))
        self.assertGreater(len(names), 10)
        return {re.sub('_(bucket|count|sum)$', '', name) for name in names}

    def test_metrics_are_as_they_should_be(self) -> None:
        for mode in ('bracha', 'raft'):
            with self.subTest(mode), Cluster(1, mode) as cluster:
                metrics = metrics_of(cluster, 1)
                self.promtool('check', 'metrics', given=metrics)
                self.assertIn('\ndistdb_write_duration_seconds_count 1\n', metrics)
                families = set(re.findall(r'^# TYPE (\w+) ', metrics, re.MULTILINE))
                self.assertLessEqual(self.on_dashboard(), families)

    def test_alerts_fire_when_they_should(self) -> None:
        self.promtool('test', 'rules', 'alerts_test.yml')

    def test_prometheus_understands_the_dashboard(self) -> None:
        rules = [{'record': f'expression:{i}', 'expr': expression}
                 for i, expression in enumerate(expressions())]
        with tempfile.NamedTemporaryFile('w', suffix='.yml') as file:
            json.dump({'groups': [{'name': 'dashboard', 'rules': rules}]}, file)
            file.flush()
            self.promtool('check', 'rules', file.name)


if __name__ == '__main__':
    if shutil.which('promtool') is None:
        sys.exit('there is no promtool; install prometheus')
    unittest.main()
