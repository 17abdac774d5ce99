"""The libraries of core, which have two builds.

A node is built from the sources as they stand. The simulator is built from copies of these that
also hold its planted bugs (sim/mutants/README.md).
"""

load("//sim/mutants:plant.bzl", "planted")
load("//third_party/unity:unity.bzl", "unity_library")

def _if_planted(then, otherwise = []):
    return select({"//sim/mutants:are_planted": then, "//conditions:default": otherwise})

def core_library(name, srcs, deps = [], **kwargs):
    """A unity_library of core.

    Args:
      name: as in cc_library.
      srcs: the .cc files.
      deps: as in cc_library.
      **kwargs: what else a cc_library may have.
    """
    planted(name = name + "_planted", srcs = srcs, tags = ["manual"])
    unity_library(
        name = name,
        srcs = _if_planted([name + "_planted"], srcs),
        # A mutant may leave a variable unused. The node's build shows the warnings that matter.
        copts = _if_planted(["-w"]),
        deps = deps + _if_planted(["//sim/mutants:planted"]),
        **kwargs
    )
