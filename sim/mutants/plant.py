#!/usr/bin/env python3.15
"""Writes the mutants of this directory's .diff files into copies of source files.

plant.py copy [DIFF...] -- [PATH SOURCE COPY]...   PATH is the file's name in the .diff files
plant.py list [DIFF...]                            prints the mutants for registry.cc
plant.py check                                     reports every patch that does not apply

README.md describes the format. In the copy, a patched function has its original body and one more
for each mutant, and selects one on each call. So mutants are independent of each other, and
several may change the same line. The copy can also disable each of its guards (guards.py).
"""

import json
import re
import sys
import zlib
from collections.abc import Iterator
from dataclasses import dataclass, field
from pathlib import Path

import guards

OUTSIDE = "a hunk must stay within the body of one function"
NEEDS = ("changes", "etcd", "grants", "overload", "patient")
WORDS = ("bug", "breaks", "what", "mode", "needs", "elusive", "test", "seed")


class Refused(Exception):
    """Says what is wrong with a table, and where."""


@dataclass(frozen=True)
class Line:
    """A line of code, and the place that the compiler names for it."""

    text: str
    file: str
    number: int


@dataclass
class Place:
    """Lines of a file, and what stands there once the bug is planted."""

    table: str
    number: int
    file: str
    before: list[str] = field(default_factory=list)
    # A line that stays has no file yet, and the number that it has among those before.
    after: list[Line] = field(default_factory=list)

    def refused(self, why: str) -> Refused:
        return Refused(f"{self.table}:{self.number}: {why}")


@dataclass
class Bug:
    where: str
    words: dict[str, str]
    places: list[Place] = field(default_factory=list)

    @property
    def name(self) -> str:
        return self.words["bug"]

    @property
    def number(self) -> int:
        """It stays the same when the tables change, so that few files are compiled anew."""
        return zlib.crc32(self.name.encode())


@dataclass
class Edit:
    """The lines from `begin` to before `end`, counted from 0, give way to `lines`."""

    begin: int
    end: int
    lines: list[Line]
    place: Place


@dataclass
class Function:
    """The lines from `begin` to before `end`. Its body opens in line `opens` before `column`."""

    begin: int
    end: int
    opens: int
    column: int


def read_table(path: str) -> list[Bug]:
    bugs: list[Bug] = []
    bug = place = None
    for number, line in enumerate(Path(path).read_text().splitlines(), 1):
        word, _, text = line.partition(": ")
        if not line or line.startswith("#"):
            place = None
        elif line.startswith("@@ ") and bug:
            place = Place(path, number, line[3:].strip())
            bug.places.append(place)
        elif place and line[0] in " -+":
            if line[0] == "+":
                place.after.append(Line(line[1:], path, number))
            else:
                place.before.append(line[1:])
            if line[0] == " ":
                place.after.append(Line(line[1:], "", len(place.before)))
        elif word == "bug":
            bug, place = Bug(f"{path}:{number}", {word: text}), None
            bugs.append(bug)
        elif word in WORDS and bug and not bug.places and word not in bug.words:
            bug.words[word] = text
        else:
            raise Refused(f"{path}:{number}: expected `bug: NAME`, a header line (what, breaks, "
                          "mode, needs, elusive, test, seed), `@@ FILE`, or a patch line that "
                          "starts with a space, - or +")
    return bugs


def read_tables(paths: list[str]) -> list[Bug]:
    bugs: dict[int, Bug] = {}
    for bug in (bug for path in paths for bug in read_table(path)):
        if not re.fullmatch("[a-z][a-z0-9_]*", bug.name):
            raise Refused(f"{bug.where}: a name must match [a-z][a-z0-9_]*")
        if bug.number in bugs:
            raise Refused(f"{bug.where}: {bug.name} is already defined at {bugs[bug.number].where}")
        missing = [f"`{word}: …`" for word in ("breaks", "what") if word not in bug.words]
        if missing or not bug.places:
            raise Refused(f"{bug.where}: {bug.name} has no line {(missing + ['`@@ FILE`'])[0]}")
        if not re.fullmatch("[0-9]{1,18}", bug.words.get("seed", "0")):
            raise Refused(f"{bug.where}: the seed of {bug.name} must be a number")
        if not set(bug.words.get("needs", "").split()) <= set(NEEDS):
            raise Refused(f"{bug.where}: `needs:` accepts only {', '.join(NEEDS)}")
        bugs[bug.number] = bug
    return list(bugs.values())


