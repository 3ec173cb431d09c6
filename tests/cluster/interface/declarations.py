"""Derives a version's interface from the declarations in its binaries and in its source files."""

import json
import re
import subprocess
from dataclasses import dataclass
from pathlib import Path

from interface import new_interface
from launcher import ENVIRONMENT

TEST_FILE = re.compile(r"\.test\.|tests\.rs$")
# An item of a list under `Options:` or `Arguments:` in clap's help, up to the next item.
HELP_ITEM = re.compile(r"^ {2,6}(-\w|--[\w-]+|[<\[][A-Z_|:]+[>\]])(.*(?:\n(?: {7,}.*)?)*)", re.M)


@dataclass(frozen=True)
class Build:
    binary: Path
    source: Path

    @property
    def loadtest(self):
        return self.binary.with_name("frontdesk-loadtest")

    def print(self, *arguments):
        return read_output(self.binary, *arguments)

    def read_sources(self, folder, pattern):
        files = sorted((self.source / folder).rglob(pattern))
        return "\n".join(one.read_text() for one in files if not TEST_FILE.search(one.name))


def read_output(*command):
    return subprocess.check_output(command, env=ENVIRONMENT, text=True)


def add_routes(interface, build):
    # A test of the gateway keeps this document equal to the routes that it serves.
    for path, verbs in json.loads(build.print("docs", "openapi"))["paths"].items():
        interface["route"].update({f"{verb.upper()} {path}": set() for verb in verbs})

    # The document knows the widget's scripts only as `/widget/{path}`.
    scripts = build.read_sources("services/web/scripts", "*.mjs")
    for name in re.findall(r'buildScript\("([\w-]+)", "[^"]*", "iife"', scripts):
        interface["route"][f"GET /widget/{name}.js"] = set()

    router = build.read_sources("services/node/src/health_listener", "*.rs")
    for path, handlers in re.findall(r'\.route\(\s*"([^"]+)",(.*?)(?=\.route\(|;)', router, re.S):
        for verb in re.findall(r"(?<!:)\b(get|put|post|delete)\(", handlers):
            interface["health route"][f"{verb.upper()} {path}"] = set()


def list_help_members(help_text):
    """The flags, the variables, and the words that a flag or an argument accepts."""
    members = set(re.findall(r"\b(?:FRONTDESK|LOADTEST)_\w*[A-Z]\b", help_text))
    for first_word, rest in HELP_ITEM.findall(help_text):
        flags = re.findall(r"^-\w|(?<![^ ])--[\w-]+", first_word + rest.split("  ")[0])
        inline = re.search(r"\[possible values: ([^\]]+)\]", rest)
        words = re.findall(r"[\w-]+", inline[1]) if inline else re.findall(r"  - ([\w-]+)", rest)
        members.update(flags, (f"{flags[-1]}={word}" if flags else word for word in words))
    return members - {"-h", "--help"}


def add_commands(interface, program, words=(), name=""):
    help_text = read_output(program, *words, "--help")
    interface["command"][name or program.name] = list_help_members(help_text)

    listed = re.search(r"^Commands:\n((?:  .*\n)+)", help_text, re.M)
    for word in re.findall(r"^  (?!help )([\w-]+)", listed[1] if listed else "", re.M):
        add_commands(interface, program, (*words, word), f"{name} {word}".strip())


def add_schema(owners, schema, root, path="", outer_references=()):
    """Adds the paths of all fields. A list is no step of a path, and any key of a map is `*`."""
    if not isinstance(schema, dict):
        return
    reference = schema.get("$ref")
    if reference and reference not in outer_references:
        target = root
        for step in reference.split("/")[1:]:
            target = target[step]
        add_schema(owners, target, root, path, (*outer_references, reference))

    for word in schema.get("enum", [schema.get("const")]):
        if isinstance(word, str) and re.fullmatch(r"\S+", word):
            owners[path].add(f"={word}")
    for name, field in schema.get("properties", {}).items():
        owners[path].add(name)
        add_schema(owners, field, root, f"{path}.{name}".lstrip("."), outer_references)
    add_schema(owners, schema.get("additionalProperties"), root, f"{path}.*", outer_references)
    alternatives = [one for key in ("oneOf", "anyOf", "allOf") for one in schema.get(key, [])]
    for inner in [schema.get("items"), *alternatives]:
        add_schema(owners, inner, root, path, outer_references)


