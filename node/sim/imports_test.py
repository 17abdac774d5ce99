#!/usr/bin/env python3.15
"""The simulator replaces each function of libc by which the node could reach the real machine."""

import re
import subprocess
import unittest

# The network, clocks, waits, randomness, threads, processes, and writes that must be durable.
OUTSIDE = re.compile(
    r'(socket|socketpair|bind|listen|connect|accept4?|shutdown|[gs]etsockopt|get(sock|peer)name'
    r'|send(to|m?msg|file)?|recv(from|m?msg)?|p?(read|write)v2?|p?poll|p?select|epoll_\w+'
    r'|(event|signal)fd|timerfd_\w+|getaddrinfo|gethostbyname\w*|getifaddrs'
    r'|time|times|clock|clock_\w+|gettimeofday|timespec_get|(nano|u)?sleep|alarm|setitimer'
    r'|timer_\w+|getrandom|getentropy|arc4random\w*|mko?stemps?'
    r'|pthread_(create|join|detach|once|cond_(signal|broadcast|\w*wait))|sem_\w+'
    r'|v?fork|exec\w+|posix_spawnp?|system|kill|getpid|[gs]etrlimit|waitpid|_Exit|abort'
    r'|pwrite|f(data)?sync|syncfs|sync_file_range|(posix_)?fallocate|ftruncate|flock|f?statv?fs'
    r'|mincore|truncate|f?open(at)?|creat|rmdir|mkdir(at)?|(un)?link(at)?|remove|rename(at2?)?'
    r')(64)?')
# Only `demo` starts processes. The node calls neither of the functions of std::filesystem that
# need the last two, but their object file is linked as a whole.
UNREACHED = {'fork', 'waitpid', 'sendfile', 'truncate'}


def symbols(program, which):
    lines = subprocess.run(['nm', '--dynamic', which, program], capture_output=True, text=True,
                           check=True).stdout.splitlines()
    return {line.split()[-1].split('@')[0] for line in lines}


class ImportsTest(unittest.TestCase):

    def test_the_node_has_no_way_around_the_simulated_host(self):
        used = set(filter(OUTSIDE.fullmatch, symbols('node/distdb', '--undefined-only')))
        self.assertIn('epoll_wait', used)
        self.assertEqual(used - symbols('node/sim/sim', '--defined-only'), UNREACHED)


if __name__ == '__main__':
    unittest.main()
