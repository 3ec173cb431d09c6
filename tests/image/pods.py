"""Runs the rendered pods of the chart with podman.

The image, users, read-only file systems, volumes, secrets, DNS names, probes and hooks are real.
There is no API server and no scheduler, so this program does not test them."""

import argparse
import base64
import copy
import ipaddress
import json
import os
import re
import shutil
import subprocess
import sys
import time
import urllib.error
import urllib.request
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "chart"))
import chart  # noqa: E402

#: A part of 198.18.0.0/15, which is reserved for tests.
SUBNET = ipaddress.ip_network("198.19.77.0/24")
NETWORK = "frontdesk-pods"


def run_podman(*arguments, **options):
    """Returns the output of podman. Raises an error when the command fails."""
    result = subprocess.run(["podman", *arguments], capture_output=True, text=True, **options)
    if result.returncode != 0:
        raise RuntimeError(f"podman {' '.join(arguments)}: {result.stdout[-3000:]}{result.stderr[-3000:]}")
    return result.stdout.strip()


class Pods:
    """The pods of a release. Each pod is one container in a network of its own for this test."""

    def __init__(self, objects, folder):
        self.objects = objects
        self.folder = Path(folder)
        self.addresses = SUBNET.hosts()
        next(self.addresses)  # The first address belongs to the bridge.
        self.running = {}

    def __enter__(self):
        shutil.rmtree(self.folder, ignore_errors=True)
        self.folder.mkdir(parents=True)
        run_podman("network", "create", "--subnet", str(SUBNET), NETWORK)
        return self

    def __exit__(self, *_):
        for name in self.running:
            subprocess.run(["podman", "rm", "--force", "--time", "0", name], capture_output=True)
        run_podman("network", "rm", "--force", NETWORK)

    def read_files(self, kind, name):
        """Name and content of each file in a ConfigMap or Secret."""
        resource = chart.find_object(self.objects, kind, name)
        files = {key: text.encode() for key, text in resource.get("stringData", {}).items()}
        for key, text in resource.get("data", {}).items():
            files[key] = text.encode() if kind == "ConfigMap" else base64.b64decode(text)
        return files

    def create_volume_folder(self, pod, volume, claims):
        """Creates the folder of a volume, with the files of a ConfigMap or Secret."""
        if volume["name"] in claims:
            folder = self.folder / "claims" / f"{volume['name']}-{pod}"
        else:
            folder = self.folder / "pods" / pod / volume["name"]
        folder.mkdir(parents=True, exist_ok=True)
        kind, name = None, None
        if "configMap" in volume:
            kind, name = "ConfigMap", volume["configMap"]["name"]
        elif "secret" in volume:
            kind, name = "Secret", volume["secret"]["secretName"]
        if kind:
            source = volume.get("configMap") or volume["secret"]
            mode = source.get("defaultMode", 0o644)
            files = self.read_files(kind, name)
            items = source.get("items") or [{"key": key, "path": key} for key in files]
            for item in items:
                path = folder / item["path"]
                path.write_bytes(files[item["key"]])
                path.chmod(mode)
        return folder

    def environment_variables(self, pod, address, container):
        variables = {}
        for entry in container.get("env", []):
            source = entry.get("valueFrom", {})
            if "value" in entry:
                variables[entry["name"]] = entry["value"]
            elif "secretKeyRef" in source:
                ref = source["secretKeyRef"]
                variables[entry["name"]] = self.read_files("Secret", ref["name"])[ref["key"]].decode()
            else:
                path = source["fieldRef"]["fieldPath"]
                variables[entry["name"]] = {"metadata.name": pod, "status.podIP": address}[path]
        return variables

    def dns_names(self, pod, template, workload):
        """The names of all services that select the pod, and its own name in a StatefulSet."""
        labels = chart.pod_labels(template)
        for service in chart.find_objects(self.objects, "Service"):
            selector = service["spec"].get("selector", {})
            if all(labels.get(key) == value for key, value in selector.items()):
                name = service["metadata"]["name"]
                for service_name in (name, f"{name}.{chart.NAMESPACE}.svc.cluster.local"):
                    yield service_name
                    if workload.get("serviceName") == name:
                        yield f"{pod}.{service_name}"

    def podman_arguments(self, pod, template, workload, container, address):
        """The arguments of `podman run` for one container of a pod."""
        spec = template["spec"]
        security = {**spec.get("securityContext", {}), **container.get("securityContext", {})}
        claims = [claim["metadata"]["name"] for claim in workload.get("volumeClaimTemplates", [])]
        volumes = {volume["name"]: volume for volume in spec.get("volumes", [])}
        volumes |= {name: {"name": name} for name in claims}
        yield from ("--network", NETWORK, "--ip", address, "--hostname", pod)
        for name in self.dns_names(pod, template, workload):
            yield from ("--network-alias", name)
        if "runAsUser" in security:
            yield from ("--user", f"{security['runAsUser']}:{security.get('runAsGroup', 0)}")
        for name in security.get("capabilities", {}).get("drop", []):
            yield from ("--cap-drop", name)
        if not security.get("allowPrivilegeEscalation", True):
            yield from ("--security-opt", "no-new-privileges")
        if security.get("readOnlyRootFilesystem"):
            yield from ("--read-only", "--read-only-tmpfs=false")
        memory = container.get("resources", {}).get("limits", {}).get("memory")
        if memory:
            yield from ("--memory", memory.replace("Mi", "m").replace("Gi", "g"))
        variables = self.environment_variables(pod, address, container)
        for name, value in variables.items():
            yield from ("--env", f"{name}={value}")
        for mount in container.get("volumeMounts", []):
            folder = self.create_volume_folder(pod, volumes[mount["name"]], claims)
            self.set_volume_group(folder, security.get("fsGroup"))
            mode = "ro" if mount.get("readOnly") else "rw"
            yield from ("--volume", f"{folder.resolve()}:{mount['mountPath']}:{mode}")
        if "command" in container:
            yield from ("--entrypoint", json.dumps(container["command"]))
        yield container["image"]

        def insert_variables(text):
            return re.sub(r"\$\((\w+)\)", lambda match: variables[match[1]], text)

        yield from (insert_variables(argument) for argument in container.get("args", []))

    def set_volume_group(self, folder, group):
        """Does the same as `fsGroup`: the group may read and write."""
        if group is None:
            return
        for path in [folder, *folder.rglob("*")]:
            os.chown(path, -1, group)
            path.chmod(path.stat().st_mode | (0o2770 if path.is_dir() else 0o060))

    def start_pod(self, pod, template, workload):
        (container,) = template["spec"]["containers"]
        address = self.running.get(pod, {}).get("address") or str(next(self.addresses))
        arguments = self.podman_arguments(pod, template, workload, container, address)
        run_podman("run", "--detach", "--restart", "on-failure", "--name", pod, *arguments)
        self.running[pod] = {
            "address": address, "template": template, "workload": workload, "container": container,
        }

    def start_all(self):
        """Starts all replicas of all workloads without waiting, like a cluster does."""
        for resource in chart.find_objects(self.objects, "StatefulSet") + chart.find_objects(self.objects, "Deployment"):
            for ordinal in range(resource["spec"]["replicas"]):
                pod = f"{resource['metadata']['name']}-{ordinal}"
                self.start_pod(pod, resource["spec"]["template"], resource["spec"])

    def run_hook(self, pod, resource):
        """Runs the containers of a hook in their order. Returns the output of the last one."""
        template = chart.pod_template(resource)
        address = str(next(self.addresses))
        output = ""
        for number, container in enumerate(chart.all_containers(template)):
            name = f"{pod}-{number}"
            self.running[name] = {}
            arguments = self.podman_arguments(pod, template, {}, container, address)
            output = run_podman("run", "--rm", "--name", name, *arguments)
            del self.running[name]
        return output

    def is_ready(self, pod):
        """Whether the readiness probe succeeds, as the kubelet would run it."""
        info = self.running[pod]
        probe = info["container"].get("readinessProbe", {})
        if "exec" in probe:
            command = ["podman", "exec", pod, *probe["exec"]["command"]]
            return subprocess.run(command, capture_output=True).returncode == 0
        probe = probe["httpGet"]
        ports = {port["name"]: port["containerPort"] for port in info["container"]["ports"]}
        port = ports.get(probe["port"], probe["port"])
        try:
            url = f"http://{info['address']}:{port}{probe['path']}"
            return urllib.request.urlopen(url, timeout=3).status == 200
        except (urllib.error.URLError, OSError):
            return False

    def wait_until_ready(self, pods=None, timeout=180):
        waiting = set(pods or self.running)
        deadline = time.monotonic() + timeout
        while waiting:
            waiting = {pod for pod in waiting if not self.is_ready(pod)}
            if waiting and time.monotonic() > deadline:
                logs = "\n".join(f"{pod}:\n{self.recent_log(pod)}" for pod in sorted(waiting))
                raise RuntimeError(f"these pods are not ready after {timeout} s:\n{logs}")
            time.sleep(0.3)

    def recent_log(self, pod, lines=15):
        result = subprocess.run(["podman", "logs", "--tail", str(lines), pod], capture_output=True, text=True)
        return result.stdout + result.stderr

    def replace_pod(self, pod):
        """Replaces a pod like a rollout does: pre-stop wait, SIGTERM, grace period, new pod.

        Returns the seconds from SIGTERM to the end, the seconds that were allowed, and the exit
        code."""
        info = self.running[pod]
        spec = info["template"]["spec"]
        sleep = info["container"].get("lifecycle", {}).get("preStop", {}).get("sleep", {})
        allowed_seconds = spec["terminationGracePeriodSeconds"] - sleep.get("seconds", 0)
        time.sleep(sleep.get("seconds", 0))
        stop_seconds, exit_code = self.stop_pod(pod, allowed_seconds)
        self.start_pod(pod, info["template"], info["workload"])
        return stop_seconds, allowed_seconds, exit_code

    def stop_pod(self, pod, allowed_seconds=30):
        """Returns the seconds until the pod ended, and its exit code. Keeps its volume claims."""
        started = time.monotonic()
        run_podman("stop", "--time", str(allowed_seconds), pod)
        stop_seconds = time.monotonic() - started
        exit_code = int(run_podman("inspect", "--format", "{{.State.ExitCode}}", pod))
        run_podman("rm", pod)
        return stop_seconds, exit_code


