"""The Debian package."""

def _impl(ctx):
    package = ctx.actions.declare_file("distdb.deb")
    ctx.actions.run(
        executable = ctx.executable.script,
        inputs = ctx.files.files + ctx.files.examples + [ctx.file.service],
        tools = [ctx.executable.distdb, ctx.executable.sim],
        outputs = [package],
        arguments = [
            package.path,
            ctx.executable.distdb.path,
            ctx.executable.sim.path,
            ctx.file.service.path,
        ] + [file.path for file in ctx.files.examples + ctx.files.files],
        mnemonic = "DebianPackage",
        use_default_shell_env = True,
    )
    return [DefaultInfo(files = depset([package]))]

deb = rule(
    implementation = _impl,
    attrs = {
        "distdb": attr.label(mandatory = True, executable = True, cfg = "target"),
        "examples": attr.label_list(allow_files = True),
        "files": attr.label_list(allow_files = True),
        "script": attr.label(
            mandatory = True,
            executable = True,
            allow_single_file = True,
            cfg = "exec",
        ),
        "service": attr.label(mandatory = True, allow_single_file = True),
        "sim": attr.label(mandatory = True, executable = True, cfg = "target"),
    },
)
