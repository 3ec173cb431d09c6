"""Checks what the chart derives from a value, and how it fits into other charts and tools."""

import shutil

import helm_python as helm
import pytest
import yaml

import chart
from test_network import egress_policies_of_component

INGRESS = chart.chart_cases()["ingress nginx"]
ROUTES = chart.chart_cases()["routes"]
PROVIDER = chart.ALL_SETTINGS["gateway"]["oidc"]
EXTERNAL_SECRET = {"kind": "ExternalSecret", "url": "postgresql://chat:{{ .password | urlquery }}@db/chat"}


@pytest.mark.parametrize(("role", "path", "value", "ports"), [
    ("routing", "redis.port", 6380, {6380}),
    ("routing", "redis", {"host": "", "sentinels": ["a", "[::1]:26380"]}, {26379, 26380}),
    ("routing", "redis", {"host": "", "cluster": ["a:7000", "b", "fd00::17"]}, {7000}),
    ("chat-test", "postgres", {"url": "postgres://u:99@a:6432,b:6433/d?x=:1", "existingSecret": {"name": ""}}, {6432, 6433}),
    ("gateway", "settings.gateway.oidc", PROVIDER | {"issuer": "https://sso:8443/realms/a"}, {443, 8443}),
    ("desk", "settings.attachments.s3", {"bucket": "files", "endpoint": "http://minio"}, {443, 80}),
    ("desk", "settings.telemetry.traces.endpoint", "http://collector:14317", {4317, 14317}),
    ("assistant", "settings.courier.webhook_proxy_url", "http://proxy:3128", {3128}),
    ("gateway", "extraEnv", [{"name": "HTTPS_PROXY", "value": "http://kim:12@proxy:3128"}], {3128}),
    ("desk", "desk.extraEnv", [{"name": "http_proxy", "value": "proxy:8888"}], {8888}),
    ("routing", "extraEnv", [{"name": "OTEL_EXPORTER_OTLP_ENDPOINT", "value": "http://collector:4318"}], {4318}),
    ("courier", "networkPolicy.egress.proxyPorts", [3128], {3128}),
])
def test_address_opens_its_port(role, path, value, ports):
    def list_open_ports(values):
        policies = egress_policies_of_component(chart.render_objects(values), role)
        return {port["port"] for policy in policies for rule in policy["egress"] for port in rule["ports"]}

    assert list_open_ports(chart.values_with(path, value)) - list_open_ports(chart.minimal_values()) == ports


@pytest.mark.parametrize(("values", "url"), [
    (chart.example_values("production"), "https://chat.example.com"),
    (chart.chart_cases()["ingress alb"], "https://chat.example.com"),
    (chart.values_with("routes.ingress.hosts", ["*.a.example", "b.example"], INGRESS), "http://b.example"),
    (chart.values_with("settings.courier.public_url", "https://cdn.example", INGRESS), "https://cdn.example"),
])
def test_public_url_follows_the_routes(values, url):
    assert chart.read_settings(chart.render_objects(values))["courier"]["public_url"] == url


@pytest.mark.parametrize(("base", "path", "value", "message"), [
    (INGRESS, "gateway.trustedProxies", [], "trustedProxies is missing"),
    (ROUTES, "gateway.trustedProxies", [], "trustedProxies is missing"),
    (INGRESS, "routes.ingress.hosts", ["*.example.com"], "public_url is missing"),
    (ROUTES, "routes.gatewayApi.grpcHostnames", ["chat.example.com"], "overlaps"),
    (ROUTES, "routes.gatewayApi.grpcHostnames", ["*.example.com"], "overlaps"),
    (ROUTES, "extraObjects", [yaml.safe_dump(EXTERNAL_SECRET)], "as a map"),
    (ROUTES, "extraObjects", [{"name": "{{ .Release.Name }}"}], "as a string"),
    (chart.example_values("small"), "redis.port", 6380, "must stay 6379"),
    (INGRESS, "routes.ingress.controller", "", "routes.ingress.controller is missing"),
    (ROUTES, "routes.gatewayApi.controller", "", "routes.gatewayApi.controller is missing"),
    (ROUTES, "extraEnv", [{"name": "HTTPS_PROXY", "valueFrom": {"secretKeyRef": {"name": "a", "key": "b"}}}], "proxyPorts"),
    (ROUTES, "gateway.service.loadBalancerSourceRanges", ["10.0.0.0/8"], "type to LoadBalancer"),
    (ROUTES, "gateway.service.externalTrafficPolicy", "Local", "type to LoadBalancer"),
    (chart.example_values("production"), "gateway.service.type", "LoadBalancer", "clientsFrom admits only pods"),
    (ROUTES, "redis.tlsSecret.name", "ca", "Set redis.tls to true"),
    (ROUTES, "presence.podDisruptionBudget.maxUnavailable", 2, "majority"),
    (ROUTES, "presence.podDisruptionBudget.minAvailable", 1, "majority"),
    (ROUTES, "desk.podDisruptionBudget", {"minAvailable": 1, "maxUnavailable": 1}, "Remove one"),
    (ROUTES, "desk", {"autoscaling": {"kind": "cpu"}, "resources": {"requests": None}}, "requests.cpu is missing"),
])
def test_values_that_would_fail_later_are_rejected(base, path, value, message):
    assert message in chart.expect_render_error(chart.values_with(path, value, base))