#: Conversations that continue while every pod is replaced.
ROLLOUT_SCENARIO = """
name = "rollout"
description = "Conversations continue while every pod is replaced."
purpose = "function"
seed = 1
thresholds = ["refused.count == 0"]
[[phases]]
kind = "steady"
seconds = {seconds}
conversations = 20
[agents]
count = 3
[conversation]
messages_per_second = 2.0
message_bytes = "real-messages"
"""


def render_release(image, secrets, voters=3):
    """The objects of a small cluster with this image, together with these secrets."""
    repository, _, tag = image.rpartition(":")
    values = chart.merge_values(
        chart.example_values("small"),
        {
            "image": {"repository": repository, "tag": tag},
            "internalTls": {"mode": "existingSecret", "existingSecret": "tls"},
            "presence": {"replicas": voters, "initialVoters": 3},
        },
        {role: {"replicas": 2} for role in ("sessions", "queueing", "routing", "desk", "courier")},
    )
    return chart.render_objects(values) + secrets


def create_secrets(certificate_folder):
    """The secrets that an operator creates before the installation."""
    keys = f'[{{kid="first",secret="{base64.b64encode(os.urandom(32)).decode()}"}}]'
    files = {"tls.crt": "cert.pem", "tls.key": "key.pem", "ca.crt": "ca.pem"}
    return [
        secret_object("frontdesk-token-keys", {"keys": keys}),
        secret_object("tls", {key: (certificate_folder / file).read_text() for key, file in files.items()}),
    ]