def parse_page(page):
    """The rows of each section of a reference page, as lists of cells."""
    sections = {}
    for section in re.split(r"^#+ ", page, flags=re.M)[1:]:
        title, _, text = section.partition("\n")
        rows = re.findall(r"^\| (`.*) \|$", text, re.M)
        sections[title] = [[cell.strip() for cell in row.split(" | ")] for row in rows]
    return sections


def add_server_settings(owners, sections, title, path=""):
    """The binary prints their schema only as a page, in which a type links to its section."""
    for first, kind, *_ in sections[title]:
        name = first.strip("`")
        if not kind:
            owners[path].update(f"={word}" for word in re.findall(r"`(\S+?)`", first))
            continue

        owners[path].add(name)
        inner_path = f"{path}.{name}".lstrip(".") + (".*" if kind.startswith("map of") else "")
        for linked in re.findall(r"\[(`.+?`)\]", kind):
            add_server_settings(owners, sections, linked, inner_path)
        for word in re.findall(r"(?:^| or | of )`([a-z]\S*?)`", kind):
            owners[inner_path].add(f"={word}")


def add_settings(interface, build):
    server = interface["server setting"]
    sections = parse_page(build.print("docs", "server-settings"))
    add_server_settings(server, sections, next(iter(sections)))
    for name, *_ in parse_page(build.print("docs", "limits"))["Limits"]:
        server["gateway.limits"].add(name.strip("`"))

    site = json.loads(build.print("schema"))
    add_schema(interface["site setting"], site, site)

    for title, rows in parse_page(build.print("docs", "channels")).items():
        if kind := re.search(r"`(.+)`", title):
            interface["channel setting"][kind[1]] = {row[0].strip("`") for row in rows}

    chart = json.loads((build.source / "charts/frontdesk/values.schema.json").read_text())
    add_schema(interface["chart value"], chart, chart)


def add_metrics(interface, build):
    for name, _, _, labels, *_ in parse_page(build.print("docs", "metrics"))["Metrics"]:
        members = interface["metric"][name.strip("`")]
        for label, values in re.findall(r"`(\w+)`: ([^;]*)", labels):
            members.add(label)
            members.update(f"{label}={one}" for one in values.split(", ") if " " not in one)


def find_members(source, declaration):
    """The text of each member of an object or an interface. Biome has indented them by two."""
    body = re.search(rf"\b{declaration}\b[^\n]*\{{\n(.*?)^\}}", source, re.M | re.S)
    assert body, f"the widget declares no {declaration}"
    return dict(re.findall(r"^  (\w+)(.*\n(?:   .*\n)*)", body[1], re.M))


def add_widget(interface, build):
    source = build.read_sources("services/web/src/widget", "*.ts*")
    loader = build.read_sources("services/web/src/widget/loader", "*.ts")
    handbook = build.read_sources("services/docs", "*.md")
    settings = set(find_members(source, "interface PageSettings"))

    for call, handler in find_members(source, "const CALLS").items():
        # The other calls are for Frontdesk's own pages.
        if f'frontdesk("{call}"' in handbook:
            options = "".join(re.findall(r"const \{(.*?)\} =", handler))
            interface["widget call"][call] = set(re.findall(r"\w+", options))
    if "set" in interface["widget call"]:
        interface["widget call"]["set"] = settings
    for event, detail in find_members(source, "interface PageEvents").items():
        interface["widget event"][event] = set(re.findall(r"(\w+)\??:", detail))

    keys = settings | set(re.findall(r"const \{ (\w+) \} = script\.dataset", loader))
    keys |= {f"{prefix}-" for prefix in re.findall(r'ATTRIBUTE_PREFIX = "(\w+)"', loader)}
    options = {"data-" + re.sub("[A-Z]", r"-\g<0>", key).lower() for key in keys}
    styles = build.read_sources("services/web/src/widget", "*.css")
    options |= set(re.findall(r"var\((--frontdesk-[\w-]+)", styles))
    interface["widget option"].update({name: set() for name in options if name in handbook})

    for value in re.findall(r'\bpart(?:=|: |", )("[^"]*"|\{.*?\})', source):
        for part in " ".join(re.findall(r'"([^"]*)"', value)).split():
            interface["widget part"][part] = set()


def derive_declared_interface(build):
    interface = new_interface()
    add_routes(interface, build)
    add_commands(interface, build.binary)
    add_commands(interface, build.loadtest, name=build.loadtest.name)
    add_settings(interface, build)
    add_metrics(interface, build)
    add_widget(interface, build)
    return interface
