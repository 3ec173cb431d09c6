"""Renders the chart with Helm, and defines the values for the tests."""

import functools
import json
import pickle
import tomllib
from pathlib import Path

import helm_python as helm
import yaml

from operator_values import BALANCERS, DROP_RELABELING, POD_ADDITIONS, SCRAPERS

REPOSITORY_FOLDER = Path(__file__).resolve().parents[3]
CHART_FOLDER = REPOSITORY_FOLDER / "charts" / "frontdesk"
EXAMPLES_FOLDER = CHART_FOLDER / "examples"
#: The texts of the pages about Kubernetes, by path.
DOCUMENTS = {
    str(page.relative_to(REPOSITORY_FOLDER)): page.read_text()
    for folder in ["charts/frontdesk", "services/docs/operate/kubernetes", "services/docs/operate/runbook"]
    for page in sorted((REPOSITORY_FOLDER / folder).glob("*.md"))
}
NAMESPACE = "chat"
#: The parser in C is faster, but not available everywhere.
YAML_LOADER = getattr(yaml, "CSafeLoader", yaml.SafeLoader)
ROLES = ["presence", "sessions", "queueing", "routing", "desk", "courier", "assistant", "gateway"]

#: Values with which the chart has all workloads and hooks, generates no secret, and accepts a route.
MINIMAL_VALUES = {
    "shape": "roles",
    "hooks": {"activateFormat": True},
    "tokenKeys": {"existingSecret": {"name": "keys"}},
    "encryption": {"existingSecret": {"name": "keys"}},
    "setup": {"existingSecret": {"name": "keys"}},
    "internalTls": {"mode": "certManager"},
    "gateway": {"trustedProxies": ["10.244.0.0/16"]},
    "postgres": {"existingSecret": {"name": "pg"}, "maxConnections": 2000},
    "redis": {"host": "redis.internal", "existingSecret": {"name": "redis"}},
}


def merge_values(*values):
    """Merges maps; for other values the last one counts. Helm does the same with several files."""
    result = {}
    for value in values:
        for key, item in value.items():
            both = isinstance(item, dict) and isinstance(result.get(key), dict)
            result[key] = merge_values(result[key], item) if both else item
    return result


def nest_value(keys, value):
    for key in reversed(keys):
        value = {key: value}
    return value


def values_with(path, value, base=MINIMAL_VALUES):
    """Changes one value. `path` is like `a.b.c`."""
    return merge_values(base, nest_value(path.split("."), value))


def example_values(*names):
    files = [EXAMPLES_FOLDER / f"{name}.yaml" for name in names]
    return merge_values(*(parse_documents(file.read_text())[0] for file in files))


def minimal_values(**values):
    return merge_values(MINIMAL_VALUES, values)