def secret_object(name, texts):
    return {"kind": "Secret", "metadata": {"name": name}, "stringData": texts}


def create_certificates(image, folder):
    """Creates certificates and their authority with the image."""
    shutil.rmtree(folder, ignore_errors=True)
    folder.mkdir(parents=True)
    os.chown(folder, 65532, 65532)
    run_podman("run", "--rm", "--volume", f"{folder.resolve()}:/data", image, "cluster", "certificates", "/data")
    return folder


def check_confinement(pods):
    """Checks that no process runs as root or has capabilities, and writes only to volumes."""
    for pod, info in pods.running.items():
        process = run_podman("inspect", "--format", "{{.State.Pid}}", pod)
        status = Path(f"/proc/{process}/status").read_text()
        users = re.search(r"^Uid:\s+(.*)$", status, re.MULTILINE)[1].split()
        expected_user = info["template"]["spec"]["securityContext"]["runAsUser"]
        assert expected_user > 0 and set(users) == {str(expected_user)}, f"{pod} runs as {users}"
        for capabilities in re.findall(r"^Cap(?:Eff|Prm|Bnd):\s+(\w+)$", status, re.MULTILINE):
            assert int(capabilities, 16) == 0, f"{pod} has capabilities {capabilities}"
        assert "NoNewPrivs:\t1" in status and "Seccomp:\t2" in status, f"{pod}:\n{status}"
        changes = [line for line in run_podman("diff", pod).splitlines() if not is_expected_change(line, info)]
        assert not changes, f"{pod} has changed files outside of its volumes: {changes}"


def is_expected_change(line, info):
    """Whether a line of `podman diff` is about a volume, or a folder that podman creates."""
    path = line.split(maxsplit=1)[1]
    mount_paths = [mount["mountPath"] for mount in info["container"].get("volumeMounts", [])]
    podman_folders = ("/etc", "/proc", "/dev", "/sys", "/run")
    return path.startswith(podman_folders) or any(
        mount_path.startswith(path) or path.startswith(mount_path) for mount_path in mount_paths
    )


