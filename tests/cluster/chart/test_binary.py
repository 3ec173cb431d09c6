"""Checks that the real binary accepts the rendered settings files, variables and arguments."""

import os
import re
import subprocess
import tempfile
import tomllib
import unittest

import chart

FRONTDESK_BINARY = os.environ["FRONTDESK_BIN"]
LOADTEST_BINARY = os.environ["LOADTEST_BIN"]
#: The variables that come from secrets.
SECRET_VARIABLES = {
    "FRONTDESK_POSTGRES__URL": "postgresql://chat:12345@db-1,db-2/chat",
    "FRONTDESK_REDIS__PASSWORD": "p@s/s#w:r%d",
}
#: Kubernetes would add this variable if `enableServiceLinks` were true.
SERVICE_LINK_VARIABLES = {"FRONTDESK_GATEWAY_PORT": "tcp://10.0.0.1:80"}


def run_binary(binary, *arguments, **variables):
    environment = {"PATH": os.environ["PATH"], **variables}
    return subprocess.run(
        [binary, *arguments], env=environment, capture_output=True, text=True, timeout=30
    )


def run_with_settings(text, *arguments, **variables):
    with tempfile.NamedTemporaryFile("w", suffix=".toml") as file:
        print(text, file=file, flush=True)
        return run_binary(FRONTDESK_BINARY, *arguments, FRONTDESK_CONFIG=file.name, **variables)


def load_effective_settings(text, **variables):
    """The settings that the binary prints after it has read this settings file."""
    result = run_with_settings(text, "config", **SECRET_VARIABLES, **variables)
    assert result.returncode == 0, result.stderr
    return tomllib.loads(result.stdout)


def find_differences(expected, actual, path=""):
    """The settings that the binary has read with a different value."""
    if isinstance(expected, dict):
        return [d for key, value in expected.items() for d in find_differences(value, (actual or {}).get(key), f"{path}.{key}")]
    # The binary does not print URLs, because they may contain passwords.
    is_hidden_url = path.endswith("_url") and actual == "(hidden)"
    return [] if expected == actual or is_hidden_url else [f"{path}: {expected!r} became {actual!r}"]


