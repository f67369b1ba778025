"""Renders the files that repeat what --help of op-conductor and conductorctl says: docs/reference/configuration.md, the environment
file of the package, the flags in op-conductor(8), docs/reference/conductorctl.md, conductorctl(1) and the shell completions."""
import pathlib
import re
import subprocess
import textwrap

from . import ctl_reference
from .files import Files, InputError

INERT = "ACCEPTED WITHOUT EFFECT"


def run_help(executable):
    return subprocess.run([executable, "--help"], check=True, capture_output=True, text=True).stdout


def part(text, heading):
    """The text below a heading of conductorctl's help."""
    if heading not in text:
        raise InputError(f"conductorctl --help has no '{heading.strip()}': build it again "
                         "(cmake --build --preset release)")
    return text.split(heading, 1)[1].split("\n\n", 1)[0]


def parse_flags(text):
    """[(group, [(name, argument, explanation, default, required, env)])]"""
    groups, flag = [], None
    for line in text.splitlines():
        if re.fullmatch(r"[A-Z][A-Z0-9 -]+:", line):
            groups.append((line[:-1], []))
            flag = None
        elif m := re.fullmatch(r"  --(\S+)(?: (\S+))?", line):
            flag = [m.group(1), m.group(2) or "", ""]
            groups[-1][1].append(flag)
        elif flag is not None and line.startswith("      "):
            flag[2] += (" " if flag[2] else "") + line.strip()
    result = []
    for group, flags in groups:
        rows = []
        for name, argument, text in flags:
            env = re.search(r"\[\$(\w+)\]", text)
            default = re.search(r"\(default: ([^)]*)\)", text)
            required = "(required)" in text
            plain = re.sub(r"\s*(\[\$\w+\]|\(default: [^)]*\)|\(required\))", "", text).strip()
            if env:
                rows.append((name, argument, plain, default.group(1) if default else "", required, env.group(1)))
        if rows:
            result.append((group, rows))
    return result


THE_FILE = """## The file

The configuration file has the syntax of a systemd `EnvironmentFile`: one `NAME=VALUE` per line, with optional quotes and
whitespace, and LF or CRLF line endings. If a variable appears twice, the last value applies.
`op-conductor --check --config FILE` reports the first error, or exits with 0. It rejects the following, because systemd would
ignore a line:

* `export` before a name, or a byte order mark (BOM) at the beginning of the file.
* A comment that ends with a backslash, directly above a variable.
* Whitespace or CRLF after a line continuation backslash, outside quotes.
* Any other line that is not `NAME=VALUE`.

`--check` also rejects likely mistakes that only cause a warning at startup: a comment after a value or inside the op-node command, a
backslash at the end of that command, and a URL with an invalid port. It does not check whether a port is free, whether the service's
users can access a file, or whether the other members accept a certificate.

The op-node command can span several lines:

    OP_CONDUCTOR_NODE_COMMAND="op-node \\
        --l2=http://127.0.0.1:8551 \\
        --rpc.enable-admin --rpc.addr=127.0.0.1"

## Values are literal

No shell reads the file, and the conductor expands nothing in it or in a flag. `~/raft` lies in a directory called `~` below the working
directory. The conductor uses such a value as it is, and warns at startup and in `--check`. `conductorctl reload`, `settings` and
`doctor` print the same warnings on stderr. They do not affect an exit code. If a value is invalid, the error names the likely cause.

| Warning | Examples |
|---|---|
| Text that a shell or a template should have replaced | `~/raft`, `$HOME`, `$(hostname)`, `%H`, `<api-key>`, `{{ .name }}` |
| Stray characters | Quotes, surrounding whitespace, a final comma, a carriage return, a no-break space, a typographic dash |
| A flag without its value | `--raft.server.id --paused` |
| A number or an address that reads differently than it looks | `050050` (octal), `010.0.0.1`, `10.0.1` |
| A name that sets nothing | `op_conductor_paused`, or `PAUSED` in the file |
| A [certificate that is not read](security.md#use-cert-manager-or-your-own-ca) | An indented PEM block |
| An [admin API that is open to the network](security.md#op-nodes-admin-api) | A managed op-node without `--rpc.addr` |

A managed op-node's command and variables are checked too, but not a hook or a script after `sh -c`, which a shell does read. If a
password in a URL causes a warning, percent-encode it. The scheme of a URL may be in upper case.

**Before you correct `--raft.storage.dir` on a node that has run, stop the node and move the directory.** Otherwise it starts with
empty storage. To correct `--raft.server.id`, [replace the node](../everyday.md#replace-a-node).
"""