def chart_cases():
    """Values of the shape `roles` by case name."""
    ingress = {"enabled": True, "hosts": ["chat.example.com"], "className": "some"}
    everything = {kind: {"enabled": True} for kind in ("serviceMonitor", "rules", "dashboards")}
    objects = {
        "minimal": minimal_values(),
        "small": example_values("small"),
        "production": example_values("production"),
        "large": example_values("production", "large"),
        "multi-zone": example_values("production", "multi-zone"),
        "cloudnative-pg": example_values("cloudnative-pg"),
        "declared site": minimal_values(setup={"site": "shop", "existingSecret": {"documentKey": "site"}}),
        "postgres URL": minimal_values(postgres={"url": "postgresql://u@db/f", "existingSecret": {"name": ""}}),
        "sentinels": minimal_values(
            redis={
                "host": "",
                "sentinels": ["s-1", "s-2:26380"],
                "sentinelMaster": "chat",
                "tls": True,
                "existingSecret": {"sentinelKey": "of-sentinels"},
            },
            settings={"redis": {"username": "chat", "sentinel_username": "asks"}},
        ),
        "Redis Cluster without a password": minimal_values(
            redis={"host": "", "cluster": ["r-1", "r-2"], "existingSecret": {"name": ""}}
        ),
        "own certificates": minimal_values(internalTls={"mode": "existingSecret", "existingSecret": "tls"}),
        "no certificates": minimal_values(internalTls={"mode": "none"}),
        "another issuer": minimal_values(
            internalTls={"certManager": {"issuerRef": {"name": "ca", "kind": "ClusterIssuer"}}}
        ),
        "public certificate": minimal_values(
            gateway={"tls": {"enabled": True, "existingSecret": "web"}},
            routes={
                "gatewayApi": {
                    "enabled": True,
                    "parentRefs": [{"name": "public"}],
                    "hostnames": ["www.example.com"],
                    "backendTls": {"hostname": "chat.example.com", "caConfigMap": "corporate-ca"},
                }
            },
        ),
        "public issuer": minimal_values(
            gateway={
                "tls": {
                    "enabled": True,
                    "certManager": {
                        "issuerRef": {"name": "acme", "kind": "ClusterIssuer"},
                        "dnsNames": ["chat.example.com"],
                    },
                },
                "service": {
                    "type": "LoadBalancer",
                    "externalTrafficPolicy": "Local",
                    "ipFamilyPolicy": "PreferDualStack",
                    "loadBalancerClass": "example.com/internal",
                    "loadBalancerSourceRanges": ["10.0.0.0/8"],
                },
            },
            routes={"gatewayApi": {"enabled": True, "parentRefs": [{"name": "public"}]}},
            settings={"courier": {"public_url": "https://chat.example.com"}},
        ),
        "hpa": minimal_values(gateway={"autoscaling": {"kind": "hpa"}}),
        "keda": minimal_values(
            gateway={
                "autoscaling": {
                    "kind": "keda",
                    "keda": {
                        "prometheusAddress": "http://p",
                        "authenticationRef": {"name": "prometheus"},
                        "triggerMetadata": {"authModes": "bearer"},
                    },
                }
            }
        ),
        "routes": minimal_values(
            routes={
                "demo": True,
                "gatewayApi": {
                    "enabled": True,
                    "parentRefs": [{"name": "public"}],
                    "hostnames": ["chat.example.com"],
                    "grpcHostnames": ["grpc.example.com"],
                    "controller": "other",
                },
            }
        ),
        "metrics": minimal_values(
            monitoring=merge_values(
                everything,
                {
                    "adminToken": {"existingSecret": {"name": "admin"}},
                    "serviceMonitor": {"metricRelabelings": [DROP_RELABELING]},
                },
            ),
        ),
        "no policies": minimal_values(networkPolicy={"enabled": False}),
        "limited client sources": minimal_values(
            networkPolicy={
                "clientsFrom": [{"namespaceSelector": {"matchLabels": {"name": "proxy"}}}],
                "egress": {"enabled": False},
            }
        ),
        "one voter": minimal_values(presence={"replicas": 1, "initialVoters": 1}),
        "five voters, founded by three": minimal_values(presence={"replicas": 5}),
        "one voter left of three": minimal_values(presence={"replicas": 1}),
        "no cluster-wide objects": minimal_values(
            shapeGuard=False,
            presence={"scaleGuard": {"enabled": False}, "priorityClass": {"create": False}, "voterHooks": {"enabled": False}},
            tests={"enabled": False},
        ),
        "IPv6": minimal_values(ipFamily="IPv6", clusterDomain="example.internal"),
        "other ports": minimal_values(ports={"clients": 18080, "peers": 17100, "health": 19090}),
        "digest": minimal_values(image={"digest": "sha256:" + "a" * 64, "pullSecrets": [{"name": "p"}]}),
        "scheduling": minimal_values(
            **{
                role: {
                    "nodeSelector": {"disk": "fast"},
                    "tolerations": [{"key": "chat", "operator": "Exists"}],
                    "affinity": {"nodeAffinity": {}},
                    "priorityClassName": "high",
                    "podLabels": {"team": "support"},
                    "podAnnotations": {"note": "x"},
                    "extraEnv": [{"name": "TZ", "value": "UTC"}],
                }
                for role in ROLES
            }
        ),
        "additions": minimal_values(
            commonLabels={"cost-centre": "17"},
            serviceAccount={"create": False, "name": "external-account"},
            runAs={"user": None, "group": None, "fsGroup": None},
            hostUsers=False,
            jobs={
                "priorityClassName": "low",
                "nodeSelector": {"pool": "batch"},
                "tolerations": [{"key": "batch", "operator": "Exists"}],
                "podLabels": {"sidecar.istio.io/inject": "false"},
                "podAnnotations": {"note": "once"},
            },
            extraObjects=[
                {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "extra-object"}},
                'apiVersion: v1\nkind: ConfigMap\nmetadata: {name: "extra-text-{{ .Release.Revision }}"}',
            ],
            **{role: POD_ADDITIONS for role in ROLES},
        ),
        "overridden names": minimal_values(nameOverride="chat", fullnameOverride="support-chat"),
        "all settings": minimal_values(settings=ALL_SETTINGS, relay={"enabled": True, "existingSecret": {"name": "keys"}}),
        "operator's key": minimal_values(operatorKey={"existingSecret": {"name": "keys"}}),
        "engines with certificates": minimal_values(
            postgres={"tlsSecret": {"name": "pg-ca"}, "passwordSecret": {"name": "pg"}},
            redis={"tls": True, "tlsSecret": {"name": "redis-tls", "clientCertificate": True}},
        ),
        "object store": minimal_values(
            attachments={"s3": {"existingSecret": {"name": "s3"}, "caSecret": {"name": "s3-ca"}}},
            settings={"attachments": {"s3": {"bucket": "files", "endpoint": "https://store.internal:9000"}}},
            networkPolicy={"egress": {"filesPorts": [9000]}},
        ),
        "email": minimal_values(
            email={"existingSecret": {"name": "email", "imapKey": "imap-url"}},
            settings={"courier": {"public_url": "https://chat.example"}},
            networkPolicy={"egress": {"courierPorts": [2525], "assistantPorts": [11434]}},
        ),
        "provider": minimal_values(
            oidc={"existingSecret": {"name": "oidc"}, "caSecret": {"name": "corporate-ca"}},
            settings={"gateway": {"oidc": ALL_SETTINGS["gateway"]["oidc"]}},
        ),
    }
    for controller in ["nginx", "haproxy", "traefik", "alb", "other"]:
        objects[f"ingress {controller}"] = minimal_values(
            routes={"ingress": {**ingress, "controller": controller}},
            networkPolicy={"metricsFrom": SCRAPERS + BALANCERS * (controller == "alb")},
        )
    return objects


