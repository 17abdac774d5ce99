#!/usr/bin/env python3.15
"""Real nodes with an operator's certificate files, and with the CA that `distdb init` creates."""

import http.client
import itertools
import re
import shutil
import socket
import ssl
import subprocess
import time
import unittest
from concurrent.futures import ThreadPoolExecutor
from functools import partial
from pathlib import Path

import python_packages
from endpoint_cluster import PATIENCE, EndpointCluster, wait_for

python_packages.use()

import grpc  # noqa: E402

RANGE = '{"key": "aw=="}'
RSA = ['genrsa', '-traditional']  # PKCS #1, as kubeadm writes it.
IS_CA = 'basicConstraints=critical,CA:TRUE'
P256 = ['ecparam', '-genkey', '-noout', '-name', 'prime256v1']


def run(*words: object) -> str:
    done = subprocess.run(list(map(str, words)), capture_output=True, text=True, check=False,
                          timeout=PATIENCE)
    return done.stdout + done.stderr


def handshake(host: str, port: int, ca: Path, name: str = '') -> bytes:
    """The certificate that is served there, if `ca` certifies it for `name`."""
    with socket.create_connection((host, port), timeout=PATIENCE) as plain:
        with ssl.create_default_context(cafile=ca).wrap_socket(
                plain, server_hostname=name or host) as tls:
            return tls.getpeercert(binary_form=True) or b''


def bring_in(cluster: EndpointCluster, node: int, *words: str, host: str = '') -> None:
    with ThreadPoolExecutor() as pool:
        adding = pool.submit(cluster.operate, 'members', *words,
                             f'--host={host or cluster.host(node)}')
        wait_for('its files', lambda: adding.done() or
                 (cluster.folder / f'node-{node}' / 'awaited').exists())
        cluster.start(node)
        adding.result()