def edit_of(place: Place, source: list[str]) -> Edit:
    """Finds the text before; what stays the same at its ends is no part of the edit."""
    size = len(place.before)
    found = [i for i in range(len(source)) if size and source[i : i + size] == place.before]
    if not found:
        raise place.refused(f"{place.file} does not contain the lines of this hunk")
    if len(found) > 1:
        raise place.refused(f"the hunk matches {place.file} {len(found)} times; add a context line")
    begin, end, lines = found[0], found[0] + size, place.after
    while lines and not lines[0].file and found[0] + lines[0].number == begin + 1:
        begin, lines = begin + 1, lines[1:]
    while lines and not lines[-1].file and found[0] + lines[-1].number == end:
        end, lines = end - 1, lines[:-1]
    if begin == end and not lines:
        raise place.refused("the hunk changes nothing: no line starts with - or +")
    lines = [
        line if line.file else Line(line.text, place.file, found[0] + line.number)
        for line in lines
    ]
    return Edit(begin, end, lines, place)


def function_at(source: list[str], begin: int) -> Function | None:
    """The function that begins in this line, if one does.

    It goes by the layout that clang-format gives: the first and the last line of a function are
    indented alike, and in front of its body no { has a space before it, except between parentheses.
    """
    depth = 0
    indent = "  " * ((len(source[begin]) - len(source[begin].lstrip())) // 2)
    for opens in range(begin, len(source)):
        line = source[opens]
        if not re.match(indent + (r"\s" if opens > begin else r"[^\s#{}/]"), line):
            return None
        for column, letter in enumerate(line):
            depth += {"(": 1, ")": -1}.get(letter, 0)
            if depth == 0 and letter == ";":
                return None
            if depth == 0 and line[:column].endswith(" ") and letter == "{":
                if "(" not in "".join(source[begin : opens + 1]):
                    return None  # a namespace or a class
                if line.endswith("}"):
                    return Function(begin, opens + 1, opens, column + 1)
                end = next((i for i in range(opens, len(source))
                            if source[i].startswith(indent + "}")), None)
                if end is None or source[end] != indent + "}":
                    return None  # an initializer
                return Function(begin, end + 1, opens, column + 1)
    return None


def functions(source: list[str]) -> Iterator[Function]:
    at = 0
    while at < len(source):
        function = function_at(source, at)
        if function:
            yield function
        at = function.end if function else at + 1


def halves(lines: list[Line], function: Function) -> tuple[list[str], list[Line]]:
    """The words of its signature, and what stands between its braces."""
    first, last = lines[function.opens], lines[function.end - 1]
    signature = [line.text for line in lines[function.begin : function.opens]]
    signature.append(first.text[: function.column])
    body = lines[function.opens : function.end]
    body[-1] = Line(last.text[: last.text.rindex("}")], last.file, last.number)
    body[0] = Line(body[0].text[function.column :], first.file, first.number)
    return " ".join(signature).split(), body


def with_edits(edits: list[Edit], function: Function, lines: list[Line]) -> list[Line]:
    """The body of the function with the edits made."""
    edited: list[Line] = []
    at = function.begin
    last = None
    for edit in sorted(edits, key=lambda edit: (edit.begin, edit.end)):
        # Of two that add lines at one place, either could come first.
        if edit.begin < at or (edit.begin, edit.end) == last:
            raise edit.place.refused("the hunk overlaps another hunk of the same mutant")
        edited += lines[at : edit.begin] + edit.lines
        at = edit.end
        last = (edit.begin, edit.end)
    edited += lines[at : function.end]
    changed = function_at([line.text for line in edited] or [""], 0)
    if changed and changed.end == len(edited):
        signature, body = halves(edited, changed)
        if signature == halves(lines, function)[0]:
            return body
    raise edits[0].place.refused(OUTSIDE)


def with_guards(path: str, source: list[str]) -> tuple[list[str], list[str], list[str]]:
    """The lines with their guards instrumented, what declares these, and what each one is."""
    if not guards.FILES.fullmatch(path):
        return source, [], []
    table = "guards_of_" + re.sub(r"\W", "_", path)
    lines = list(source)
    rows: list[str] = []
    descriptions: list[str] = []
    for function in functions(source):
        text = "\n".join(source[function.begin : function.end])
        found = guards.guards_of(text)
        objects = [f"{table}[{len(rows) + i}]" for i in range(len(found))]
        lines[function.begin : function.end] = guards.instrumented(text, found, objects).split("\n")
        name = re.findall(r"(\w*)\(", text)[0]
        for guard in found:
            before = text[: guard.begin].split("\n")
            where = f"{path}:{function.begin + len(before)}:{len(before[-1]) + 1}"
            what = f"{path} {name}: {guards.condition(text, guard)}"
            while what in descriptions:
                what += " (again)"
            descriptions.append(what)
            rows.append(f'{{"{where}", {json.dumps(what)}}},')
    declaration = [f"static ::distdb::sim::GuardSite {table}[] = {{", *rows, "};"] if rows else []
    return lines, declaration, descriptions


def planted(path: str, text: str, bugs: list[Bug]) -> str:
    """The file with a further body of a function for each bug in it."""
    source = text.splitlines()
    lines = [Line(line, path, number) for number, line in enumerate(source, 1)]
    edits = [
        (bug, edit_of(place, source))
        for bug in bugs
        for place in bug.places
        if place.file == path
    ]
    texts, declaration, _ = with_guards(path, source)
    guarded = [Line(line, path, number) for number, line in enumerate(texts, 1)]
    out = [Line(line, "", 0) for line in ['#include "sim/mutants/planted.h"', *declaration]]
    at = 0
    for function in functions(source):
        inside: dict[int, list[Edit]] = {}
        for bug, edit in edits:
            # What is added in front of the first line, or behind the last one, is outside.
            added = edit.begin == edit.end
            if function.begin + added <= edit.begin and edit.end <= function.end - added:
                inside.setdefault(bug.number, []).append(edit)
        edits = [(bug, edit) for bug, edit in edits if edit not in inside.get(bug.number, [])]
        if not inside:
            continue
        out += guarded[at : function.opens]
        out.append(Line(source[function.opens][: function.column], path, function.opens + 1))
        for number, its in inside.items():
            out.append(Line(f"if (::distdb::sim::planted_bug == {number}) [[unlikely]] {{", "", 0))
            out += with_edits(its, function, lines)
            out.append(Line("} else", "", 0))
        out += [Line("{", "", 0)] + halves(guarded, function)[1] + [Line("}}", "", 0)]
        at = function.end
    for _, edit in edits:
        raise edit.place.refused(OUTSIDE)
    return numbered(out + guarded[at:])


def numbered(lines: list[Line]) -> str:
    """The lines, and what tells the compiler where each comes from."""
    out = []
    file, number = "", 0
    for line in lines:
        if line.file and (line.file, line.number) != (file, number):
            out.append(f'#line {line.number} "{line.file}"')
        out.append(line.text)
        file, number = line.file, line.number + 1
    return "\n".join(out) + "\n"


def copy(tables: list[str], files: list[str]) -> None:
    bugs = read_tables(tables)
    for path, source, target in zip(files[::3], files[1::3], files[2::3], strict=True):
        Path(target).write_text(planted(path, Path(source).read_text(), bugs))


def print_list(tables: list[str]) -> None:
    for bug in read_tables(tables):
        *texts, seed = (re.sub(r'(["\\])', r"\\\1", bug.words.get(word, "")) for word in WORDS)
        print("{" + ", ".join(f'"{text}"' for text in texts) + f", {seed or 0}, nullptr,",
              f"{bug.number}}},")


def misfits(root: Path, folder: str, patched: tuple[str, ...]) -> Iterator[str]:
    """What is wrong with the tables of `folder`, which may patch the folders `patched`."""
    for bug in read_tables([str(table) for table in sorted((root / folder).glob("*.diff"))]):
        for file in dict.fromkeys(place.file for place in bug.places):
            try:
                if not (file.startswith(patched) and re.fullmatch(r".*(?<!_test)\.cc", file)
                        and (root / file).exists()):
                    raise Refused(f"{bug.where}: {file} is not a non-test .cc file in "
                                  + " or ".join(patched))
                planted(file, (root / file).read_text(), [bug])
                build = next(folder / "BUILD.bazel" for folder in (root / file).parents
                             if (folder / "BUILD.bazel").exists())
                if file.startswith("core/") and "core_library.bzl" not in build.read_text():
                    raise Refused(f"{bug.where}: {build} does not load //sim:core_library.bzl")
            except Refused as refused:
                yield str(refused)


def check() -> None:
    root = Path(__file__).resolve().parent.parent.parent
    wrong = [*misfits(root, "sim/mutants", ("core/",)),
             *misfits(root, "node/sim/mutants", ("core/", "net/", "node/"))]
    if wrong:
        raise Refused("\n".join(wrong))


def main(arguments: list[str]) -> int:
    try:
        if arguments[:1] == ["copy"] and "--" in arguments:
            split = arguments.index("--")
            copy(arguments[1:split], arguments[split + 1 :])
        elif arguments[:1] == ["list"]:
            print_list(arguments[1:])
        elif arguments == ["check"]:
            check()
        else:
            print(__doc__, file=sys.stderr)
            return 2
    except Refused as refused:
        print(refused, file=sys.stderr)
        return 1
    return 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
