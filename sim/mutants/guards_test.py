#!/usr/bin/env python3.15
"""Which conditions guards.py takes for guards."""

import unittest

import guards


def conditions(body: str) -> list[str]:
    return [guards.condition(body, guard) for guard in guards.guards_of(body)]


class GuardsTest(unittest.TestCase):
    def test_each_operand_of_a_refusal_is_a_guard(self) -> None:
        self.assertEqual(conditions("if (a || // b ||\n (c || d) || F(\"||\")) {\n S(); return; }"),
                         ["a", "(c || d)", 'F("||")'])
        self.assertEqual(conditions("if (auto s = F(); !s.ok()) return DataLossError(s);"),
                         ["!s.ok()"])
        self.assertEqual(conditions("return a && F(b && c);"), ["a", "F(b && c)"])

    def test_other_conditions_are_none(self) -> None:
        for body in ("if (a) F();", "if (a) return Handle(b);", "return a && b || c;",
                     "return a && b ? 1 : 2;", "if (auto p = F()) return;",
                     "if (auto p =\n F()) return;"):
            self.assertEqual(conditions(body), [], body)

    def test_a_disabled_guard_lets_the_function_go_on(self) -> None:
        body = "if (a) continue;\nreturn b && c;"
        self.assertEqual(guards.instrumented(body, guards.guards_of(body), ["x", "y", "z"]),
                         "if (x.Refuses(bool(a))) continue;\n"
                         "return !y.Refuses(!bool(b)) && !z.Refuses(!bool(c));")


if __name__ == "__main__":
    unittest.main()
