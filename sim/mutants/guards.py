"""Finds the guards of a C++ function, so that each can be disabled in turn.

A guard is a condition under which a function refuses to go on:

* an operand of `||` in an `if` whose body ends in `continue`, `break`, or a `return` of nothing, of
  "no" or of an error. Disabled, it is false.
* an operand of `&&` in `return a && b;`. Disabled, it is true.

Nobody chooses among them, so they measure the simulator without the bias of hand-written bugs.
"""

import re
from collections.abc import Iterator
from dataclasses import dataclass

FILES = re.compile(r"core/((apply|bracha|membership|ordered|raft|service|store|transfer)/\w+"
                   r"|protocol/members)(?<!_test)\.cc")
NOT_CODE = re.compile(r'''//[^\n]*|/\*.*?\*/|"(?:\\.|[^"\\\n])*"|(?<!\w)'(?:\\.|[^'\\])\'''')
REFUSAL = re.compile(
    r"""(continue | break | return | return\s+(false | nullptr | std::nullopt | \{\} | 0 | status
         | [\w:]+::k(None|Stale\w*|Unavailable)
         | [^;]*(Error|Fail|Malformed|Denied|Abandon|Cancel|NoSuchInstance|OfAnother\w+)\([^;]*)
        );\s*\}?$""", re.VERBOSE)


@dataclass(frozen=True)
class Guard:
    """The characters from `begin` to before `end`, and the value with which they refuse."""

    begin: int
    end: int
    refuses_if: bool


def outside_brackets(code: str, begin: int) -> Iterator[int]:
    """The offsets from `begin` on that no later bracket encloses, up to an unmatched one."""
    depth = 0
    for at in range(begin, len(code)):
        depth -= code[at] in ")]}"
        if depth <= 0:
            yield at
        if depth < 0:
            return
        depth += code[at] in "([{"


def find(code: str, begin: int, token: str) -> list[int]:
    return [at for at in outside_brackets(code, begin) if code.startswith(token, at)]


def operands(code: str, begin: int, end: int, operator: str) -> list[Guard]:
    code = code[:end]
    binds_less = find(code, begin, "?") or (operator == "&&" and find(code, begin, "||"))
    cuts = [] if binds_less else find(code, begin, operator)
    return [Guard(last - len(code[first:last].lstrip()), len(code[:last].rstrip()),
                  operator == "||")
            for first, last in zip([begin] + [cut + 2 for cut in cuts], [*cuts, end], strict=True)]


def guards_of(text: str) -> list[Guard]:
    """The guards in the text of one function, in their order."""
    code = NOT_CODE.sub(lambda found: re.sub(r"\S", " " if found[0][0] == "/" else "_", found[0]),
                        text)
    guards = []
    for found in re.finditer(r"\bif \(", code):
        end = max(outside_brackets(code, found.end()))
        has_braces = code[end + 1:].lstrip().startswith("{")
        body = code[end + 1:find(code, end + 1, "}" if has_braces else ";")[0] + 1]
        begin = max([found.end() - 1, *find(code, found.end(), ";")]) + 1
        declares = find(code[:end], begin, " = ") or find(code[:end], begin, " =\n")
        if REFUSAL.search(body) and not declares:
            guards += operands(code, begin, end, "||")
    for found in re.finditer(r"\breturn ", code):
        conjuncts = operands(code, found.end(), find(code, found.end(), ";")[0], "&&")
        if len(conjuncts) > 1:
            guards += conjuncts
    return sorted(guards, key=lambda guard: guard.begin)


def condition(text: str, guard: Guard) -> str:
    """The guard's text in one line."""
    return " ".join(re.sub(r"//[^\n]*", "", text[guard.begin:guard.end]).split())


def instrumented(text: str, guards: list[Guard], objects: list[str]) -> str:
    """The function, with each guard passed through its object of planted.h. No line moves."""
    insertions = []
    for guard, name in zip(guards, objects, strict=True):
        negation = "" if guard.refuses_if else "!"
        insertions += [(guard.begin, f"{negation}{name}.Refuses({negation}bool("),
                       (guard.end, "))")]
    for at, insertion in sorted(insertions, reverse=True):
        text = text[:at] + insertion + text[at:]
    return text