def test_extra_objects_keep_the_templates_of_other_tools():
    escaped = "kind: ExternalSecret\nurl: postgresql://{{ .Release.Namespace }}:{{ `{{ .password | urlquery }}` }}@db/chat"

    objects = chart.render_objects(chart.minimal_values(extraObjects=[EXTERNAL_SECRET, escaped]))

    assert chart.find_objects(objects, "ExternalSecret") == [EXTERNAL_SECRET] * 2


def test_chart_works_as_a_subchart(tmp_path):
    shutil.copytree(chart.CHART_FOLDER, tmp_path / "charts/frontdesk")
    dependency = {"name": "frontdesk", "version": "*", "condition": "frontdesk.enabled"}
    parent = {"apiVersion": "v2", "name": "shop", "version": "1.0.0", "dependencies": [dependency]}
    (tmp_path / "Chart.yaml").write_text(yaml.safe_dump(parent))
    values = {"global": {"team": "a"}, "frontdesk": INGRESS | {"enabled": True}}

    with helm.Chart.load(str(tmp_path)) as loaded:
        files = loaded.render(values, name="fd", namespace=chart.NAMESPACE)

    assert sorted(files.values()) == sorted(chart.render_templates(INGRESS).values())


def test_long_release_names_do_not_collide():
    def list_names(release):
        return {resource["metadata"]["name"] for resource in chart.render_objects(INGRESS, release)}

    assert not list_names("customer-support-production-eu") & list_names("customer-support-production-us")


def test_one_node_pool_is_named_once():
    pool = {"nodeSelector": {"pool": "chat"}, "tolerations": [{"key": "chat"}], "affinity": {"nodeAffinity": {}}}
    own = {"nodeSelector": {"pool": "edge"}}
    relay = {key: chart.chart_cases()["all settings"][key] for key in ("relay", "settings")}

    objects = chart.render_objects(chart.merge_values(chart.example_values("small"), relay, pool, {"gateway": own}))

    for template in filter(None, map(chart.pod_template, objects)):
        is_gateway = chart.pod_labels(template)["app.kubernetes.io/component"] == "gateway"
        assert {key: template["spec"][key] for key in pool} == (pool | own if is_gateway else pool)


def test_hooks_before_a_first_sync_need_no_object_of_the_release():
    jobs = chart.find_objects(chart.render_objects(chart.minimal_values()), "Job")
    pods = [chart.pod_template(job)["spec"] for job in jobs if "pre-upgrade" in job["metadata"]["annotations"]["helm.sh/hook"]]

    assert len(pods) == 2
    for pod in pods:
        assert pod["serviceAccountName"] == "default" and "priorityClassName" not in pod
        assert all(volume["secret"]["optional"] for volume in pod["volumes"] if "secret" in volume)


def list_images(values):
    templates = filter(None, map(chart.pod_template, chart.render_objects(values)))
    return {container["image"] for template in templates for container in chart.all_containers(template)}


def test_each_image_has_its_own_registry_unless_there_is_a_mirror():
    own = {"image": {"registry": "own.example", "tag": "1"}, "devEngines": {"redisImage": "other.example:5000/a/redis:7"}}
    values = chart.merge_values(chart.example_values("small"), own)

    mirrored = list_images(values | {"global": {"imageRegistry": "m.example"}})

    assert list_images(values) == {"own.example/frontdesk:1", "postgres:16", "other.example:5000/a/redis:7"}
    assert mirrored == {"m.example/frontdesk:1", "m.example/postgres:16", "m.example/a/redis:7"}