class RenderedSettings(unittest.TestCase):
    def test_binary_loads_every_settings_file_unchanged(self):
        for name, values in chart.chart_cases().items():
            with self.subTest(case=name):
                text = chart.read_settings_text(chart.render_objects(values))
                self.assertEqual(find_differences(tomllib.loads(text), load_effective_settings(text)), [])

    def test_check_accepts_every_case_and_rejects_wrong_settings(self):
        def check(values):
            return run_with_settings(chart.read_settings_text(chart.render_objects(values)), "cluster", "check")

        for name, values in (chart.chart_cases() | chart.shape_cases()).items():
            self.assertEqual(check(values).stderr, "", name)
        for values, word in [
            ({"log": {"level": "frontdesk=loud"}}, "level"),
            ({"settings": {"gateway": {"limits": {"network_conections": 1}}}}, "network_conections"),
            ({"settings": {"redis": {"probe_interval_ms": 9000}}}, "probe_deadline_ms"),
        ]:
            result = check(chart.minimal_values(**values))
            self.assertEqual((result.returncode, word in result.stderr), (2, True), result.stderr)

    def test_service_links_stop_the_start(self):
        """Shows why the chart sets `enableServiceLinks` to false."""
        text = chart.read_settings_text(chart.render_objects(chart.minimal_values()))
        with self.assertRaisesRegex(AssertionError, "(?i)gateway_port"):
            load_effective_settings(text, **SERVICE_LINK_VARIABLES)

    def test_secrets_are_read_but_not_printed(self):
        actual = load_effective_settings(chart.read_settings_text(chart.render_objects(chart.minimal_values())))
        self.assertEqual(actual["postgres"]["url"], "(hidden)")
        self.assertEqual(actual["redis"]["password"], "(hidden)")

    def test_every_setting_is_in_the_values_or_set_by_the_chart(self):
        """Add a new setting of the binary to values.schema.json and to `chart.ALL_SETTINGS`."""
        default_settings = tomllib.loads(run_binary(FRONTDESK_BINARY, "config").stdout)
        chart_settings = chart.read_settings(chart.render_objects(chart.chart_cases()["public certificate"]))
        set_elsewhere = {
            # Each process gets its own value as an argument.
            ("cluster", "name"), ("cluster", "advertise"),
            # They come from secrets. The token keys are in a separate file.
            ("postgres", "url"), ("gateway", "token_keys"),
            ("telemetry", "admin_token"), ("courier", "smtp_url"), ("courier", "imap_url"),
            ("desk", "operator_key"),
            # The value `internalTls.mode` sets it.
            ("cluster", "allow_without_tls"),
            # The values in `setup` set it.
            ("desk", "setup"),
            # The value `assistant.enabled` sets it.
            ("assistant", "enabled"),
            # Only one machine uses these. The chart sets them in the shape `single`.
            ("serve", "domain"), ("serve", "behind_proxy"), ("serve", "acme_directory"),
            ("backup", "enabled"), ("backup", "interval_hours"), ("backup", "keep"), ("backup", "before_upgrade"),
            # The pre-stop hook of the pod waits instead.
            ("gateway", "drain_notice_seconds"),
        }
        schema_sections = chart.load_chart().schema["properties"]["settings"]["properties"]
        for section, settings in default_settings.items():
            for key in settings if isinstance(settings, dict) else []:
                with self.subTest(setting=f"{section}.{key}"):
                    self.assertTrue(
                        key in schema_sections.get(section, {}).get("properties", {})
                        or key in chart_settings.get(section, {})
                        or (section, key) in set_elsewhere
                    )
        for section, schema in schema_sections.items():
            self.assertEqual(set(schema["properties"]), set(chart.ALL_SETTINGS[section]), section)

    def test_role_reads_only_its_own_settings(self):
        """A changed setting of one role does not replace the pods of other roles."""
        roles = ("gateway", "sessions", "queueing", "routing", "desk", "courier")
        allowed_sections = {f"start_{role}": {role} for role in roles} | {"start_assistant": {"courier"}}
        # Only the processes with that role read settings in these functions.
        allowed_sections |= {"collect_process_info": {"gateway"}, "serve_clients": {"gateway"}, "set_up_desk": {"desk"}}
        all_used_sections = set()
        for file in (chart.REPOSITORY_FOLDER / "services/node/src/run/cluster").glob("*.rs"):
            for function in re.split(r"\bfn ", file.read_text()):
                name = re.match(r"\w*", function)[0]
                # This function has a condition for each role.
                for block in function.split("\n    if ") if name == "start_roles" else [function]:
                    started = re.search(r"wiring\.(start_\w+)", block)
                    place = started[1] if started else name
                    used_sections = set(re.findall(rf"settings\s*\.(?:complete_)?({'|'.join(roles)})(?:_settings)?\b", block))
                    self.assertLessEqual(used_sections, allowed_sections.get(place, set()), place)
                    all_used_sections |= used_sections
        self.assertEqual(all_used_sections, {"gateway", "sessions", "queueing", "routing", "desk", "courier"})

    def test_defaults_in_templates_match_the_binary(self):
        """The templates calculate times with these defaults."""
        default_settings = tomllib.loads(run_binary(FRONTDESK_BINARY, "config").stdout)
        template_defaults = {}
        for path in (chart.CHART_FOLDER / "templates").rglob("*"):
            text = path.read_text() if path.is_file() else ""
            template_defaults |= {m[:2]: int(m[2]) for m in re.findall(r'settings\.(\w+) "(\w+)" \| default (\d+)', text)}
            template_defaults |= {m[:2]: int(m[2]) for m in re.findall(r"settings\.(\w+)\.(\w+) \| default (\d+)", text)}
        self.assertGreaterEqual(len(template_defaults), 4)
        for (section, key), value in template_defaults.items():
            self.assertEqual(default_settings[section][key], value, f"{section}.{key}")

    def test_binary_knows_all_arguments_of_all_pods(self):
        """Adds `--help` to the arguments: wrong arguments before it still cause an error."""
        seen = set()
        for values in (chart.chart_cases() | chart.shape_cases()).values():
            for template in filter(None, map(chart.pod_template, chart.render_objects(values))):
                for container in chart.all_containers(template):
                    if "frontdesk" not in container["image"]:
                        continue
                    arguments = [a.replace("$(POD_NAME)", "p-0").replace("$(POD_IP)", "10.0.0.1") for a in container["args"]]
                    end = arguments.index("--") if "--" in arguments else len(arguments)
                    seen |= {(FRONTDESK_BINARY, *arguments[:end]), (LOADTEST_BINARY, *arguments[end + 2 :])}
        for command in seen:
            result = run_binary(*command, "--help")
            self.assertEqual((result.returncode, result.stderr), (0, ""), command)
        self.assertTrue(any("run" in s for s in seen))

    def test_helm_test_runs_against_every_gateway(self):
        objects = chart.render_objects(chart.minimal_values())
        test = chart.find_object(objects, "Pod", "-chat-test")
        self.assertEqual(test["metadata"]["annotations"]["helm.sh/hook"], "test")
        [load] = chart.all_containers(test)
        # Without this option all clients would use the first address of the name.
        self.assertIn("--each-address", load["args"])
        # Each run creates new passwords. They are only in memory, never on a disk.
        self.assertIn("--temporary", load["args"])
        [memory] = [v for v in test["spec"]["volumes"] if v["name"] == "accounts"]
        self.assertEqual(memory["emptyDir"]["medium"], "Memory")