def replace_all_pods_under_load(pods, seconds):
    """Replaces every pod, one after the other, during conversations.

    The load test fails if messages are lost, repeated or out of order. Returns its output."""
    test = copy.deepcopy(chart.find_object(pods.objects, "Pod", "chat-test"))
    scenario = ROLLOUT_SCENARIO.format(seconds=seconds)
    pods.objects.append({"kind": "ConfigMap", "metadata": {"name": "rollout"}, "data": {"rollout.toml": scenario}})
    test["spec"]["volumes"].append({"name": "rollout", "configMap": {"name": "rollout"}})
    load = test["spec"]["containers"][0]
    load["volumeMounts"].append({"name": "rollout", "mountPath": "/rollout", "readOnly": True})
    load["args"][1] = "/rollout/rollout.toml"
    with ThreadPoolExecutor(1) as executor:
        load_test = executor.submit(pods.run_hook, "rollout", test)
        time.sleep(15)
        for pod in [pod for pod in pods.running if has_role(pods, pod, chart.ROLES)]:
            stop_seconds, allowed_seconds, exit_code = pods.replace_pod(pod)
            print(
                f"        {pod}: stopped {stop_seconds:.1f} s after SIGTERM (allowed: {allowed_seconds} s), "
                f"exit code {exit_code}",
                flush=True,
            )
            assert exit_code == 0, f"{pod} ended with exit code {exit_code}:\n{pods.recent_log(pod)}"
            pods.wait_until_ready([pod])
        was_running = not load_test.done()
        output = load_test.result()
        assert was_running, f"the load test ended before the last pod was replaced; use more --seconds:\n{output}"
        return output


def has_role(pods, pod, roles):
    workload = pods.running[pod].get("workload")
    return workload and workload["selector"]["matchLabels"]["app.kubernetes.io/component"] in roles


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--image", default="localhost/frontdesk:local", help="image with a tag")
    parser.add_argument("--folder", default="target/pods", help="folder for volumes; its content is deleted")
    parser.add_argument(
        "--seconds", type=int, default=420, help="length of the load test during which all pods are replaced"
    )
    arguments = parser.parse_args()
    folder = Path(arguments.folder)
    image = arguments.image
    secrets = create_secrets(create_certificates(image, folder / "tls"))
    passed, failed = 0, 0
    with Pods(render_release(image, secrets), folder / "volumes") as pods:
        pods.start_all()
        steps = [
            ("all pods become ready", lambda: pods.wait_until_ready()),
            ("the Helm test passes: clients of two gateways chat", lambda: run_helm_test(pods)),
            ("no pod runs as root or writes outside of its volumes", lambda: check_confinement(pods)),
            ("an upgrade keeps the three voters", lambda: upgrade_voters(pods, image, secrets, 3)),
            ("an upgrade adds two voters", lambda: upgrade_voters(pods, image, secrets, 5)),
            ("an upgrade removes two voters", lambda: upgrade_voters(pods, image, secrets, 3)),
            (
                "conversations continue while all pods are replaced",
                lambda: replace_all_pods_under_load(pods, arguments.seconds),
            ),
        ]
        for name, step in steps:
            try:
                output = step()
                passed += 1
                print(f"ok      {name}", flush=True)
            except (AssertionError, RuntimeError) as error:
                failed += 1
                output = None
                print(f"FAILED  {name}\n{error}", flush=True)
            if output:
                print("\n".join(f"        {line}" for line in output.splitlines()[-12:]), flush=True)
    print(f"\n{passed} passed, {failed} failed")
    return int(failed > 0)


def run_helm_test(pods):
    return pods.run_hook("chat-test", chart.find_object(pods.objects, "Pod", "chat-test"))


def upgrade_voters(pods, image, secrets, voters):
    """Changes the number of voters like `helm upgrade`, with its hooks. Returns the output."""
    pods.objects = render_release(image, secrets, voters)
    presence = chart.find_object(pods.objects, "StatefulSet", "-presence")
    voter_pods = [f"{presence['metadata']['name']}-{ordinal}" for ordinal in range(voters)]
    run_voter_hook(pods, "leave")
    for pod in [pod for pod in pods.running if has_role(pods, pod, {"presence"}) and pod not in voter_pods]:
        pods.stop_pod(pod)
        del pods.running[pod]
    for pod in [pod for pod in voter_pods if pod not in pods.running]:
        pods.start_pod(pod, presence["spec"]["template"], presence["spec"])
    pods.wait_until_ready(voter_pods)
    output = run_voter_hook(pods, "join")
    reported_voters = json.loads(re.search(r"voters (\[.*\])", output)[1])
    assert len(reported_voters) == voters, output
    return output


def run_voter_hook(pods, name):
    return pods.run_hook(f"voters-{name}", chart.find_object(pods.objects, "Job", f"-voters-{name}"))


if __name__ == "__main__":
    sys.exit(main())
