"""Binaries and tests over the simulator's own build of core.

That build contains the planted bugs of this folder's tables and the rare-event
points of core/base/rare_event.h. The simulator and its tests use it, so that each of their
files is compiled once; the node does not, and so contains none of them.
.ci/hashes compares the two builds.
"""

load("//third_party/unity:unity.bzl", "unity_tests")

def _with_mutants_impl(settings, _attr):
    return {"//command_line_option:copt": settings["//command_line_option:copt"] + [
        "-DDISTDB_MUTANTS",
        "-DDISTDB_RARE_EVENTS",
    ]}

_with_mutants = transition(
    implementation = _with_mutants_impl,
    inputs = ["//command_line_option:copt"],
    outputs = ["//command_line_option:copt"],
)

def _impl(ctx):
    executable = ctx.actions.declare_file(ctx.label.name)
    ctx.actions.symlink(
        output = executable,
        target_file = ctx.executable.binary,
        is_executable = True,
    )
    runfiles = ctx.runfiles([executable], collect_data = True)
    return [DefaultInfo(
        executable = executable,
        runfiles = runfiles.merge(ctx.attr.binary[0][DefaultInfo].default_runfiles),
    )]

_ATTRS = {
    "binary": attr.label(
        mandatory = True,
        executable = True,
        cfg = _with_mutants,
    ),
    "data": attr.label_list(allow_files = True),
    "_allowlist_function_transition": attr.label(
        default = "@bazel_tools//tools/allowlists/function_transition_allowlist",
    ),
}

binary_with_mutants = rule(
    implementation = _impl,
    attrs = _ATTRS,
    executable = True,
)

_program_test = rule(
    implementation = _impl,
    attrs = _ATTRS,
    test = True,
)

def cc_test_with_mutants(name, srcs, deps, **kwargs):
    """A cc_test over the simulator's build of core.

    Args:
      name: as in cc_test.
      srcs: as in cc_test.
      deps: as in cc_test.
      **kwargs: what else a test may have: size, timeout, data, args, tags.
    """
    native.cc_binary(
        name = name + "_program",
        testonly = True,
        srcs = srcs,
        tags = ["manual"],
        deps = deps,
    )
    _program_test(
        name = name,
        binary = ":" + name + "_program",
        **kwargs
    )

def unity_tests_with_mutants(name, **kwargs):
    """The same as unity_tests, over the simulator's build of core."""
    unity_tests(name = name, wrapper = binary_with_mutants, **kwargs)
