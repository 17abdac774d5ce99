"""Checkers for exec_test.py. The argument names the rule, or the mistake."""

import json
import random
import sys
from typing import Any

Json = dict[str, Any]
KIND = sys.argv[1]


def answer_hello() -> Json:
    mistakes: dict[str, Json] = {
        "nothing": {"properties": []},
        "name": {"properties": ["two words"]},
        "refuse": {"error": "no rules.txt; create it"},
    }
    return mistakes.get(KIND, {"properties": ["Agreement", "Grows"], "not_checked": ["Later"]})


def answer_state() -> Json:
    if KIND == "raise":
        raise KeyError("count")
    if KIND == "print":
        print("debug")
    while KIND == "spin":
        pass
    mistakes: dict[str, Json] = {
        "undeclared": {"violated": "Other", "reason": "it is"},
        "no_reason": {"violated": "Grows"},
        "random": {"violated": "Grows", "reason": str(random.random())},
        "error": {"error": "`count` is no number"},
        "markup": {"violated": "Grows", "reason": "first \x1b[31m\nsecond"},
    }
    return mistakes.get(KIND, {})


def main() -> None:
    counts: dict[int, int] = {}
    honest: list[int] = []
    for line in sys.stdin:
        event = json.loads(line)
        out: Json = {}
        if event["event"] == "hello":
            out = answer_hello()
        elif event["event"] == "run":
            counts, honest = {}, event["honest"]
        elif event["event"] == "end":
            out = {"skipped": KIND == "skip"}
            if KIND == "end":
                out = {"violated": "Grows", "reason": "the run is over"}
        elif event["event"] == "state":
            node, count = event["node"], event["state"]["count"]
            assert node in honest
            out = answer_state()
            limit = {"small": 2, "by_one": counts.get(node, 0) + 1}.get(KIND, sys.maxsize)
            if not counts.get(node, 0) <= count <= limit:
                out = {"violated": "Grows", "reason": f"p{node} has a wrong count: {count}"}
            counts[node] = count
        print(json.dumps({"step": event["step"], **out}), flush=True)


if __name__ == "__main__":
    main()
