"""The container image."""

def _impl(ctx):
    archive = ctx.actions.declare_file("distdb.tar")
    ctx.actions.run(
        executable = ctx.executable.script,
        # It has the time of the build, or SOURCE_DATE_EPOCH, which becomes the version.
        inputs = [ctx.version_file],
        tools = [ctx.executable.distdb, ctx.executable.sim],
        outputs = [archive],
        arguments = [
            archive.path,
            ctx.version_file.path,
            ctx.executable.distdb.path,
            ctx.executable.sim.path,
        ],
        # It copies this machine's libraries, which no cache key covers.
        execution_requirements = {"no-cache": "1"},
        mnemonic = "ContainerImage",
        use_default_shell_env = True,
    )
    return [DefaultInfo(files = depset([archive]), runfiles = ctx.runfiles([archive]))]

image = rule(
    implementation = _impl,
    attrs = {
        "distdb": attr.label(mandatory = True, executable = True, cfg = "target"),
        "script": attr.label(
            mandatory = True,
            executable = True,
            allow_single_file = True,
            cfg = "exec",
        ),
        "sim": attr.label(mandatory = True, executable = True, cfg = "target"),
    },
)
