"""Records what programs may rely on in a version.

record.py FILE BINARY SOURCE_FOLDER
"""

import sys
import tempfile
from pathlib import Path

from declarations import Build, derive_declared_interface
from interface import format_interface
from json_output import add_json_output


def derive_interface(build):
    interface = derive_declared_interface(build)
    with tempfile.TemporaryDirectory() as folder:
        Path(folder).chmod(0o711)
        add_json_output(interface, build, Path(folder))
    return interface


def drop_inherited_flags(commands):
    """The help repeats the flags of `ctl` for each of its commands, but one record is enough."""
    for name in sorted(commands, reverse=True):
        commands[name] -= commands.get(name.rpartition(" ")[0], set())


if __name__ == "__main__":
    file, binary, source = (Path(argument).resolve() for argument in sys.argv[1:])
    interface = derive_interface(Build(binary, source))
    drop_inherited_flags(interface["command"])
    file.write_text(format_interface(interface))
