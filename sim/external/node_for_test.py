"""Nodes for exec_test.py. The first argument names the class, and the others go to it."""

import json
import random
import sys
from collections import defaultdict
from typing import Any

Json = dict[str, Any]
TIMEOUT = 10_000
ARGUMENTS = sys.argv[2:]


class Mute:
    hello: Json = {"claims": ["Agreement"]}

    def __init__(self, init: Json, out: Json) -> None:
        self.me = init["node"]
        self.peers = [node for node in range(init["nodes"]) if node != self.me]

    def tell(self, out: Json, key: str = "send", **body: Any) -> None:
        out[key] += [{"to": peer, "body": {"type": "Ping", **body}} for peer in self.peers]

    def timer(self, event: Json, out: Json) -> None:
        pass

    def call(self, event: Json, out: Json) -> None:
        pass

    def message(self, event: Json, out: Json) -> None:
        pass


class Polite(Mute):
    hello: Json = {}

    def call(self, event: Json, out: Json) -> None:
        out["reply"].append({"id": event["id"]})


class Restless(Polite):
    def __init__(self, init: Json, out: Json) -> None:
        super().__init__(init, out)
        self.timer(init, out)

    def timer(self, event: Json, out: Json) -> None:
        out["wake"] = 0


class Watch(Polite):
    """Numbers its messages, and fails at each fault that its first argument does not list."""

    hello = {"tolerates": "".join(ARGUMENTS[1:]).replace(",", " ").split()}

    def __init__(self, init: Json, out: Json) -> None:
        super().__init__(init, out)
        self.life, self.sent = init["random"], 0
        self.seen: dict[Any, list[int]] = defaultdict(list)
        out["write"].append("started")
        if init["disk"]:
            self.note("restart", out)
        self.timer(init, out)

    def note(self, fault: str, out: Json) -> None:
        if fault not in ARGUMENTS[0]:
            out["fail"] = fault

    def timer(self, event: Json, out: Json) -> None:
        self.sent += 1
        self.tell(out, life=self.life, number=self.sent)
        out["wake"] = event["now"] + TIMEOUT // 2

    def message(self, event: Json, out: Json) -> None:
        seen, number = self.seen[event["from"], event["body"]["life"]], event["body"]["number"]
        if number in seen:
            self.note("duplication", out)
        elif number < max(seen, default=0):
            self.note("reordering", out)
        elif number > max(seen, default=0) + 1 and "reordering" not in ARGUMENTS[0]:
            self.note("loss", out)
        seen.append(number)


class Count(Polite):
    """Stores each number that it sends, so that it never sends one twice."""

    hello = {"tolerates": ["loss", "restart"]}

    def __init__(self, init: Json, out: Json) -> None:
        super().__init__(init, out)
        self.count = max(init["disk"], default=0)
        self.last: dict[int, int] = defaultdict(int)

    def call(self, event: Json, out: Json) -> None:
        super().call(event, out)
        self.count += 1
        out["write"].append(self.count)
        self.tell(out, ARGUMENTS[0], count=self.count)

    def message(self, event: Json, out: Json) -> None:
        if event["body"]["count"] <= self.last[event["from"]]:
            out["fail"] = "a peer counts again"
        self.last[event["from"]] = event["body"]["count"]


class Sign(Polite):
    """Passes signed notes on, and fails if one in its own name is not what it has signed."""

    hello = {"tolerates": ["byzantine"]}

    def __init__(self, init: Json, out: Json) -> None:
        super().__init__(init, out)
        self.text = init["random"]

    def call(self, event: Json, out: Json) -> None:
        super().call(event, out)
        self.tell(out, note={"signer": self.me, "author": self.me, "text": self.text})

    def message(self, event: Json, out: Json) -> None:
        note = event["body"]["note"]
        author = note["signer" if ARGUMENTS[0] == "checked" else "author"]
        if author == self.me and note["text"] != self.text:
            out["fail"] = "forged"
        elif author == event["from"]:
            out["send"].append({"to": author, "body": event["body"]})


