"""The names that other people's programs rely on, their file, and the rule for removing one.

An interface maps each kind to its owners, and each owner to its members. For example, the kind
"command" has the owner `ctl audit` with the member `--actor`. Each owner and each member is an
entry. Its name is what a changelog would call it: `ctl audit --actor`, or `gateway.tls.cert_file`.
"""

import re
import textwrap
from collections import defaultdict

HEADER = """\
# What programs may rely on in this version. `make record` has derived it, so never edit it.
# A line names owners, and after the colon the members that each has. `=` lists allowed values.
# An indented line continues the one above.
"""
DOTTED_KINDS = {"server setting", "site setting", "chart value", "load test result"}


def new_interface():
    return defaultdict(lambda: defaultdict(set))


def format_members(members):
    values = defaultdict(list)
    for member in sorted(members):
        name, _, value = member.partition("=")
        values[name] += [value] if value else []
    return " ".join(f"{name}={'|'.join(own)}".rstrip("=") for name, own in values.items())


def parse_members(text):
    members = set()
    for word in text.split():
        name, _, values = word.partition("=")
        members |= {name, *(f"{name}={value}" for value in values.split("|") if value)}
    return members - {""}


def format_interface(interface):
    lines = [HEADER]
    for kind, owners in interface.items():
        rows = defaultdict(list)
        for owner, members in sorted(owners.items()):
            rows[format_members(members) or (owner,)].append(owner)

        lines.append(f"[{kind}]")
        for members, names in rows.items():
            line = ", ".join(names) + (f": {members}" if isinstance(members, str) else "")
            lines += textwrap.wrap(
                line, 120, subsequent_indent="  ", break_on_hyphens=False, break_long_words=False
            )
        lines.append("")
    return "\n".join(lines)


def parse_interface(text):
    interface = new_interface()
    for line in text.replace("\n  ", " ").splitlines():
        if line.startswith("["):
            owners = interface[line.strip("[]")]
        elif line and not line.startswith("#"):
            names, _, members = line.partition(": ")
            for owner in names.split(", "):
                owners[owner] |= parse_members(members)
    return interface


def list_entries(interface):
    """A set of (kind, name)."""
    entries = set()
    for kind, owners in interface.items():
        separator = "." if kind in DOTTED_KINDS else " "
        for owner, members in owners.items():
            entries.add((kind, owner))
            for member in members:
                is_joined = member.startswith("=") or not owner
                entries.add((kind, owner + ("" if is_joined else separator) + member))
    return {(kind, name) for kind, name in entries if name}


def list_splits(name):
    """Each way to cut a name into an outer and an inner part."""
    return [(name[: cut.start()], name[cut.end() :]) for cut in re.finditer(r"[ .=]", name)]


def normalize(name):
    """Drops what no program depends on, such as the name of a path's parameter."""
    name = re.sub(r"\{[^}]*\}", "{}", name)
    return " ".join(name.removeprefix("frontdesk ").replace("[]", "").split())


def list_later_changes(changelog, release):
    """For each item or paragraph of the versions after `release`, the set of its `code spans`."""
    changes = []
    for entry in re.split(r"^## ", changelog, flags=re.M)[1:]:
        version = tuple(map(int, re.match(r"(\d+)\.(\d+)\.(\d+)", entry).groups()))
        if version > release:
            for item in re.split(r"\n(?=\n| *- |\d+\. |\|)", entry):
                changes.append({normalize(span) for span in re.findall(r"`([^`]+)`", item)})
    return changes


def is_named(name, changes):
    ways = [{name}, *map(set, list_splits(name))]
    return any({normalize(part) for part in way} <= spans for way in ways for spans in changes)


def find_silent_removals(recorded, current, changes):
    """The entries that have gone, although no change names them."""
    present = {(kind, normalize(name)) for kind, name in list_entries(current)}
    gone = {
        entry for entry in list_entries(recorded) if (entry[0], normalize(entry[1])) not in present
    }

    silent = []
    for kind, name in sorted(gone):
        # One line about a command also covers its flags and its output.
        owner_kinds = [kind, "command"] if kind == "JSON output" else [kind]
        outer_names = [name, *(outer for outer, _ in list_splits(name))]
        owners = {(one, outer) for one in owner_kinds for outer in outer_names} - {(kind, name)}
        if not owners & gone and not is_named(name, changes):
            silent.append((kind, name))
    return silent
