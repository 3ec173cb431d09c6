"""Checks the three shapes, the moves between them, and `make kube`. tests/slow/kube runs them."""

import json
import os
import re
import subprocess
import tomllib

import pytest

import chart
from launcher import run_frontdesk
from test_network import egress_policies_of_component, is_ingress_allowed

CASES = chart.shape_cases()
SINGLE, NODES = CASES["defaults"], CASES["nodes"]
STAGES = {
    "single": SINGLE,
    "single-to-nodes": CASES["single-to-nodes"],
    "nodes": NODES,
    "nodes-to-roles": CASES["nodes-to-roles"],
    "roles": CASES["nodes-to-roles"] | {"moveFrom": ""},
}
DEPLOYMENTS = {role: role for role in chart.ROLES[1:]}


def list_pods(values):
    return {name: chart.pod_template(workload) for name, workload in chart.workloads_by_component(chart.render_objects(values)).items()}


def read_pod_settings(pod):
    return tomllib.loads(pod["metadata"]["annotations"]["frontdesk/settings"])


@pytest.mark.parametrize(("stage", "commands", "gateways"), [
    ("single", {"single": "serve"}, {"single"}),
    ("single-to-nodes", {"presence": "node"}, {"presence"}),
    ("nodes", {"presence": "node"}, {"presence"}),
    ("nodes-to-roles", {"presence": "node"} | DEPLOYMENTS, {"presence", "gateway"}),
    ("roles", {"presence": "presence"} | DEPLOYMENTS, {"gateway"}),
])
def test_clients_reach_every_pod_that_runs_a_gateway(stage, commands, gateways):
    objects, pods = chart.render_objects(STAGES[stage]), list_pods(STAGES[stage])
    selector = {"matchLabels": chart.find_object(objects, "Service", "-gateway")["spec"]["selector"]}

    assert {name: pod["spec"]["containers"][0]["args"][0] for name, pod in pods.items()} == commands
    assert {name for name, pod in pods.items() if chart.selector_matches(selector, chart.pod_labels(pod))} == gateways
    assert {name for name in pods if is_ingress_allowed(objects, name, "clients", {})} == gateways


def test_node_has_all_that_the_roles_have():
    """Its variables, files, settings and open ports."""
    features = chart.merge_values(*(chart.chart_cases()[name] for name in ("object store", "email", "provider", "engines with certificates")))

    def describe(values):
        objects, parts = chart.render_objects(values), set()
        for name, pod in list_pods(values).items():
            [container] = pod["spec"]["containers"]
            parts |= {variable["name"] for variable in container["env"]} | {mount["mountPath"] for mount in container["volumeMounts"]}
            parts |= {f"{section}.{key}" for section, keys in read_pod_settings(pod).items() if section != "data" for key in keys}
            rules = [rule for policy in egress_policies_of_component(objects, name) for rule in policy["egress"]]
            parts |= {port["port"] for rule in rules for port in rule["ports"]}
        return parts

    assert describe(features | {"shape": "nodes"}) == describe(features)


def test_voters_keep_their_stateful_set_and_their_addresses():
    """Kubernetes would reject a change of any other field."""
    kept = []
    for values in list(STAGES.values())[1:]:
        spec = chart.find_object(chart.render_objects(values), "StatefulSet", "-presence")["spec"]
        pod = spec.pop("template")
        settings = read_pod_settings(pod)
        kept.append((spec, pod["spec"]["containers"][0]["args"][1:], settings["cluster"], settings["data"]))

    assert kept == kept[:1] * 4


def test_move_reads_the_folder_and_the_keys_of_the_server():
    def find_keys(pod):
        return [volume for volume in pod["spec"]["volumes"] if volume["name"] in ("token-keys", "encryption-secret")]

    server, node = list_pods(SINGLE)["single"], list_pods(STAGES["single-to-nodes"])["presence"]
    [move] = [job["spec"]["template"] for job in chart.find_objects(chart.render_objects(STAGES["single-to-nodes"]), "Job") if "-move-" in job["metadata"]["name"]]

    assert f"--data={read_pod_settings(server)['data']}" in move["spec"]["containers"][0]["args"]
    assert {"name": "data", "persistentVolumeClaim": {"claimName": "data-fd-frontdesk-single-0"}} in move["spec"]["volumes"]
    assert len(find_keys(server)) == 2 and find_keys(server) == find_keys(move) == find_keys(node)
    assert node["spec"]["initContainers"][0]["args"][-1] == "--wait"
    assert "initContainers" not in list_pods(NODES)["presence"]["spec"]


@pytest.mark.parametrize("stage", STAGES)
def test_guard_admits_only_the_neighbouring_stages(stage):
    objects, index = chart.render_objects(STAGES[stage]), list(STAGES).index(stage)
    [rule] = chart.find_object(objects, "ValidatingAdmissionPolicy", "-shape")["spec"]["validations"]
    hook = chart.find_object(objects, "Job", "-check")["metadata"]["annotations"]

    assert json.loads(rule["expression"].rsplit(" in ", 1)[1]) == list(STAGES)[max(0, index - 1) : index + 2]
    assert hook["frontdesk/stage"] == stage and "pre-rollback" in hook["helm.sh/hook"]


