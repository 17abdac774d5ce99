#!/usr/bin/env python3.15
"""What plant.py makes of a table, and what it refuses."""

import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

PLANT = Path(sys.argv.pop(1)).resolve()

SOURCE = """\
#include "core/sum.h"

namespace distdb {

Sum::Sum(int start)
    : sum_(start) {}

int Sum::Get() const { return sum_; }

void Sum::Add(int number) {
  if (number < 0) return;
  sum_ += number;
  ++count_;
}

class Local {
 public:
  int Short() const { return one_; }
  int Long(int a,
           int b) const {
    return a + b;
  }
};
}  // namespace distdb
"""

HEAD = "bug: {}\nwhat: it does wrong\nbreaks: Sums\n"


def table(*places: str, name: str = "wrong") -> str:
    return HEAD.format(name) + "".join("@@ core/sum.cc\n" + place for place in places) + "\n"


class PlantTest(unittest.TestCase):
    def plant(self, *tables: str) -> tuple[str, str]:
        """Returns the copy, and what was refused."""
        with tempfile.TemporaryDirectory() as folder:
            names = [f"{number}.diff" for number in range(len(tables))]
            for name, text in zip(names, tables, strict=True):
                Path(folder, name).write_text(text)
            Path(folder, "sum.cc").write_text(SOURCE)
            done = subprocess.run(
                [PLANT, "copy", *names, "--", "core/sum.cc", "sum.cc", "copy.cc"],
                cwd=folder, text=True, capture_output=True, check=False,
            )
            self.assertEqual(done.returncode, 1 if done.stderr else 0)
            copy = Path(folder, "copy.cc")
            return copy.read_text() if copy.exists() else "", done.stderr

    def test_a_function_has_a_body_for_each_bug(self) -> None:
        copy, refused = self.plant(
            table("-  sum_ += number;\n+  sum_ -= number;\n", name="subtracts"),
            table("-  sum_ += number;\n", "   ++count_;\n+  ++count_;\n", name="counts_only"),
        )
        self.assertEqual(refused, "")
        self.assertEqual(copy.count("planted_bug =="), 2)
        self.assertEqual(copy.count("sum_ += number;"), 1)
        self.assertEqual(copy.count("sum_ -= number;"), 1)
        self.assertEqual(copy.count("++count_;"), 4)

    def test_the_marked_line_goes_whichever_side_its_neighbour_is_on(self) -> None:
        for place in ("-  sum_ += number;\n   ++count_;\n",
                      "   if (number < 0) return;\n-  sum_ += number;\n"):
            copy, _ = self.plant(table(place))
            counts = [copy.count(line) for line in ("number < 0", "sum_ += number", "++count_")]
            self.assertEqual(counts, [2, 1, 2])

    def test_the_compiler_names_the_real_lines(self) -> None:
        copy, _ = self.plant(table("-  sum_ += number;\n+  sum_ -= number;\n"))
        self.assertIn('#line 6 "0.diff"\n  sum_ -= number;\n#line 13 "core/sum.cc"\n  ++count_;',
                      copy)

    def test_a_function_of_one_line_and_a_constructor(self) -> None:
        copy, refused = self.plant(
            table("-int Sum::Get() const { return sum_; }\n+int Sum::Get() const { return 0; }\n"),
            table("-    : sum_(start) {}\n+    : sum_(start) {\n+  ++sum_;\n+}\n", name="more"),
        )
        self.assertEqual(refused, "")
        self.assertIn(" return 0; \n", copy)
        self.assertIn("  ++sum_;\n", copy)

    def test_methods_that_are_defined_inside_a_class(self) -> None:
        copy, refused = self.plant(
            table("-  int Short() const { return one_; }\n+  int Short() const { return 2; }\n"),
            table("-    return a + b;\n+    return a - b;\n", name="subtracts"),
        )
        self.assertEqual(refused, "")
        self.assertRegex(copy, r"(?s)Short.*planted_bug.*return 2;.*return one_;"
                               r".*Long.*planted_bug.*a - b;.*a \+ b;")

    def test_what_does_not_fit_is_refused_in_one_line(self) -> None:
        for places, why in (
            (["-  sum_ *= number;\n"], "4: core/sum.cc does not contain the lines of this hunk"),
            (["-\n"], "4: the hunk matches core/sum.cc 5 times; add a context line"),
            (["   ++count_;\n"], "4: the hunk changes nothing: no line starts with - or +"),
            (["-  sum_ += number;\n", "   sum_ += number;\n-  ++count_;\n"], ""),
            (["-  sum_ += number;\n", "-  sum_ += number;\n-  ++count_;\n"],
             "6: the hunk overlaps another hunk of the same mutant"),
            (["-namespace distdb {\n"], "4: a hunk must stay within the body of one function"),
            (["-void Sum::Add(int number) {\n+void Sum::Add(int) {\n"],
             "4: a hunk must stay within the body of one function"),
            (["- sum_ += number;\nsum_ -= number;\n"],
             "6: expected `bug: NAME`, a header line (what, breaks, mode, needs, elusive, test, "
             "seed), `@@ FILE`, or a patch line that starts with a space, - or +"),
        ):
            with self.subTest(places=places):
                _, refused = self.plant(table(*places))
                self.assertEqual(refused, f"0.diff:{why}\n" if why else "")

    def test_a_bug_says_what_it_is(self) -> None:
        place = "@@ core/sum.cc\n-  sum_ += number;\n"
        for text, why in (
            (table("-  ++count_;\n") * 2, "7: wrong is already defined at 0.diff:1"),
            ("bug: x\nwhat: y\n" + place, "1: x has no line `breaks: …`"),
            ("bug: x\nwhat: y\nbreaks: Sums\n", "1: x has no line `@@ FILE`"),
            ("bug: Not this\n" + place, "1: a name must match [a-z][a-z0-9_]*"),
            ("bug: x\nwhat: y\nbreaks: Sums\nseed: 1e3\n" + place,
             "1: the seed of x must be a number"),
        ):
            with self.subTest(text=text):
                self.assertEqual(self.plant(text)[1], f"0.diff:{why}\n")


if __name__ == "__main__":
    unittest.main()