def shape_cases():
    """Values of the other shapes and of the moves. With `chart_cases`, they use every template."""
    nodes = example_values("nodes")
    return {
        "defaults": {},
        "single": example_values("single"),
        "single-to-nodes": nodes | {"moveFrom": "single"},
        "nodes": nodes,
        "nodes-to-roles": merge_values(nodes, {"shape": "roles", "moveFrom": "nodes", "postgres": {"maxConnections": 207}}),
    }


#: Every setting that the values may contain, each with a value other than its default.
ALL_SETTINGS = {
    "telemetry": {
        "traces": {
            "endpoint": "http://collector:4317",
            "sample_ratio": 0.25,
            "accept_traceparent": False,
            "queue_spans": 1024,
        },
    },
    "cluster": {"drain_seconds": 20, "node_ttl_seconds": 4},
    "postgres": {
        "append_connections": 5,
        "commit_interval_ms": 9,
        "other_connections": 6,
        "connect_timeout_seconds": 7,
        "statement_timeout_ms": 8000,
    },
    "redis": {
        "username": "chat",
        "sentinel_username": "asks",
        "channel_prefix": "support",
        "probe_interval_ms": 900,
        "probe_deadline_ms": 2500,
        "connect_timeout_ms": 1500,
        "publish_timeout_ms": 800,
        "reconnect_pause_ms": 4000,
    },
    "attachments": {
        "s3": {
            "endpoint": "http://store.internal:9000",
            "region": "eu-central-1",
            "bucket": "frontdesk-files",
            "prefix": "support/eu",
            "path_style": False,
            "allow_http": True,
        },
    },
    "gateway": {
        "visitor_token_seconds": 43200,
        "agent_idle_minutes": 360,
        "recent_sign_in_seconds": 600,
        "agent_session_hours": 18,
        "grpc_reflection": True,
        "max_streams_per_socket": 512,
        "ping_interval_seconds": 20,
        "overload_delay_ms": 50,
        "hello_timeout_seconds": 4,
        "limits": {"network_connections": 500, "person_requests_per_second": 10, "site_connections": 1000000},
        "unlimited_networks": ["10.244.0.0/16"],
        "attachment_max_bytes": 1048576,
        "drain_jitter_ms": 500,
        "oidc": {
            "issuer": "https://login.example/realms/support",
            "client_id": "frontdesk",
            "public_address": "https://chat.example",
            "label": "Example",
            "scopes": ["openid", "email", "groups"],
            "email_claim": "email",
            "name_claim": "display_name",
            "allowed_domains": ["example.com"],
            "trusted_domains": ["example.com"],
            "create_accounts": True,
            "password_sign_in_emails": ["root@example.com"],
            "grants": [
                {"site": "shop", "role": "supervisor", "claim": "groups", "values": ["leads"]},
                {"site": "shop"},
            ],
        },
    },
    "sessions": {
        "mailbox_commands": 512,
        "appends_in_flight": 32,
        "idle_seconds": 60,
        "conversations_per_shard": 2048,
        "snapshot_events": 100,
        "append_attempts": 4,
    },
    "queueing": {"site_groups": 8, "reconcile_secs": 20},
    "routing": {"reconcile_secs": 30},
    "assistant": {"model_folder": "/embedding-model"},
    "courier": {
        "check_secs": 20,
        "health_check_secs": 30,
        "security_notice_secs": 30,
        "public_url": "https://chat.example",
        "smtp_ca_file": "/tls/email/ca.crt",
        "imap_ca_file": "/tls/email/ca.crt",
        "smtp_connections": 4,
        "channel_file_max_bytes": 500_000,
        "app_push": {
            "apns_url": "https://apns.example",
            "apns_sandbox_url": "https://sandbox.example",
            "fcm_url": "https://fcm.example",
            "google_token_url": "https://fcm.example/token",
            "ca_file": "/tls/email/ca.crt",
        },
        "imap_poll_secs": 10,
        "email_oauth": {"token_endpoint": "https://login.example/token", "client_id": "desk", "scope": "email"},
        "trust_authentication_results": True,
        "private_endpoints": [{"host": "10.40.0.0/16", "port": 443, "purposes": ["webhooks"], "site": "shop"}],
        "webhook_proxy_url": "http://proxy.internal:3128",
    },
    "desk": {
        "max_concurrent_sign_ins": 3,
        "max_waiting_sign_ins": 32,
        "retention_check_secs": 600,
        "domain_grants": [{"site": "shop", "domain": "mail.example"}],
        "virus_scanner": "clamav.security:3310",
        "erasure_log": {"folder": "/erasures"},
        "relay": {"urls": ["turn:relay.example:3478?transport=tcp"]},
        "password_cost": {"memory_kib": 32768, "passes": 3},
    },
}


