"""An aspect that runs clang-tidy on C++ files, each in an action of its own, which Bazel caches.

`./bazelw build --config=tidy //net/...` uses it. The build compiles files in units, so this also
shows that each file compiles alone. For the files of unlinted.bzl it shows only that. Besides
`tidy`, there is an output group for each file, named by its path.
"""

load("//:.ci/unlinted.bzl", "UNLINTED")
load("//third_party/unity:unity.bzl", "UnityInfo")

_UNLINTED = {path: None for path in UNLINTED}

# OUTPUT COMMAND...: what is found is shown, with paths from the root of the repository.
_COMMAND = '"${@:2}" >"$1" 2>&1 || ' + \
           '{ sed "s|$PWD/||; s|^[.]/||; / generated[.]$/d" "$1"; exit 1; }'

def _files(rule):
    files = getattr(rule.files, "srcs", []) + getattr(rule.files, "hdrs", [])
    for source in getattr(rule.attr, "srcs", []):
        if UnityInfo in source:
            files = [file for file in files if file.owner != source.label]
            files += source[UnityInfo].sources
    return files

def _command(path, header):
    flags = ["-xc++"]
    if path == "sim/campaign/results_file.cc":
        flags.append("-fdelayed-template-parsing")  # For RapidJSON, as in .bazelrc.
    if path in _UNLINTED:
        return ["clang++-22", "-fsyntax-only"] + flags + [path]
    return ["clang-tidy-22", "--quiet", "--header-filter=" + header, path, "--"] + flags

def _flags(ctx):
    escaped = getattr(ctx.rule.attr, "local_defines", [])
    defines = ["-D" + each.replace("\\", "") for each in escaped]
    return defines + ctx.fragments.cpp.copts + ctx.fragments.cpp.cxxopts + [
        "-iquote.",
        "-iquote" + ctx.bin_dir.path,
        "-includecstdint",  # As in .bazelrc.
        "-w",  # The compiler's own warnings are the build's affair.
        "-Xclang",
        "-analyzer-config",
        "-Xclang",
        "mode=shallow",  # The deep one takes several times as long.
    ]

def _tidy_impl(_target, ctx):
    rule = ctx.rule
    if not rule.kind.startswith("cc_"):
        return []
    files = _files(rule)
    paths = [file.path for file in files if file.is_source and file.extension in ("cc", "h")]
    inputs = depset([ctx.file._config] + files, transitive = [
        dep[CcInfo].compilation_context.headers
        for dep in getattr(rule.attr, "deps", [])
        if CcInfo in dep
    ])
    groups = {}
    for path in sorted(paths):  # A source comes before its header.
        stem = path.rpartition(".")[0]
        source = stem + ".cc"
        if source in groups and (path in _UNLINTED or source not in _UNLINTED):
            groups[path] = groups[source]  # A header is checked with its source.
            continue
        output = ctx.actions.declare_file("%s.tidy/%s" % (ctx.label.name, path))
        groups[path] = depset([output])
        header = "^$" if stem + ".h" in _UNLINTED else "/" + stem + ".h$"
        ctx.actions.run_shell(
            mnemonic = "ClangTidy",
            progress_message = "Checking " + path,
            inputs = inputs,
            outputs = [output],
            command = _COMMAND,
            arguments = [output.path] + _command(path, header) + _flags(ctx),
            use_default_shell_env = True,
        )
    return [OutputGroupInfo(tidy = depset(transitive = groups.values()), **groups)]

tidy = aspect(
    implementation = _tidy_impl,
    attrs = {"_config": attr.label(allow_single_file = True, default = "//:.clang-tidy")},
    fragments = ["cpp"],
)