def title(group):
    return group.capitalize().replace("Rpc", "RPC").replace("Op-node", "op-node")


def configuration(groups):
    out = ["# Configuration", "",
           "<!-- Generated by packaging/generate from op-conductor --help. Do not edit. -->", "",
           "Every flag has an environment variable: for `--rpc.port` it is `OP_CONDUCTOR_RPC_PORT`. You can also set the variables in",
           "the `--config` file. A flag takes precedence over the environment, and the environment over the file.",
           "", "*Reloads* marks a setting that `conductorctl reload` applies. All other settings require a restart, and so does disabling",
           "tokens or TLS. *Should match* marks a setting that should be the same on all members; `conductorctl doctor` reports",
           "differences. The contents of certificate files are [reloaded automatically](../access.md#issue-or-renew-a-certificate).",
           "The [glossary](glossary.md) defines the terms.", "", THE_FILE]
    for group, rows in groups:
        flags = {}  # flags with the same default and text share a row
        for name, argument, text, default, required, _ in rows:
            shown = "required" if required else f"`{default}`" if default else ""
            flags.setdefault((shown, text), []).append(f"`--{name}{' ' + argument if argument else ''}`")
        out += [f"## {title(group)}", "", "| flag | default | meaning |", "|---|---|---|"]
        out += [f"| {', '.join(names)} | {shown} | {text} |" for (shown, text), names in flags.items()]
        out.append("")
    return "\n".join(out)


def comment(text):
    return textwrap.fill(text, 120, initial_indent="# ", subsequent_indent="# ", break_on_hyphens=False)


def environment_file(groups):
    out = ["# /etc/op-conductor/op-conductor.env: the configuration of op-conductor.service.",
           "# To change an option, remove the # before its name and edit the value. Then run:",
           "# conductorctl reload", "# This applies the options marked \"Reloads\", and lists the changes that require: systemctl restart op-conductor", ""]
    for group, rows in groups:
        if group == INERT:
            continue
        out += [f"# ---- {title(group)} ----", ""]
        for name, _, text, default, required, env in rows:
            if name.startswith("override.") or name in ("config", "network", "rollup.config"):
                continue
            if name == "raft.storage.dir":
                default, required = "/var/lib/op-conductor", False
                out += [comment(text), f"{env}={default}", ""]
                continue
            out += [comment(text + (" Required." if required else "")), f"#{env}={default}", ""]
    return "\n".join(out)


def roff(text):
    text = text.replace("\\", "\\e").replace("-", "\\-")
    return "\\&" + text if text.startswith((".", "'")) else text


def man_page(groups, template):
    out = []
    for group, rows in groups:
        out.append(f".SS {roff(title(group))}")
        for name, argument, text, default, required, env in rows:
            argument_text = f" \\fI{roff(argument)}\\fR" if argument else ""
            out += [".TP", f"\\fB\\-\\-{roff(name).replace('-', '-' + chr(92) + ':')}\\fR{argument_text}", roff(text)]
            notes = (["Required."] if required else []) + ([f"Default: {roff(default)}."] if default else [])
            out.append(" ".join([*notes, "[$" + env.replace("_", "_\\:") + "]"]))
    return template.replace("@FLAGS@", "\n".join(out))


def ctl_commands(text):
    body = part(text, "Commands:\n")
    words = {}
    for line in body.splitlines():
        usage = line.strip().split("  ")[0].split()
        words.setdefault(usage[0], []).extend(w for argument in usage[1:] for w in argument.split("|") if w.islower())
    words["help"] = list(words)
    return words


