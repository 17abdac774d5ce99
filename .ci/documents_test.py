#!/usr/bin/env python3.15
"""What the documents name exists: links with their headings, paths, and functions of files.

A path is what stands in backticks, has a slash and could be a file's name. `path: Function` names a
function that the file must define. Words in capitals, such as NAME, stand for something else.
"""

import re
import tempfile
import unittest
from collections.abc import Iterator
from pathlib import Path

ROOT = Path(__file__).resolve().parent.parent
FENCED = re.compile(r'^ *```.*?^ *```', re.DOTALL | re.MULTILINE)
LINK = re.compile(r'\]\(([^)\s]+)\)|^\[[^\]]+\]: (\S+)$', re.MULTILINE)
QUOTED = re.compile(r'`([^`\n]+)`')
PATH = re.compile(r'[\w.*-]+(/[\w.*-]+)*/?')
FUNCTION = re.compile(r'([\w/]+\.(?:cc|h)): (\w+)')
PLACEHOLDER = re.compile(r'\b(DIR|FILE|NAME)\b|\bnode-N\b')


def prose(document: Path) -> str:
    return FENCED.sub('', document.read_text())


def headings(document: Path) -> set[str]:
    """As code hosts name them in links."""
    found = re.findall(r'^#+ (.*)$', prose(document), re.MULTILINE)
    return {re.sub(r'[^\w\- ]', '', heading.lower()).replace(' ', '-') for heading in found}


def broken_links(document: Path) -> Iterator[str]:
    for inline, reference in LINK.findall(prose(document)):
        link = inline or reference
        path, _, heading = link.partition('#')
        if '://' in link:
            continue
        target = document.parent / path if path else document
        if not target.exists() or heading and heading not in headings(target):
            yield link


def is_there(path: str, document: Path, root: Path) -> bool:
    return any(any(folder.glob(path.rstrip('/'))) for folder in (root, document.parent))


def defines(file: Path, function: str) -> bool:
    """A definition begins its line, or the one after its type; a call is indented."""
    return bool(re.search(rf'^[^\s/].*\b{function}\(', file.read_text(), re.MULTILINE))


def missing_paths(document: Path, root: Path) -> Iterator[str]:
    for quoted in QUOTED.findall(prose(document)):
        named = FUNCTION.fullmatch(quoted)
        if named:
            file = root / named[1]
            if not file.exists() or not defines(file, named[2]):
                yield quoted
        elif ('/' in quoted and PATH.fullmatch(quoted) and not PLACEHOLDER.search(quoted) and
              not is_there(quoted, document, root)):
            yield quoted


def kinds(page: str, heading: str) -> list[tuple[int, str]]:
    """The numbers and names in the table whose first two columns are `kind` and `heading`."""
    table = (ROOT / page).read_text().split(f'| kind | {heading} |')[1].split('\n\n')[0]
    return [(int(number), name) for number, name in re.findall(r'\n\| (\d+) \| (\w+) \|', table)]


def between(file: str, begin: str, end: str) -> str:
    return (ROOT / file).read_text().split(begin)[1].split(end)[0]


class Documents(unittest.TestCase):

    def test_all_that_is_named_exists(self) -> None:
        documents = [path for path in sorted(ROOT.rglob('*.md'))
                     if not path.relative_to(ROOT).parts[0].startswith('bazel-')]
        self.assertGreater(len(documents), 10)
        for document in documents:
            with self.subTest(document=str(document.relative_to(ROOT))):
                self.assertEqual(list(broken_links(document)), [])
                self.assertEqual(list(missing_paths(document, ROOT)), [])

    def test_tables_of_kinds_are_those_of_the_code(self) -> None:
        records = re.findall(r'X\(k\w+, +(\d+), "(\w+)"',
                             (ROOT / 'core/protocol/record.h').read_text())
        self.assertEqual(kinds('core/log/README.md', 'name'),
                         [(int(number), name) for number, name in records])
        entries = between('core/recording/recording_format.h', 'enum class RecordingEntry', '};')
        self.assertEqual(kinds('core/recording/README.md', 'entry'),
                         [(int(number), name.upper())
                          for name, number in re.findall(r'k(\w+) = (\d+)', entries)])
        events = re.findall(r'\w+', between('core/event.h', 'std::variant<', '>'))
        self.assertEqual(kinds('core/recording/README.md', 'event'), list(enumerate(events)))

    def test_what_is_missing_is_found(self) -> None:
        with tempfile.TemporaryDirectory() as folder:
            root = Path(folder)
            (root / 'core').mkdir()
            (root / 'core/a.cc').write_text('void Step() {\n  Go();\n}\n')
            document = root / 'README.md'
            document.write_text('# A heading\n'
                                '[a](core/a.cc) [b](core/b.cc) [c](#a-heading) [d](#none)\n'
                                '`core/a.cc` `core/*.h` `core/a.cc: Step` `core/a.cc: Go`\n')
            self.assertEqual(list(broken_links(document)), ['core/b.cc', '#none'])
            self.assertEqual(list(missing_paths(document, root)), ['core/*.h', 'core/a.cc: Go'])


if __name__ == '__main__':
    unittest.main()
