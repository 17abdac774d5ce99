"""A node for spec_test.py, whose states are Python expressions in its arguments.

  scripted_node.py FIRST NEXT [FAULT...]

It reports FIRST at each start, and NEXT at each call. They may use `me`, `n`, and `calls`, which
counts the calls since the start. It tolerates the faults that are listed.
"""

import json
import sys
from typing import Any


def main() -> None:
    first, following, *faults = sys.argv[1:]
    names: dict[str, int] = {}
    for line in sys.stdin:
        event = json.loads(line)
        out: dict[str, Any] = {"step": event["step"]}
        if event["event"] == "hello":
            out |= {"types": ["None"], "workload": "propose", "claims": ["Agreement"],
                    "timeout": 10_000, "tolerates": faults, "permanent_failures": False}
        elif event["event"] == "init":
            names = {"me": event["node"], "n": event["nodes"], "calls": 0}
            out["state"] = eval(first, names)
        elif event["event"] == "call":
            names["calls"] += 1
            out |= {"state": eval(following, names), "reply": [{"id": event["id"]}]}
        print(json.dumps(out), flush=True)


if __name__ == "__main__":
    main()