class Local(Mute):
    """Keeps its keys to itself, and sends heartbeats."""

    hello = {"workload": "lin-kv"}

    def __init__(self, init: Json, out: Json) -> None:
        super().__init__(init, out)
        self.values: dict[int, int] = {}
        self.timer(init, out)

    def timer(self, event: Json, out: Json) -> None:
        self.tell(out)
        out["wake"] = event["now"] + TIMEOUT // 4

    def call(self, event: Json, out: Json) -> None:
        op = event["op"]
        if op["type"] == "write":
            self.values[op["key"]] = op["value"]
        value = False if op["type"] == "cas" else self.values.get(op["key"])
        out["reply"].append({"id": event["id"], "value": value})


class Shared(Mute):
    """Passes every operation to node 0, which has the keys."""

    hello = {"workload": "lin-kv", "tolerates": ["byzantine"], "claims": ["Linearizability"]}

    def __init__(self, init: Json, out: Json) -> None:
        super().__init__(init, out)
        self.values: dict[int, int] = {}

    def call(self, event: Json, out: Json) -> None:
        out["send"].append({"to": 0, "body": {**event, "type": "Ping"}})

    def message(self, event: Json, out: Json) -> None:
        body = event["body"]
        if "op" not in body:
            out["reply"].append({"id": body["id"], "value": body["value"]})
            return
        op = body["op"]
        value: Any = self.values.get(op["key"])
        if op["type"] == "cas":
            value = value == op["from"]
        if op["type"] == "write" or value is True:
            self.values[op["key"]] = op.get("value", op.get("to"))
        answer = {"type": "Ping", "id": body["id"], "value": value}
        out["send"].append({"to": event["from"], "body": answer})


class Chatty(Mute):
    """Fails at a call. Before that it sends many messages, except with one seed in eight."""

    hello = {"timeout": 10 * TIMEOUT}

    def __init__(self, init: Json, out: Json) -> None:
        super().__init__(init, out)
        for number in range(init["seed"] % 8 * 50 if self.me == 0 else 0):
            self.tell(out, number=number)

    def call(self, event: Json, out: Json) -> None:
        if event["now"] > TIMEOUT // 2:
            out["fail"] = "called"


class Report(Polite):
    """Counts each call twice. With `forgetful` it stores nothing."""

    hello = {"tolerates": ["byzantine"] if "byzantine" in ARGUMENTS else ["loss", "restart"]}

    def __init__(self, init: Json, out: Json) -> None:
        super().__init__(init, out)
        self.count = max(init["disk"], default=0)
        out["state"] = {"count": self.count}

    def call(self, event: Json, out: Json) -> None:
        super().call(event, out)
        self.count += 2
        out["state"] = [{"count": self.count - 1}, {"count": self.count}]
        if "forgetful" not in ARGUMENTS:
            out["write"].append(self.count)


class Decide(Polite):
    """Decides what it is asked, plus its argument, in a slot of its own."""

    hello = {"claims": ["Agreement"]} if "unclaimed" in ARGUMENTS else {
        "claims": ["Validity"]} if "claimed" in ARGUMENTS else {}

    def call(self, event: Json, out: Json) -> None:
        super().call(event, out)
        value = event["op"]["value"] + int(ARGUMENTS[0])
        out["decide"].append({"slot": event["id"], "value": value})


class Everyone(Mute):
    """Answers a call once all nodes have heard of it."""

    hello = {"permanent_failures": ARGUMENTS == ["permanent"]}

    def __init__(self, init: Json, out: Json) -> None:
        super().__init__(init, out)
        self.heard: dict[int, set[int]] = defaultdict(set)

    def call(self, event: Json, out: Json) -> None:
        self.tell(out, id=event["id"], origin=self.me)

    def message(self, event: Json, out: Json) -> None:
        body = event["body"]
        if body["origin"] != self.me:
            out["send"].append({"to": event["from"], "body": body})
            return
        self.heard[body["id"]].add(event["from"])
        if len(self.heard[body["id"]]) == len(self.peers):
            out["reply"].append({"id": body["id"]})


