"""Copies of source files with the bugs that the tables of this folder plant in them."""

def _path(file):
    """What the tables call the file, also where distdb is an external repository."""
    return file.short_path[file.short_path.find("core/"):]

def _planted_impl(ctx):
    copies = []
    arguments = ["copy"] + [table.path for table in ctx.files._tables] + ["--"]
    for source in ctx.files.srcs:
        copy = ctx.actions.declare_file("planted/%s/%s" % (ctx.label.name, source.basename))
        copies.append(copy)
        arguments += [_path(source), source.path, copy.path]
    ctx.actions.run(
        executable = ctx.executable._plant,
        arguments = arguments,
        inputs = ctx.files.srcs + ctx.files._tables + [ctx.file._guards],
        outputs = copies,
        mnemonic = "Plant",
        progress_message = "Planting bugs in the sources of " + str(ctx.label.package),
        use_default_shell_env = True,
    )
    return [DefaultInfo(files = depset(copies))]

planted = rule(
    implementation = _planted_impl,
    attrs = {
        "srcs": attr.label_list(allow_files = [".cc"]),
        "_guards": attr.label(default = "//sim/mutants:guards.py", allow_single_file = True),
        "_plant": attr.label(
            default = "//sim/mutants:plant.py",
            allow_single_file = True,
            executable = True,
            cfg = "exec",
        ),
        "_tables": attr.label(default = "//sim/mutants:tables"),
    },
)
