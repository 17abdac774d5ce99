"""The Debian package."""

def _impl(ctx):
    package = ctx.actions.declare_file("distdb.deb")
    parts = [ctx.file.service, ctx.file.spec_checker, ctx.file.licenses]
    parts += ctx.files.examples + ctx.files.files
    ctx.actions.run(
        executable = ctx.executable.script,
        inputs = parts,
        tools = [ctx.executable.distdb, ctx.executable.sim],
        outputs = [package],
        arguments = [
            package.path,
            ctx.executable.distdb.path,
            ctx.executable.sim.path,
        ] + [file.path for file in parts],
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
        "licenses": attr.label(mandatory = True, allow_single_file = True),
        "script": attr.label(
            mandatory = True,
            executable = True,
            allow_single_file = True,
            cfg = "exec",
        ),
        "service": attr.label(mandatory = True, allow_single_file = True),
        "sim": attr.label(mandatory = True, executable = True, cfg = "target"),
        "spec_checker": attr.label(mandatory = True, allow_single_file = True),
    },
)