class Operate(Shared):
    """Has two operations of its own. With `fail`, it cannot remove a node that it has added."""

    hello = {
        "workload": "lin-kv" if "beside" in ARGUMENTS else None,
        "claims": ["Linearizability"] if "beside" in ARGUMENTS else None,
        "operations": [{"type": "add", "node": "$node", "key": 0, "value": "$value"},
                       {"type": "remove", "nodes": ["$node"]}],
    }

    def __init__(self, init: Json, out: Json) -> None:
        super().__init__(init, out)
        self.added: set[int] = set()

    def call(self, event: Json, out: Json) -> None:
        op = event["op"]
        if op["type"] == "add":
            assert op["node"] in [self.me, *self.peers] and op["value"] > 0
            self.added.add(op["node"])
        elif op["type"] != "remove":
            return super().call(event, out)
        elif "fail" in ARGUMENTS and op["nodes"][0] in self.added:
            out["fail"] = "added"
        out["reply"].append({"id": event["id"], "value": "done"})


class Panic(Polite):
    """Exits as a Rust program does, with one of two messages."""

    def __init__(self, init: Json, out: Json) -> None:
        super().__init__(init, out)
        cause = "the term is stale" if init["seed"] % 2 else "entry 17 is missing"
        sys.exit(f"thread 'main' (4711) panicked at src/main.rs:{self.me}:5:\n{cause}\n"
                 "note: run with `RUST_BACKTRACE=1` environment variable to display a backtrace")


class Mistake(Polite):
    hellos: dict[str, Json] = {
        "hello": {"tolerates": ["los"]},
        "background": {"background": ["Pign"]},
        "operation": {"operations": ["add"]},
        "taken": {"operations": [{"type": "propose"}]},
        "idle": {"workload": None},
        "markup": {"claims": ["Agreement"]},
        "permanent": {"permanent_failures": "no"},
    }
    hello = hellos.get("".join(ARGUMENTS), {})
    calls = 0

    def call(self, event: Json, out: Json) -> None:
        super().call(event, out)
        Mistake.calls += 1
        markup = "</script><b>\x1b[31m\x9b31m"
        mistake = ARGUMENTS[0]
        if mistake == "shuffle":
            random.shuffle(self.peers)
            self.tell(out, **dict(random.sample([("a", 1), ("b", 2), ("c", 3)], 3)))
        elif mistake == "markup":
            self.tell(out, text=markup)
            out["decide"].append({"slot": markup, "value": markup})
        elif mistake in ("print", "twice"):
            print("debug" if mistake == "print" else json.dumps(out))
        elif mistake == "no_flush":
            sys.stdin.readline()
        elif mistake == "raise":
            raise KeyError("term")
        while mistake == "spin":
            pass
        answers: dict[str, Json] = {
            "key": {"snd": []},
            "swap": {"sned": []},
            "receiver": {"send": [{"to": 99, "body": {"type": "Ping"}}]},
            "type": {"send": [{"to": 0, "body": {"type": "Pong"}}]},
            "state": {"state": [1]},
            "shape": {"send": {"to": 0}},
            "oversized": {"write": ["x" * (17 << 20 if mistake == "oversized" else 0)]},
            "random": {"write": [random.random()]},
            "stale": {"write": [Mistake.calls]},
        }
        out.update(answers.get(mistake, {}))

    def message(self, event: Json, out: Json) -> None:
        if "text" in event["body"]:
            out["fail"] = event["body"]["text"]


def main() -> None:
    kind = globals()[sys.argv[1].title()]
    node = None
    for line in sys.stdin:
        event = json.loads(line)
        out: Json = defaultdict(list, step=event["step"])
        if event["event"] == "hello":
            out.update({"types": ["Ping"], "workload": "propose", "timeout": TIMEOUT, **kind.hello})
        elif event["event"] == "init":
            node = kind(event, out)
        else:
            getattr(node, event["event"])(event, out)
        print(json.dumps(out), flush=True)


if __name__ == "__main__":
    main()