def ctl_options(text):
    """{option: (value or "", [commands], meaning)}"""
    body = part(text, "Options of some commands:\n")
    rows = re.findall(r"^  (-\S+)(?: (\S+))? +([a-z, -]+?): (.*)$", body, re.M)
    options = {}
    for option, value, names, meaning in rows:
        options.setdefault(option, (value, [], meaning))[1].extend(names.split(", "))
        if options[option][2] != meaning:  # defaults differ among the commands
            options[option] = (*options[option][:2], options[option][2].partition(" (default")[0])
    return options


CTL_PATHS = ("bench-disk", "backup", "restore", "force-new-cluster", "--dir")  # commands whose argument is a directory


def bash_completion(groups, commands, options):
    flags = " ".join(f"--{row[0]}" for _, rows in groups for row in rows)
    cases = "\n".join(f"        {name}) COMPREPLY=($(compgen -W '{' '.join(sorted(set(subs)))}' -- \"$cur\")); return ;;"
                      for name, subs in commands.items() if subs)
    by_command = {}
    for option, (_, names, _) in options.items():
        for name in names:
            by_command.setdefault(name.split()[0], []).append(option)
    more = "\n".join(f"            {name}) words='{' '.join(dict.fromkeys(own))}' ;;" for name, own in sorted(by_command.items()))
    return f"""# bash completion of op-conductor and conductorctl. Generated by packaging/generate; do not edit.
_op_conductor() {{
    local cur=${{COMP_WORDS[COMP_CWORD]}}
    COMPREPLY=($(compgen -W '{flags} --check --help --version' -- "$cur"))
}}
complete -o default -F _op_conductor op-conductor

_conductorctl() {{
    local cur=${{COMP_WORDS[COMP_CWORD]}} prev=${{COMP_WORDS[COMP_CWORD - 1]}} word words='{' '.join(commands)}'
    case $prev in
        --rpc|--ca) COMPREPLY=($(compgen -f -- "$cur")); return ;;
        {'|'.join(CTL_PATHS)}) COMPREPLY=($(compgen -d -- "$cur")); return ;;
{cases}
        restart) COMPREPLY=($(compgen -W 'consensus healthd rpcd relay' -- "$cur")); return ;;
    esac
    for word in "${{COMP_WORDS[@]:1:COMP_CWORD-1}}"; do
        case $word in
            -*) ;;
{more}
            {'|'.join(sorted(set(commands) - set(by_command)))}) words='' ;;
        esac
    done
    COMPREPLY=($(compgen -W "--rpc --ca --json --yes --help --version $words" -- "$cur"))
}}
complete -F _conductorctl conductorctl
"""


def zsh_completion(commands, options):
    own = " \\\n    ".join(f"'{option}[{meaning}]{':' + value.lower() + ':' + ('_directories' if value == 'DIR' else '') if value else ''}'"
                          for option, (value, _, meaning) in options.items())
    return f"""#compdef conductorctl
# zsh completion of conductorctl. Generated by packaging/generate; do not edit.
_arguments '--rpc[URL or socket of the conductor]:url:_files' '--ca[CA for https]:file:_files' '--json[print JSON]' '--yes[do not ask]' '--help[show the help]' '--version[show the version]' \\
    {own} \\
    '1:command:({' '.join(commands)})' '*::argument:_default'
"""


def generate(root: pathlib.Path, bin_dir: pathlib.Path) -> Files:
    groups = parse_flags(run_help(bin_dir / "op-conductor"))
    ctl_help = run_help(bin_dir / "conductorctl")
    commands, options = ctl_commands(ctl_help), ctl_options(ctl_help)
    ctl_page, ctl_man_page = ctl_reference.render(bin_dir / "conductorctl")
    return {
        "docs/reference/conductorctl.md": ctl_page,
        "packaging/man/conductorctl.1": ctl_man_page,
        "docs/reference/configuration.md": configuration(groups),
        "packaging/debian/op-conductor.env": environment_file(groups),
        "packaging/man/op-conductor.8": man_page(groups, (root / "packaging/man/op-conductor.8.in").read_text()),
        "packaging/completion/op-conductor.bash": bash_completion(groups, commands, options),
        "packaging/completion/_conductorctl": zsh_completion(commands, options),
    }