@pytest.mark.parametrize(("base", "path", "value", "remedy"), [
    (SINGLE, "postgres.url", "postgresql://db/f", "set shape to nodes or roles"),
    (SINGLE, "devEngines.enabled", True, "set shape to nodes or roles"),
    (SINGLE, "settings.attachments.s3.bucket", "files", "keeps all data in its volume"),
    (SINGLE, "gateway.replicas", 3, "the section single"),
    (SINGLE, "presence.scaleGuard.enabled", False, "the section single"),
    (SINGLE, "nodes.resources.limits.memory", "4Gi", "Only the shape nodes"),
    (NODES, "sessions.resources.limits.memory", "4Gi", "Set nodes.resources"),
    (NODES, "presence.resources.limits.memory", "4Gi", "Set nodes.resources"),
    (NODES, "gateway.autoscaling.kind", "cpu", "set shape to roles"),
    (NODES, "single.backup.keep", 3, "Only the shape single"),
    (chart.minimal_values(assistant={"enabled": False}), "assistant.replicas", 3, "assistant.enabled to true"),
])
def test_value_that_the_shape_would_ignore_is_rejected(base, path, value, remedy):
    message = chart.expect_render_error(chart.values_with(path, value, base))

    assert f"Remove {path}, which" in message and remedy in message


@pytest.mark.parametrize(("values", "remedy"), [
    (NODES | {"shape": "roles", "moveFrom": "single"}, "There is no move from single to roles"),
    ({"moveFrom": "nodes"}, "There is no move from nodes to single"),
    ({"shape": "nodes", "moveFrom": "single", "devEngines": {"enabled": True}}, "needs postgres.existingSecret.name"),
    ({"shape": "nodes"}, "Set exactly one of postgres.url"),
])
def test_impossible_shape_is_rejected(values, remedy):
    assert remedy in chart.expect_render_error(values)


@pytest.mark.parametrize(("changes", "needed"), [
    ({"postgres": {"maxConnections": 71}}, 72),
    ({"presence": {"replicas": 5}}, 118),
    ({"shape": "roles"}, 138),
    ({"shape": "roles", "moveFrom": "nodes"}, 207),
    ({"shape": "roles", "rollout": {"maxSurge": "60%"}, "gateway": {"autoscaling": {"kind": "cpu", "maxReplicas": 10}}}, 255),
])
def test_pods_must_fit_the_connections_of_postgres(changes, needed):
    assert f"max_connections = {needed} " in chart.expect_render_error(chart.merge_values(NODES, changes))


def test_chart_counts_the_pools_of_the_binary():
    """A unit test of `frontdesk doctor` pins the pools of a node: 23 connections, as above."""
    doctor = (chart.REPOSITORY_FOLDER / "services/node/src/diagnose/doctor/postgres_pools.rs").read_text()

    assert "3 * (7 + 6 + 10)" in doctor


def test_no_hook_activates_a_format_unasked():
    assert "activate" not in json.dumps(chart.render_objects(NODES))


@pytest.mark.parametrize(("stage", "callers"), [("single", {"single"}), ("nodes", {"presence"}), ("roles", {"desk", "courier"})])
def test_assistant_can_be_switched_off(stage, callers):
    values = STAGES[stage] | {"assistant": {"enabled": False}, "monitoring": {"rules": {"enabled": True}}}
    pods = list_pods(values)
    [rules] = chart.find_objects(chart.render_objects(values), "PrometheusRule")

    assert "assistant" not in pods
    assert {name for name, pod in pods.items() if read_pod_settings(pod).get("assistant") == {"enabled": False}} == callers
    # No alert may miss a workload that the shape does not have.
    expressions = [rule["expr"] for group in rules["spec"]["groups"] for rule in group["rules"]]
    assert set() < set(re.findall(r'absent\(up{[^}]*role="(\w+)"', " ".join(expressions))) <= set(pods)


def test_server_starts_with_the_settings_of_the_single_pod(tmp_path):
    pod = list_pods(SINGLE | {"assistant": {"enabled": False}, "routes": {"demo": True}})["single"]
    text = pod["metadata"]["annotations"]["frontdesk/settings"].replace('"/data/', f'"{tmp_path}/').replace('"/keys/', f'"{tmp_path}/')
    (tmp_path / "pod.toml").write_text(re.sub(r"0\.0\.0\.0:\d+", "127.0.0.1:0", text))
    (tmp_path / "keys").write_text(f'[{{kid="first",secret="{"A" * 44}"}}]')

    with run_frontdesk(pod["spec"]["containers"][0]["args"], {"FRONTDESK_CONFIG": f"{tmp_path}/pod.toml"}) as ready:
        assert ready["url"] == "http://localhost:8080"


@pytest.mark.parametrize(("context", "load"), [
    ("kind-a", "kind load docker-image IMAGE --name a"),
    ("k3d-b", "k3d image import IMAGE --cluster b"),
    ("mini", "minikube --profile mini image load IMAGE"),
    ("production", None),
])
def test_make_kube_changes_only_a_local_cluster(tmp_path, context, load):
    answers = {"kubectl": f"echo {context}", "minikube": '[ "$2" = mini ]'}
    for program in ("docker", "kubectl", "helm", "kind", "k3d", "minikube"):
        (tmp_path / program).write_text(f'#!/bin/sh\necho "{program} $*" >>{tmp_path}/calls\n{answers.get(program, "")}\n')
        (tmp_path / program).chmod(0o755)
    version = chart.parse_documents((chart.CHART_FOLDER / "Chart.yaml").read_text())[0]["appVersion"]

    script = chart.REPOSITORY_FOLDER / "charts/install-locally.sh"
    result = subprocess.run([script], env={"PATH": f"{tmp_path}:{os.environ['PATH']}"}, capture_output=True, text=True, timeout=30)

    calls = (tmp_path / "calls").read_text()
    if load:
        expected = f"docker build .*\n{load.replace('IMAGE', f'frontdesk:{version}')}\n.*\nhelm --kube-context {context} "
        assert result.returncode == 0 and re.search(expected, calls), calls
    else:
        assert result.returncode == 1 and "use-context" in result.stderr and not re.search("docker|helm", calls)