@functools.cache
def load_chart():
    return helm.Chart.load(str(CHART_FOLDER))


@functools.cache
def render_templates_once(text, name, namespace):
    return load_chart().render(json.loads(text), name=name, namespace=namespace)


def render_templates(values, name="fd", namespace=NAMESPACE):
    """The files that Helm renders, by template."""
    return render_templates_once(json.dumps(values, sort_keys=True), name, namespace)


def render_objects(values, name="fd", namespace=NAMESPACE):
    files = render_templates(values, name, namespace)
    return [resource for path, text in files.items() if not path.endswith(".txt") for resource in parse_documents(text)]


@functools.cache
def parse_documents_once(text):
    return pickle.dumps([resource for resource in yaml.load_all(text, Loader=YAML_LOADER) if resource])


def parse_documents(text):
    # Returns a new copy each time, because tests may change it.
    return pickle.loads(parse_documents_once(text))


def in_every_case(test):
    """Runs a test once for each case, with its values and objects."""

    @functools.wraps(test)
    def run_all_cases(self):
        for name, values in chart_cases().items():
            with self.subTest(case=name):
                test(self, values, render_objects(values))

    return run_all_cases


def expect_render_error(values):
    """Returns the error message of Helm. Fails when the values are accepted."""
    try:
        render_templates(values)
    except helm.HelmError as error:
        return str(error)
    raise AssertionError(f"Helm accepted invalid values: {values}")


def find_objects(objects, kind):
    """All objects of a kind."""
    return [resource for resource in objects if resource["kind"] == kind]


def find_object(objects, kind, name_suffix):
    """The only object of a kind whose name ends with this suffix."""
    all_of_kind = find_objects(objects, kind)
    matching = [resource for resource in all_of_kind if resource["metadata"]["name"].endswith(name_suffix)]
    assert len(matching) == 1, f"found {len(matching)} objects {kind} *{name_suffix}, expected 1"
    return matching[0]


def pod_template(resource):
    """Metadata and spec of the pods that an object creates; `None` if it creates none."""
    if resource["kind"] == "Pod":
        return resource
    if resource["kind"] in ("Deployment", "StatefulSet", "Job"):
        return resource["spec"]["template"]
    return None


def pod_labels(template):
    return template["metadata"].get("labels", {})


def selector_matches(selector, labels):
    """Whether a selector with `matchLabels` and `matchExpressions` matches these labels."""
    by_label = all(labels.get(k) == v for k, v in selector.get("matchLabels", {}).items())
    by_expression = all(
        {"In": labels.get(e["key"]) in e.get("values", []), "Exists": e["key"] in labels}[e["operator"]]
        for e in selector.get("matchExpressions", [])
    )
    return by_label and by_expression


def workloads_by_component(objects):
    """Deployments and StatefulSets by role. Includes the databases for development."""
    workloads = find_objects(objects, "Deployment") + find_objects(objects, "StatefulSet")
    return {resource["metadata"]["labels"]["app.kubernetes.io/component"]: resource for resource in workloads}


def all_containers(template):
    spec = template["spec"]
    return spec.get("initContainers", []) + spec["containers"]


def read_settings_text(objects):
    """The settings of all roles, as the hook checks them."""
    return pod_template(find_object(objects, "Job", "-check"))["metadata"]["annotations"]["frontdesk/settings"]


def read_settings(objects):
    return tomllib.loads(read_settings_text(objects))