class OwnFilesTest(unittest.TestCase):
    """One node that requires client certificates, with its files laid out as a mounted Secret."""

    def setUp(self) -> None:
        self.cluster = self.enterContext(EndpointCluster('node/distdb', endpoints=0))
        self.host, self.port = self.cluster.host(1), self.cluster.port
        self.pki = self.cluster.folder / 'pki'
        self.secret = self.cluster.folder / 'secret'
        self.pki.mkdir()
        self.secret.mkdir()
        self.issue('ca', ca='')
        self.issue('server', key=RSA)
        self.issue('client')
        self.project('server')
        for name in ('server.crt', 'server.key', 'ca.crt'):
            (self.secret / name).symlink_to(f'..data/{name}')

    def issue(self, name: str, ca: str = 'ca', key: list[str] = P256, subject: str = '') -> None:
        signed = ['-CA', f'{ca}.crt', '-CAkey', f'{ca}.key', '-addext', 'basicConstraints=CA:FALSE',
                  '-addext', f'subjectAltName=IP:{self.host}']
        for words in ([*key, '-out', f'{name}.key'],
                      ['req', '-x509', '-key', f'{name}.key', '-subj', subject or f'/CN={name}',
                       '-out', f'{name}.crt',
                       *(signed if ca else ['-addext', 'keyUsage=keyCertSign'])]):
            subprocess.run(['openssl', *words], cwd=self.pki, check=True, capture_output=True)

    def sign(self, name: str, *extensions: str, ca: str = 'ca', subject: str = '',
             valid: tuple[int, int] = (-60, 3600), key: list[str] = P256) -> None:
        """Issues a certificate without key identifiers, valid between these seconds from now.

        Without `ca` it is self-signed. An existing key of that name is kept."""
        (self.pki / 'index').write_text('')
        (self.pki / 'ca.cnf').write_text('\n'.join([
            '[ca]', 'default_ca=own', '[own]', 'database=index', 'new_certs_dir=.',
            'rand_serial=yes', 'default_md=sha256', 'policy=policy', 'x509_extensions=extensions',
            '[policy]', 'commonName=supplied', '[extensions]', 'authorityKeyIdentifier=none',
            'subjectKeyIdentifier=none', f'subjectAltName=IP:{self.host}', *extensions, '']))
        openssl = partial(subprocess.run, cwd=self.pki, check=True, capture_output=True)
        if not (self.pki / f'{name}.key').exists():
            openssl(['openssl', *key, '-out', f'{name}.key'])
        openssl(['openssl', 'req', '-new', '-key', f'{name}.key', '-subj',
                 f'/CN={subject or name}', '-out', 'request'])
        start, end = (time.strftime('%Y%m%d%H%M%SZ', time.gmtime(time.time() + seconds))
                      for seconds in valid)
        openssl(['openssl', 'ca', '-batch', '-notext', '-config', 'ca.cnf', '-in', 'request',
                 '-out', f'{name}.crt', '-startdate', start, '-enddate', end,
                 '-keyfile', f'{ca or name}.key',
                 *(['-cert', f'{ca}.crt'] if ca else ['-selfsign'])])

    def bundle(self, name: str, *parts: str) -> str:
        text = ''.join((self.pki / f'{part}.crt').read_text() for part in parts)
        (self.pki / f'{name}.crt').write_text(text)
        return text

    def context(self, client: str) -> ssl.SSLContext:
        tls = ssl.create_default_context(cafile=self.pki / 'ca.crt')
        tls.load_cert_chain(self.pki / f'{client}.crt', self.pki / f'{client}.key')
        return tls

    def visit(self, tls: ssl.SSLContext, port: int,
              session: ssl.SSLSession | None = None) -> tuple[ssl.SSLSession | None, bool]:
        """The session, or None if the node serves no data; and whether it was resumed."""
        request, reply = ((b'GET k\r\n', b'$1') if port == self.port else
                          (b'POST /v3/kv/range HTTP/1.1\r\nHost: a\r\nContent-Length: %d\r\n\r\n%s'
                           % (len(RANGE), RANGE.encode()), b'HTTP/1.1 200'))
        try:
            with tls.wrap_socket(socket.create_connection((self.host, port), PATIENCE),
                                 server_hostname=self.host, session=session) as stream:
                stream.sendall(request)
                is_served = stream.recv(4096).startswith(reply)
                return stream.session if is_served else None, bool(stream.session_reused)
        except OSError:
            return None, False

    def admits(self, client: str) -> bool:
        redis, etcd = (self.visit(self.context(client), port)[0] is not None
                       for port in (self.port, self.port + 200))
        self.assertEqual(redis, etcd, client)
        return redis

    def get_by_command(self, ca: str, client: str = 'client') -> str:
        return run('node/distdb', 'get', 'k', f'--addr={self.host}:{self.port}',
                   f'--tls_ca={self.pki}/{ca}.crt', f'--tls_cert={self.pki}/{client}.crt',
                   f'--tls_key={self.pki}/{client}.key')

    def project(self, server: str) -> None:
        """Swaps all three files at once, as a kubelet does."""
        version = self.secret / f'..{server}'
        version.mkdir()
        for source, name in ((f'{server}.crt', 'server.crt'), (f'{server}.key', 'server.key'),
                             ('ca.crt', 'ca.crt')):
            shutil.copy(self.pki / source, version / name)
            (version / name).chmod(0o440)
        (self.secret / '..new').symlink_to(version.name)
        (self.secret / '..new').rename(self.secret / '..data')

    def replace(self, name: str, text: str) -> None:
        draft = self.secret / 'draft'
        draft.write_text(text)
        draft.chmod(0o600)
        draft.rename(self.secret / name)

    def init(self, *flags: str) -> str:
        return self.cluster.operate(
            'init', f'--base_port={self.port}', f'--cert_file={self.secret}/server.crt',
            f'--key_file={self.secret}/server.key', f'--trusted_ca_file={self.secret}/ca.crt',
            *(flags or ['--mode=raft', f'--hosts={self.host}']))

    def start(self) -> None:
        self.init()
        self.cluster.start(1)
        wait_for('the node', lambda: self.redis('client', 'SET', 'k', 'v') == 'OK\n')

    def redis(self, client: str, *words: str) -> str:
        own = ['--cert', f'{self.pki}/{client}.crt', '--key', f'{self.pki}/{client}.key']
        return run('redis-cli', '-h', self.host, '-p', self.port, '--tls', '--cacert',
                   self.pki / 'ca.crt', *(own if client else []), *words)

    def http(self, client: str | None, path: str, body: str | None = None) -> tuple[int, str]:
        """`client` is None for plain HTTP, and empty for TLS without a certificate."""
        tls = ssl.create_default_context(cafile=self.pki / 'ca.crt')
        if client:
            tls.load_cert_chain(self.pki / f'{client}.crt', self.pki / f'{client}.key')
        connection = (http.client.HTTPConnection(self.host, self.port + 200) if client is None else
                      http.client.HTTPSConnection(self.host, self.port + 200, context=tls))
        self.addCleanup(connection.close)
        connection.request('POST' if body else 'GET', path, body,
                           {'Host': 'db.example'} if client else {})
        answer = connection.getresponse()
        return answer.status, answer.read().decode()

    def grpc_range(self, client: str) -> bytes:
        files = ['ca.crt', *([f'{client}.key', f'{client}.crt'] if client else [])]
        tls = grpc.ssl_channel_credentials(*((self.pki / name).read_bytes() for name in files))
        with grpc.secure_channel(f'{self.host}:{self.port + 200}', tls,
                                 [('grpc.enable_http_proxy', 0)]) as channel:
            return bytes(channel.unary_unary('/etcdserverpb.KV/Range')(b'\n\1k', timeout=PATIENCE))

    def serves(self, name: str) -> bool:
        expected = ssl.PEM_cert_to_DER_cert((self.pki / f'{name}.crt').read_text())
        return all(handshake(self.host, port, self.pki / 'ca.crt') == expected
                   for port in (self.port, self.port + 200))

    def has_refused(self, times: int) -> bool:
        return self.cluster.log(1).read_text().count('old certificates stay in use') == times

    def test_only_a_certificate_of_the_ca_gets_data(self) -> None:
        self.issue('nameless', subject='/O=no common name')
        self.issue('other-ca', ca='')
        self.issue('foreign', ca='other-ca')
        self.start()
        self.assertFalse((self.cluster.folder / 'password').exists())
        for client in ('client', 'nameless'):
            self.assertEqual(self.redis(client, 'GET', 'k'), 'v\n')
            self.assertIn('"value":"dg=="', self.http(client, '/v3/kv/range', RANGE)[1])
            self.assertIn(b'*\1v', self.grpc_range(client))
        self.assertIn('NOCERT', self.redis('', 'GET', 'k'))
        self.assertRegex(self.redis('foreign', 'GET', 'k'), 'Error|error|NOCERT')
        with self.assertRaises(OSError):
            self.http('foreign', '/v3/kv/range', RANGE)
        with self.assertRaisesRegex(grpc.RpcError, 'requires a client certificate'):
            self.grpc_range('')
        for anonymous in ('', None):
            self.assertEqual(self.http(anonymous, '/v3/kv/range', RANGE)[0], 403)
            for path in ('/livez', '/readyz', '/health', '/metrics', '/version'):
                self.assertEqual(self.http(anonymous, path)[0], 200, path)

    def test_http2_serves_pages_and_json_with_the_same_checks(self) -> None:
        def ask(path: str, *words: object) -> str:
            return run('curl', '--silent', '--noproxy', '*', '--cacert', self.pki / 'ca.crt',
                       '--write-out', ' HTTP/%{http_version} %{http_code}',
                       f'https://{self.host}:{self.port + 200}{path}', *words)

        self.start()
        client = ['--cert', self.pki / 'client.crt', '--key', self.pki / 'client.key']
        self.assertEqual(self.redis('client', 'GET', 'k'), 'v\n')
        self.assertRegex(ask('/v3/kv/range', '-d', RANGE, *client), '(?s)"dg==".* HTTP/2 200$')
        self.assertRegex(ask('/v3/kv/range', '-d', RANGE), '(?s)certificate.* HTTP/2 403$')
        self.assertRegex(ask('/v3/kv/range', '-d', RANGE, '-H', 'Origin: https://a', *client),
                         '(?s)cross-origin.* HTTP/2 403$')
        self.assertRegex(ask('/livez'), ' HTTP/2 200$')
        self.assertRegex(ask('/nothing'), ' HTTP/2 404$')

    def test_curl_finishes_when_the_response_ends_before_its_upload(self) -> None:
        self.start()
        message = self.cluster.folder / 'message'
        message.write_bytes(b'\0' + (10**6).to_bytes(4, 'big') + bytes(10**6))
        output = run('curl', '--silent', '--include', '--noproxy', '*',
                     '--cacert', self.pki / 'ca.crt', '--write-out', 'exit code %{exitcode}',
                     '-H', 'Content-Type: application/grpc', '--data-binary', f'@{message}',
                     f'https://{self.host}:{self.port + 200}/no.Such/Method')
        self.assertRegex(output, '(?s)grpc-status: [1-9].*exit code 0$')

    def test_a_session_of_a_health_check_does_not_open_the_redis_port(self) -> None:
        self.start()
        tls = ssl.create_default_context(cafile=self.pki / 'ca.crt')
        with tls.wrap_socket(socket.create_connection((self.host, self.port + 200), PATIENCE),
                             server_hostname=self.host) as check:
            check.sendall(b'GET /livez HTTP/1.1\r\nHost: a\r\n\r\n')
            self.assertIn(b'200', check.recv(100))
            session = check.session
        with tls.wrap_socket(socket.create_connection((self.host, self.port), PATIENCE),
                             server_hostname=self.host, session=session) as resumed:
            self.assertTrue(resumed.session_reused)
            resumed.sendall(b'GET k\r\n')
            self.assertIn(b'-NOCERT', resumed.recv(100))

    def test_a_session_is_resumed_only_until_its_chain_expires(self) -> None:
        self.start()
        # Loading the files voids all tickets, and a node loads them once more after its start.
        self.replace('ca.crt', (self.pki / 'ca.crt').read_text())
        wait_for('the files', lambda: 'new connections use' in self.cluster.log(1).read_text())
        self.sign('issuer', IS_CA)
        self.sign('below', ca='issuer')
        self.sign('issuer', IS_CA, valid=(-60, 15))
        self.bundle('below', 'below', 'issuer')
        self.sign('brief', valid=(-60, 15))
        visits = []
        for client, version, has_tickets, port in itertools.product(
                ('client', 'brief', 'below'), (ssl.TLSVersion.TLSv1_2, ssl.TLSVersion.TLSv1_3),
                (True, False), (self.port, self.port + 200)):
            tls = self.context(client)
            tls.maximum_version = version
            if not has_tickets:
                tls.options |= ssl.OP_NO_TICKET
            # A resumption yields a new ticket, which must not extend the access.
            session, is_resumed = self.visit(tls, port, self.visit(tls, port)[0])
            self.assertIsNotNone(session, client)
            self.assertTrue(is_resumed or not has_tickets, client)
            visits.append((client, tls, port, session, is_resumed))
        wait_for('the expiry', lambda: not any(self.visit(self.context(client), self.port)[0]
                                               for client in ('brief', 'below')))
        self.sign('brief')
        for client, tls, port, session, was_resumed in visits:
            with self.subTest(client=client, version=tls.maximum_version, port=port):
                again, is_resumed = self.visit(tls, port, session)
                self.assertEqual(again is not None, client == 'client')
                self.assertEqual(is_resumed, was_resumed and client == 'client')
                if client == 'brief':
                    tls.load_cert_chain(self.pki / 'brief.crt', self.pki / 'brief.key')
                    self.assertIsNotNone(self.visit(tls, port, session)[0], 'after its renewal')

    def test_cas_of_one_name_are_told_apart_by_their_keys(self) -> None:
        for ca in ('old', 'new', 'foreign'):
            self.sign(ca, IS_CA, ca='', subject='etcd-ca')
            self.sign(f'of-{ca}', ca=ca)
        shutil.copy(self.pki / 'new.key', self.pki / 'expired.key')
        self.sign('expired', IS_CA, ca='', subject='etcd-ca', valid=(-60, -30))
        self.replace('ca.crt', self.bundle('ca', 'ca', 'expired', 'old', 'new'))
        self.start()
        self.assertEqual([self.admits(f'of-{ca}') for ca in ('old', 'new', 'foreign')],
                         [True, True, False])
        for ca in ('old', 'new'):
            self.project(f'of-{ca}')
            wait_for('the certificate', partial(self.is_trusted_by_commands, ca))
            self.assertEqual(self.get_by_command('ca'), 'v\n')
        self.assertIn('not trusted', self.get_by_command('foreign'))

    def test_a_valid_chain_is_served_beside_unfit_copies_of_its_cas(self) -> None:
        self.sign('issuer', IS_CA)
        self.sign('below', ca='issuer')
        self.sign('alone', ca='issuer')
        self.sign('lapsed', ca='issuer', valid=(-60, -30))
        self.sign('serves', 'extendedKeyUsage=serverAuth', ca='issuer')
        for name in ('below', 'lapsed', 'serves'):
            self.bundle(name, name, 'issuer')
        copies = []
        for ca, (extensions, valid) in itertools.product(('issuer', 'ca'), (
                ([IS_CA], (-60, -30)), ([IS_CA], (3600, 7200)),
                ([IS_CA, 'extendedKeyUsage=codeSigning'], (-60, 3600)),
                ([IS_CA, 'nameConstraints=excluded;IP:127.0.0.0/255.0.0.0'], (-60, 3600)),
                (['basicConstraints=CA:FALSE'], (-60, 3600)))):
            copies.append(f'copy-{len(copies)}')
            shutil.copy(self.pki / f'{ca}.key', self.pki / f'{copies[-1]}.key')
            self.sign(copies[-1], *extensions, subject=ca, valid=valid)
        self.replace('ca.crt', self.bundle('all', *copies, 'ca'))
        self.start()
        self.assertEqual([self.admits(name) for name in ('below', 'alone', 'lapsed', 'serves')],
                         [True, False, False, False])
        self.project('below')
        wait_for('the certificate', partial(self.is_trusted_by_commands, 'issuer'))
        self.assertEqual(self.get_by_command('all'), 'v\n')

    def test_a_client_may_also_send_a_cross_signed_intermediate(self) -> None:
        self.start()
        self.sign('foreign', IS_CA, ca='')
        self.sign('issuer', IS_CA)
        shutil.copy(self.pki / 'issuer.key', self.pki / 'crossed.key')
        self.sign('crossed', IS_CA, ca='foreign', subject='issuer')
        for chain in (['crossed', 'issuer'], ['issuer', 'crossed'], ['crossed', 'foreign'],
                      ['crossed', 'foreign', 'issuer']):
            self.sign('below', ca='issuer')
            self.bundle('below', 'below', *chain)
            self.assertEqual(self.admits('below'), 'issuer' in chain, chain)

    def test_a_client_is_served_if_the_names_of_the_cas_exceed_a_handshake(self) -> None:
        others = [f'other-{number}' for number in range(12)]
        for name in others:
            self.issue(name, ca='', subject=f'/OU={"x" * 60}' * 100 + f'/CN={name}')
        self.replace('ca.crt', self.bundle('all', *others, 'ca'))
        self.start()
        self.assertTrue(self.admits('client'))

    def is_trusted_by_commands(self, ca: str) -> bool:
        return self.get_by_command(ca) == 'v\n'

    def test_commands_trust_an_intermediate_ca_but_not_its_sibling(self) -> None:
        self.start()
        for ca in ('issuer', 'sibling'):
            self.sign(ca, IS_CA)
        self.sign('below', 'extendedKeyUsage=anyExtendedKeyUsage', ca='issuer')
        self.project('below')
        wait_for('the certificate', partial(self.is_trusted_by_commands, 'issuer'))
        self.assertIn('not trusted', self.get_by_command('sibling'))

    def test_only_the_extended_key_usage_restricts_a_client(self) -> None:
        self.start()
        for name, extension, is_admitted in (
                ('any', 'extendedKeyUsage=anyExtendedKeyUsage', True),
                ('encipher', 'keyUsage=critical,keyEncipherment', True),
                ('serves', 'extendedKeyUsage=serverAuth', False)):
            self.sign(name, extension, key=RSA)
            self.assertEqual(self.admits(name), is_admitted, name)
            self.assertEqual(self.get_by_command('ca', name) == 'v\n', is_admitted, name)
        for number, (extensions, is_admitted) in enumerate((
                ([IS_CA, 'extendedKeyUsage=anyExtendedKeyUsage'], True),
                ([IS_CA, 'extendedKeyUsage=serverAuth'], False),
                ([IS_CA, 'keyUsage=digitalSignature'], False),
                (['basicConstraints=CA:FALSE'], False),
                (['extendedKeyUsage=clientAuth'], False))):
            self.sign(f'issuer-{number}', *extensions)
            self.sign('below', ca=f'issuer-{number}')
            self.bundle('below', 'below', f'issuer-{number}')
            self.assertEqual(self.admits('below'), is_admitted, extensions)

    def test_commands_present_a_certificate(self) -> None:
        self.start()
        with self.assertRaisesRegex(SystemExit, '--tls_cert'):
            self.cluster.operate('members')
        own = [f'--tls_cert={self.pki}/client.crt', f'--tls_key={self.pki}/client.key']
        self.assertIn(self.host, self.cluster.operate('members', *own))
        self.assertEqual('v\n', run(
            'env', f'DISTDB_TLS_CA={self.pki}/ca.crt', f'DISTDB_TLS_CERT={self.pki}/client.crt',
            f'DISTDB_TLS_KEY={self.pki}/client.key', 'node/distdb', 'get', 'k',
            f'--addr={self.host}:{self.port}'))
        for name in ('client.crt', 'client.key'):
            shutil.copy(self.pki / name, self.cluster.folder)
        self.assertIn(self.host, self.cluster.operate('members'))

    def test_renewed_files_are_served_and_broken_ones_are_not(self) -> None:
        for name in ('second', 'third'):
            self.issue(name, key=RSA if name == 'second' else P256)
        self.start()
        self.assertTrue(self.serves('server'))
        self.project('second')
        wait_for('the swapped link', lambda: self.serves('second'))

        third = (self.pki / 'third.crt').read_text()
        for count, text in enumerate((third[:len(third) // 2], third), start=1):
            self.replace('server.crt', text)
            wait_for('the refusal', partial(self.has_refused, count))
            self.assertTrue(self.serves('second'))
        self.replace('server.key', (self.pki / 'third.key').read_text())
        wait_for('the renamed files', lambda: self.serves('third'))
        self.assertTrue(self.has_refused(2))

        self.issue('next-ca', ca='')
        self.issue('next-client', ca='next-ca')
        (self.secret / 'ca.crt').chmod(0o644)
        (self.secret / 'ca.crt').write_text((self.pki / 'next-ca.crt').read_text())
        wait_for('the CA', lambda: self.redis('next-client', 'GET', 'k') == 'v\n')
        self.assertNotEqual(self.redis('client', 'GET', 'k'), 'v\n')

    def unfit_certificates(self) -> dict[str, str]:
        """Their names, and what distdb reports."""
        self.sign('for-clients', 'extendedKeyUsage=clientAuth')
        self.sign('not-signing', 'keyUsage=keyAgreement')
        self.sign('expired', valid=(-60, -30))
        self.sign('early', valid=(3600, 7200))
        return {'for-clients': 'lacks serverAuth', 'not-signing': 'lacks digitalSignature',
                'expired': 'expired at', 'early': 'not valid before'}

    def test_init_refuses_a_certificate_that_cannot_serve(self) -> None:
        for name, why in self.unfit_certificates().items():
            self.project(name)
            with self.assertRaisesRegex(SystemExit, f'--cert_file=.*{why}'):
                self.init()

    def test_a_restore_takes_no_node_behind_certificates_for_open(self) -> None:
        self.start()
        with (self.cluster.folder / 'node-1.textproto').open('a') as config:
            config.write(f'users {{ name: "client" password: "sha256:{"0" * 32}:{"0" * 64}" '
                         'rights: [READ, WRITE, BACKUP] }\n')
        self.cluster.run('reload', str(self.cluster.processes[1].pid)).check_returncode()
        flags = [f'--addr={self.host}:{self.port}', f'--tls_ca={self.pki}/ca.crt',
                 f'--tls_cert={self.pki}/client.crt', f'--tls_key={self.pki}/client.key']

        def post(method: str, body: str) -> None:
            self.assertEqual(self.http('client', f'/v3/auth/{method}', body)[0], 200, method)

        post('user/add', '{"name": "root", "password": "x"}')
        post('user/grant', '{"user": "root", "role": "root"}')
        post('enable', '{}')
        file = str(self.cluster.folder / 'backup')
        self.cluster.run('backup', file, *flags).check_returncode()
        post('disable', '{}')
        post('user/add', '{"name": "later", "password": "x"}')
        self.redis('client', 'DEL', 'k')
        self.cluster.run('restore', file, *flags).check_returncode()
        self.assertIn('later', self.http('client', '/v3/auth/user/list', '{}')[1])

    def test_a_renewal_that_cannot_serve_is_refused_and_holds_up_no_user(self) -> None:
        self.start()
        unfit = self.unfit_certificates()
        for count, (name, why) in enumerate(unfit.items(), start=1):
            self.project(name)
            wait_for('the refusal', partial(self.has_refused, count))
            self.assertIn(why, self.cluster.log(1).read_text())
            self.assertTrue(self.serves('server'))
        with (self.cluster.folder / 'node-1.textproto').open('a') as config:
            config.write(f'users {{ name: "client" password: "sha256:{"0" * 32}:{"0" * 64}" '
                         'rights: READ } window: 32\n')
        done = self.cluster.run('reload', str(self.cluster.processes[1].pid))
        self.assertEqual(done.returncode, 1)
        self.assertRegex(done.stderr, 'not the certificates: .*not valid before.* of window;')
        self.assertTrue(self.serves('server'))
        self.assertIn('NOPERM', self.redis('client', 'SET', 'k', 'w'))

    def test_a_node_starts_and_reloads_with_a_certificate_that_cannot_serve(self) -> None:
        self.init()
        self.unfit_certificates()
        self.project('expired')
        done = self.cluster.run('check', f'{self.cluster.folder}/node-1.textproto')
        self.assertEqual(done.returncode, 0)
        self.assertIn('Warning: the server certificate expired at', done.stderr)
        self.cluster.start(1)
        wait_for('the node', lambda: self.http(None, '/readyz')[0] == 200)
        self.cluster.run('reload', str(self.cluster.processes[1].pid)).check_returncode()
        self.project('client')
        wait_for('the renewal', lambda: self.serves('client'))

    def test_init_refuses_a_key_that_is_public_or_of_another_certificate(self) -> None:
        for mode in (0o444, 0o460):
            (self.secret / 'server.key').chmod(mode)
            with self.assertRaisesRegex(SystemExit, 'chmod 600'):
                self.init()
        self.replace('server.key', (self.pki / 'client.key').read_text())
        with self.assertRaisesRegex(SystemExit, 'server.key contains no .* key for .*server.crt'):
            self.init()

    def test_with_endpoints_no_voter_gets_the_files(self) -> None:
        lines = self.init('--mode=ordered', '--hosts=192.0.2.1', '--endpoints=192.0.2.2')
        self.assertEqual(['ln -sf' in line for line in lines.splitlines()],
                         [False, True, False])  # The last line founds the cluster.
        voter, endpoint = ((self.cluster.folder / f'node-{node}.textproto').read_text()
                           for node in (1, 2))
        self.assertNotIn(str(self.secret), voter)
        self.assertIn('users {', voter)
        self.assertIn('client_certificate_required: true', endpoint)

    def test_endpoints_that_have_no_users_can_be_replaced_and_added(self) -> None:
        cluster = self.cluster
        self.init('--mode=ordered', f'--hosts={cluster.host(2)}', f'--endpoints={self.host}')
        cluster.start(1)
        cluster.start(2)
        wait_for('the endpoint', lambda: self.redis('client', 'SET', 'k', 'v') == 'OK\n')
        cluster.kill(2)
        bring_in(cluster, 2, 'replace', '2', '--yes', host=self.host)
        wait_for('its replacement', lambda: self.redis('client', 'GET', 'k') == 'v\n')
        bring_in(cluster, 3, 'add', '--observer', '--for=app')
        self.assertIn('client_certificate_required: true',
                      (cluster.folder / 'node-3.textproto').read_text())


class ClusterCaTest(unittest.TestCase):

    def setUp(self) -> None:
        self.cluster = self.enterContext(EndpointCluster('node/distdb', endpoints=0))
        self.ca = self.cluster.folder / 'ca.pem'
        self.config = self.cluster.folder / 'node-1.textproto'
        self.cluster.operate('init', '--mode=raft', f'--base_port={self.cluster.port}',
                             f'--hosts={self.cluster.host(1)}')

    def start(self, node: int) -> None:
        self.cluster.start(node)
        wait_for(f'node {node}', lambda: self.cluster.redis(node)('SET', 'k', 'v'))

    def certificate(self, *words: object) -> str:
        return run('node/distdb', 'certificate', *words)

    def test_clients_keep_their_ca_while_members_change(self) -> None:
        before = self.ca.read_text()
        self.start(1)
        bring_in(self.cluster, 2, 'add')
        bring_in(self.cluster, 3, 'add')
        self.cluster.kill(2)
        with (self.cluster.folder / 'node-2.textproto').open('a') as config:
            config.write('client_names: "db.example"\n')
        bring_in(self.cluster, 2, 'replace', '2', '--yes')
        handshake(self.cluster.host(2), self.cluster.port, self.ca, 'db.example')
        self.cluster.operate('members', 'remove', '1', '--yes')
        self.assertEqual(self.ca.read_text(), before)
        self.assertEqual(self.certificate(*self.cluster.folder.glob('*.textproto')), before)
        wait_for('reads', lambda: all(self.cluster.redis(node)('GET', 'k') for node in (2, 3)))
        with self.assertRaisesRegex(ssl.SSLError, 'mismatch'):
            handshake(self.cluster.host(2), self.cluster.port, self.ca, self.cluster.host(3))

    def test_an_applications_ca_certifies_no_voter(self) -> None:
        self.start(1)
        bring_in(self.cluster, 2, 'add', '--observer', '--for=app')
        own = self.cluster.folder / 'for-app' / 'ca.pem'
        handshake(self.cluster.host(2), self.cluster.port, own)
        for node, ca in ((1, own), (2, self.ca)):
            with self.assertRaises(ssl.SSLCertVerificationError):
                handshake(self.cluster.host(node), self.cluster.port, ca)

    def test_a_new_address_needs_a_renewal_and_no_new_ca(self) -> None:
        moved = self.cluster.host(9)
        self.config.write_text(self.config.read_text().replace(self.cluster.host(1), moved) +
                               'client_names: "db.example"  # The load balancer.\n')
        self.cluster.start(1)
        wait_for('the warning', lambda: f'does not name {moved}, db.example' in
                 self.cluster.log(1).read_text())
        self.assertIn('has a new certificate', self.certificate('--renew', self.config))
        self.assertIn('# The load balancer.', self.config.read_text())
        self.cluster.run('reload', str(self.cluster.processes[1].pid)).check_returncode()
        for name in (moved, 'db.example', 'localhost'):
            handshake(moved, self.cluster.port, self.ca, name)

    def test_a_reload_fails_for_a_name_that_the_certificate_lacks(self) -> None:
        self.cluster.start(1)
        wait_for('the node', lambda: handshake(self.cluster.host(1), self.cluster.port, self.ca))
        self.config.write_text(self.config.read_text() + 'client_names: "db.example"\n')
        reload = partial(self.cluster.run, 'reload', str(self.cluster.processes[1].pid))
        done = reload()
        self.assertEqual(done.returncode, 1)
        self.assertIn('does not name db.example; run `distdb certificate --renew`', done.stderr)
        self.certificate('--renew', self.config)
        reload().check_returncode()

    def test_a_lost_ca_is_replaced_only_on_request(self) -> None:
        (self.cluster.folder / 'ca-key.pem').unlink()
        self.start(1)
        with self.assertRaisesRegex(SystemExit, 'ca-key.pem.*--new_ca'):
            self.cluster.operate('members', 'add', f'--host={self.cluster.host(2)}')
        self.assertIn('--new_ca', self.certificate('--renew', self.config))
        old = self.ca.read_text()
        self.certificate('--renew', '--new_ca', self.config)
        self.assertEqual(self.ca.read_text(), old + self.certificate(self.config))
        self.cluster.run('reload', str(self.cluster.processes[1].pid)).check_returncode()
        self.ca.write_text(self.certificate(self.config))
        self.assertEqual(self.cluster.redis(1)('GET', 'k'), 'v')

    def test_a_cluster_without_a_ca_still_bundles_its_nodes_certificates(self) -> None:
        (self.cluster.folder / 'ca-key.pem').unlink()
        self.config.write_text(re.sub(r'issue[dr]_certificate: .*\n', '', self.config.read_text()))
        self.ca.write_text(self.certificate(self.config))
        self.start(1)
        bring_in(self.cluster, 2, 'add')
        self.assertEqual(self.ca.read_text().count('BEGIN CERTIFICATE'), 4)
        self.assertEqual(self.cluster.redis(2)('GET', 'k'), 'v')


if __name__ == '__main__':
    unittest.main()