@pytest.mark.parametrize("base", [
    chart.merge_values(chart.example_values("small"), {key: chart.chart_cases()["all settings"][key] for key in ("relay", "settings")}),
    chart.example_values("production"), chart.shape_cases()["single"], chart.shape_cases()["single-to-nodes"],
])
def test_common_values_reach_every_object_and_pod(base):
    common = {
        "global": {"imagePullSecrets": ["a", {"name": "b"}], "storageClass": "fast"},
        "commonAnnotations": {"team": "support"},
        "podAnnotations": {"note": "x"},
        "extraEnv": [{"name": "TZ", "value": "UTC"}],
        "hostUsers": False,
    }

    for resource in chart.render_objects(base | common):
        assert resource["metadata"]["annotations"]["team"] == "support", resource["metadata"]["name"]
        if not (template := chart.pod_template(resource)):
            continue
        assert template["spec"]["imagePullSecrets"] == [{"name": "a"}, {"name": "b"}] and not template["spec"]["hostUsers"]
        assert all(claim["spec"]["storageClassName"] == "fast" for claim in resource["spec"].get("volumeClaimTemplates", []))
        if chart.pod_labels(template).get("frontdesk/peers") == "serve":
            assert template["metadata"]["annotations"]["note"] == "x"
            assert common["extraEnv"][0] in template["spec"]["containers"][0]["env"]


def test_variable_of_a_role_replaces_the_common_one():
    values = chart.minimal_values(extraEnv=[{"name": "TZ", "value": "UTC"}], desk={"extraEnv": [{"name": "TZ", "value": "CET"}]})

    [container] = chart.pod_template(chart.workloads_by_component(chart.render_objects(values))["desk"])["spec"]["containers"]

    assert [variable["value"] for variable in container["env"] if variable["name"] == "TZ"] == ["CET"]


def test_class_names_the_controller():
    by_class = chart.merge_values(INGRESS, {"routes": {"ingress": {"controller": "", "className": "internal-nginx"}}})

    derived, named = (chart.find_objects(chart.render_objects(values), "Ingress") for values in (by_class, INGRESS))

    assert [ingress["metadata"] for ingress in derived] == [ingress["metadata"] for ingress in named]


def test_load_balancer_keeps_the_addresses_of_clients():
    values = {"gateway": {"service": {"type": "LoadBalancer"}}}

    service = chart.find_object(chart.render_objects(values), "Service", "-gateway")

    assert service["spec"]["externalTrafficPolicy"] == "Local"
    assert "share one limit" in chart.render_templates(values)["frontdesk/templates/NOTES.txt"]


def test_budgets_and_cpu_autoscalers_can_be_set():
    cpu = {"kind": "cpu", "targetCpuPercent": 60}
    objects = chart.render_objects(chart.minimal_values(
        gateway={"autoscaling": cpu, "podDisruptionBudget": {"minAvailable": "50%"}},
        desk={"autoscaling": cpu, "podDisruptionBudget": {"enabled": False}},
    ))

    budgets = {budget["metadata"]["name"]: budget["spec"] for budget in chart.find_objects(objects, "PodDisruptionBudget")}
    assert "fd-frontdesk-desk" not in budgets and "maxUnavailable" not in budgets["fd-frontdesk-gateway"]
    assert budgets["fd-frontdesk-gateway"]["minAvailable"] == "50%"
    for role in ("gateway", "desk"):
        [metric] = chart.find_object(objects, "HorizontalPodAutoscaler", f"-{role}")["spec"]["metrics"]
        target = {"type": "Utilization", "averageUtilization": 60}
        assert metric["containerResource"] == {"name": "cpu", "container": role, "target": target}
        assert "replicas" not in chart.workloads_by_component(objects)[role]["spec"]


@pytest.mark.parametrize(("mode", "is_allowed"), [("none", True), ("generated", False)])
def test_only_the_mode_none_lets_pods_start_without_tls(mode, is_allowed):
    settings = chart.read_settings(chart.render_objects(chart.minimal_values(internalTls={"mode": mode})))
    assert settings["cluster"].get("allow_without_tls", False) == is_allowed


def test_courier_gets_the_grants_of_domains():
    grants = [{"site": "tea", "domain": "tea.example"}]
    objects = chart.render_objects(chart.minimal_values(settings={"desk": {"domain_grants": grants}}))
    annotations = chart.pod_template(chart.workloads_by_component(objects)["courier"])["metadata"]["annotations"]
    assert any('domain = "tea.example"' in text for text in annotations.values())
