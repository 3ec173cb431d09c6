"""Checks the pods: their labels, permissions, secrets, volumes and ports."""

import re
import unittest

import chart

#: The variables with secrets that each role gets: only the secrets that it uses.
SECRETS_BY_ROLE = {
    "presence": set(),
    "sessions": {"FRONTDESK_POSTGRES__URL", "FRONTDESK_REDIS__PASSWORD"},
    "queueing": set(),
    "assistant": set(),
    "routing": {"FRONTDESK_REDIS__PASSWORD"},
    "desk": {"FRONTDESK_POSTGRES__URL", "FRONTDESK_ENCRYPTION__SECRET"},
    "courier": {"FRONTDESK_POSTGRES__URL", "FRONTDESK_REDIS__PASSWORD", "FRONTDESK_ENCRYPTION__SECRET"},
    "gateway": {"FRONTDESK_POSTGRES__URL", "FRONTDESK_REDIS__PASSWORD"},
}
#: The variables with secrets of the pods that create accounts.
LOADTEST_SECRETS = {"FRONTDESK_POSTGRES__URL"}
#: Secrets that the operator creates before the installation.
EXISTING_SECRETS = {"keys", "pg", "redis", "tls", "web", "frontdesk-postgres", "frontdesk-redis", "frontdesk-db-app"}
EXISTING_SECRETS |= {"oidc", "corporate-ca", "pg-ca", "redis-tls", "admin", "s3", "s3-ca", "email"}


class Pods(unittest.TestCase):
    @chart.in_every_case
    def test_workloads_select_only_their_own_pods(self, values, objects):
        templates = [t for resource in objects if (t := chart.pod_template(resource))]
        self.assertEqual(set(chart.ROLES) - set(chart.workloads_by_component(objects)), set())
        for resource in chart.find_objects(objects, "Deployment") + chart.find_objects(objects, "StatefulSet"):
            selector = resource["spec"]["selector"]
            matching = [t for t in templates if chart.selector_matches(selector, chart.pod_labels(t))]
            self.assertEqual(matching, [resource["spec"]["template"]])
            # Kubernetes forbids changes of a selector, so it must not contain a version.
            self.assertEqual(len(selector["matchLabels"]), 3)

    @chart.in_every_case
    def test_termination_message_contains_the_log(self, values, objects):
        """`kubectl describe` shows the end of the log, even when the log itself is lost."""
        for template in filter(None, map(chart.pod_template, objects)):
            for container in chart.all_containers(template):
                if container["image"].startswith("frontdesk"):
                    self.assertEqual(container["terminationMessagePolicy"], "FallbackToLogsOnError")

    @chart.in_every_case
    def test_pods_are_unprivileged(self, values, objects):
        """What goes beyond Pod Security `restricted`, under which tests/slow/kube runs."""
        for resource in objects:
            template = chart.pod_template(resource)
            if not template:
                continue
            spec = template["spec"]
            self.assertIs(spec["automountServiceAccountToken"], False)
            # The binary would read FRONTDESK_GATEWAY_PORT=tcp://… as a setting.
            self.assertIs(spec["enableServiceLinks"], False)
            for container in chart.all_containers(template):
                security = container["securityContext"]
                self.assertIs(security["readOnlyRootFilesystem"], True)
                self.assertIn("memory", container["resources"]["limits"])
                self.assertIn("memory", container["resources"]["requests"])
        for account in chart.find_objects(objects, "ServiceAccount"):
            self.assertIs(account["automountServiceAccountToken"], False)
        kinds = {resource["kind"] for resource in objects}
        self.assertFalse(kinds & {"Role", "RoleBinding", "ClusterRole", "ClusterRoleBinding"})

    @chart.in_every_case
    def test_roles_get_only_their_own_secrets(self, values, objects):
        created_secrets = {s["metadata"]["name"] for s in chart.find_objects(objects, "Secret")}
        created_secrets |= {c["spec"]["secretName"] for c in chart.find_objects(objects, "Certificate")}
        for role, resource in chart.workloads_by_component(objects).items():
            template = resource["spec"]["template"]
            names = {
                e["name"].removesuffix("_FILE")
                for e in template["spec"]["containers"][0].get("env", [])
                if "secretKeyRef" in e.get("valueFrom", {}) or e.get("value", "").startswith("/secrets/")
            }
            expected = set(SECRETS_BY_ROLE.get(role, set()))
            secret = chart.merge_values(chart.load_chart().values, values)["redis"]["existingSecret"]
            if not secret["name"]:
                expected.discard("FRONTDESK_REDIS__PASSWORD")
            elif secret["sentinelKey"] and "FRONTDESK_REDIS__PASSWORD" in expected:
                expected.add("FRONTDESK_REDIS__SENTINEL_PASSWORD")
            if "passwordSecret" in values.get("postgres", {}) and "FRONTDESK_POSTGRES__URL" in expected:
                expected.add("FRONTDESK_POSTGRES__PASSWORD")
            if role == "gateway" and values.get("oidc"):
                expected.add("FRONTDESK_GATEWAY__OIDC__CLIENT_SECRET")
            if role == "desk":
                setup = ["ADMIN_EMAIL", "ADMIN_PASSWORD"] if "site" in values.get("setup", {}) else ["TOKEN"]
                expected |= {f"FRONTDESK_DESK__SETUP__{name}" for name in setup}
            if role in ("desk", "relay") and values.get("relay"):
                expected.add("FRONTDESK_DESK__RELAY__SECRET" if role == "desk" else "RELAY_SECRET")
            if role == "desk" and values.get("operatorKey"):
                expected.add("FRONTDESK_DESK__OPERATOR_KEY")
            if role == "courier" and values.get("email"):
                expected |= {"FRONTDESK_COURIER__SMTP_URL", "FRONTDESK_COURIER__IMAP_URL"}
            if "adminToken" in values.get("monitoring", {}) and role in chart.ROLES:
                expected.add("FRONTDESK_TELEMETRY__ADMIN_TOKEN")
            self.assertEqual(names, expected, role)
        for resource in chart.find_objects(objects, "Pod") + chart.find_objects(objects, "Job"):
            variables = [e for c in chart.all_containers(chart.pod_template(resource)) for e in c.get("env", [])]
            names = {e["name"] for e in variables if "secretKeyRef" in e.get("valueFrom", {})}
            is_hook = re.search("voters|check|format", resource["metadata"]["name"])
            self.assertEqual(names, set() if is_hook else LOADTEST_SECRETS)
        for template in filter(None, map(chart.pod_template, objects)):
            for container in chart.all_containers(template):
                for variable in container.get("env", []):
                    ref = variable.get("valueFrom", {}).get("secretKeyRef")
                    if ref:
                        self.assertIn(ref["name"], created_secrets | EXISTING_SECRETS)
                        for secret in chart.find_objects(objects, "Secret"):
                            if secret["metadata"]["name"] == ref["name"]:
                                self.assertIn(ref["key"], secret.get("stringData") or secret["data"])
            for volume in template["spec"].get("volumes", []):
                if "secret" in volume:
                    self.assertIn(volume["secret"]["secretName"], created_secrets | EXISTING_SECRETS)
                if "configMap" in volume:
                    maps = {m["metadata"]["name"] for m in chart.find_objects(objects, "ConfigMap")}
                    self.assertIn(volume["configMap"]["name"], maps | {"corporate-ca"})

    def test_only_desk_and_courier_get_the_database_of_the_desk(self):
        objects = chart.render_objects(chart.minimal_values(postgres={"existingSecret": {"deskKey": "desk"}}))
        workloads = chart.workloads_by_component(objects)
        roles = {role for role, resource in workloads.items() if "FRONTDESK_POSTGRES__DESK_URL" in str(resource)}
        self.assertEqual(roles, {"desk", "courier"})

    @chart.in_every_case
    def test_objects_contain_no_passwords(self, values, objects):
        for resource in objects:
            if resource["kind"] == "Secret":
                self.assertEqual(resource["type"], "Opaque")
                for value in resource.get("stringData", {}).values():
                    self.assertNotRegex(value, r"//[^/@]*:[^/@]+@")
                continue
            for word in re.findall(r"(?i)\b(?:password|passwd|secret)\b\s*[=:]\s*\S+", str(resource)):
                self.fail(f"{resource['kind']} {resource['metadata']['name']}: {word}")

    @chart.in_every_case
    def test_every_mount_has_a_volume_and_every_file_a_mount(self, values, objects):
        settings = chart.read_settings(objects)
        for resource in objects:
            template = chart.pod_template(resource)
            if not template:
                continue
            spec = template["spec"]
            volumes = {v["name"] for v in spec.get("volumes", [])}
            volumes |= {c["metadata"]["name"] for c in resource["spec"].get("volumeClaimTemplates", [])}
            for container in chart.all_containers(template):
                mounts = {m["name"]: m["mountPath"] for m in container.get("volumeMounts", [])}
                self.assertLessEqual(set(mounts), volumes)
                config = [e for e in container.get("env", []) if e["name"] == "FRONTDESK_CONFIG"]
                if not config:
                    continue
                self.assertEqual(config[0]["value"], f"{mounts['settings']}/cluster.toml")
                # Kubernetes does not update files that are mounted with `subPath`.
                self.assertFalse([m for m in container["volumeMounts"] if "subPath" in m])
        gateway = chart.workloads_by_component(objects)["gateway"]["spec"]["template"]["spec"]["containers"][0]
        desk = chart.workloads_by_component(objects)["desk"]["spec"]["template"]["spec"]["containers"][0]
        mounts = {m["name"]: m["mountPath"] for m in gateway["volumeMounts"]}
        [keys] = [v for v in chart.workloads_by_component(objects)["gateway"]["spec"]["template"]["spec"]["volumes"] if v["name"] == "token-keys"]
        [item] = keys["secret"]["items"]
        self.assertEqual(settings["gateway"]["token_keys_file"], f"{mounts['token-keys']}/{item['path']}")
        for path in settings["gateway"].get("tls", {}).values():
            self.assertTrue(path.startswith(mounts["public-tls"] + "/"))
        if ca := settings["gateway"].get("oidc", {}).get("ca"):
            self.assertTrue(ca.startswith(mounts["oidc-ca"] + "/"))
        s3 = settings.get("attachments", {}).get("s3", {})
        for key, mount in [("credentials_file", "s3-key"), ("ca", "s3-ca")]:
            self.assertEqual(key in s3, mount in mounts, key)
            if key in s3:
                self.assertTrue(s3[key].startswith(mounts[mount] + "/"))
        s3_mounts = lambda resource: [m for m in resource["volumeMounts"] if m["name"].startswith("s3-")]
        self.assertEqual(s3_mounts(desk), s3_mounts(gateway))
        for role in set(chart.ROLES) - {"gateway", "desk", "courier"}:
            others = chart.workloads_by_component(objects)[role]["spec"]["template"]["spec"]["containers"][0]["volumeMounts"]
            self.assertFalse([m for m in others if m["name"].startswith("s3-")], role)

    @chart.in_every_case
    def test_database_certificates_are_mounted_where_needed(self, values, objects):
        settings = chart.read_settings(objects)
        users = {"postgres": {"sessions", "desk", "courier", "gateway"}, "redis": {"sessions", "routing", "courier", "gateway"}}
        for engine, roles in users.items():
            paths = [v for k, v in settings.get(engine, {}).items() if k in ("ca", "client_cert", "client_key")]
            mounted = {
                role
                for role, resource in chart.workloads_by_component(objects).items()
                for m in resource["spec"]["template"]["spec"]["containers"][0].get("volumeMounts", [])
                if m["name"] == f"{engine}-tls" and all(p.startswith(m["mountPath"] + "/") for p in paths)
            }
            self.assertEqual(mounted, roles if paths else set(), engine)
            # Pods that create accounts in the database need the certificates, too.
            for resource in chart.find_objects(objects, "Pod") + chart.find_objects(objects, "Job"):
                for container in chart.all_containers(chart.pod_template(resource)):
                    names = {e["name"] for e in container.get("env", [])}
                    if f"FRONTDESK_{engine.upper()}__URL" in names and paths:
                        mounts = [m["mountPath"] for m in container["volumeMounts"]]
                        self.assertIn(f"/tls/{engine}", mounts, resource["metadata"]["name"])

    @chart.in_every_case
    def test_ports_agree_with_the_settings(self, values, objects):
        settings = chart.read_settings(objects)
        listening = {
            "peers": settings["cluster"]["listen"],
            "health": settings["cluster"]["health_listen"],
            "clients": settings["gateway"]["listen"],
        }
        any_address = "[::]" if values.get("ipFamily") == "IPv6" else "0.0.0.0"
        for role in chart.ROLES:
            container = chart.workloads_by_component(objects)[role]["spec"]["template"]["spec"]["containers"][0]
            ports = {p["name"]: p["containerPort"] for p in container["ports"]}
            self.assertEqual("clients" in ports, role == "gateway")
            dual = values.get("gateway", {}).get("service", {}).get("ipFamilyPolicy", "")
            for name, port in ports.items():
                # A service with IPv4 and IPv6 needs a listener for both.
                both = name == "clients" and dual.endswith("DualStack")
                self.assertEqual(listening[name], f"{'[::]' if both else any_address}:{port}")
            advertised = [a for a in container["args"] if a.startswith("--advertise=")]
            self.assertTrue(advertised[0].endswith(f":{ports['peers']}"))

    @chart.in_every_case
    def test_probes_use_the_health_port(self, values, objects):
        for role in chart.ROLES:
            container = chart.workloads_by_component(objects)[role]["spec"]["template"]["spec"]["containers"][0]
            path = {k: container[k]["httpGet"]["path"] for k in ("startupProbe", "livenessProbe", "readinessProbe")}
            self.assertEqual(path, {"startupProbe": "/livez", "livenessProbe": "/livez", "readinessProbe": "/readyz"})
            for probe in path:
                self.assertEqual(container[probe]["httpGet"]["port"], "health")
            startup = container["startupProbe"]
            self.assertGreaterEqual(startup["periodSeconds"] * startup["failureThreshold"], 300)

    def test_changed_settings_replace_only_affected_pods(self):
        before = chart.render_objects(chart.minimal_values())
        after = chart.render_objects(chart.minimal_values(log={"level": "debug"}))
        for role in chart.ROLES:
            pods = [chart.workloads_by_component(objects)[role]["spec"]["template"] for objects in (before, after)]
            self.assertNotEqual(*pods, role)
        # A setting of one role replaces only the pods of this role.
        for section, setting in [("gateway", {"hello_timeout_seconds": 7}), ("sessions", {"append_attempts": 5}), ("desk", {"max_waiting_sign_ins": 1})]:
            other = chart.render_objects(chart.minimal_values(settings={section: setting}))
            changed = {r for r in chart.ROLES if chart.workloads_by_component(before)[r] != chart.workloads_by_component(other)[r]}
            self.assertEqual(changed, {section})
        other = chart.workloads_by_component(chart.render_objects(chart.minimal_values(settings={"gateway": {"limits": {"person_uploads": 9}}})))
        self.assertEqual({r for r in chart.ROLES if chart.workloads_by_component(before)[r] != other[r]}, {"gateway", "courier"})
        # A new database address replaces only the pods of roles that use the database.
        urls = [{"url": f"postgresql://{host}/f", "existingSecret": {"name": ""}} for host in "ab"]
        for engine, places, roles in [
            ("postgres", urls, {"sessions", "desk", "courier", "gateway"}),
            ("redis", [{"host": "a"}, {"host": "b"}], {"sessions", "routing", "courier", "gateway"}),
        ]:
            a, b = (chart.workloads_by_component(chart.render_objects(chart.minimal_values(**{engine: place}))) for place in places)
            self.assertEqual({role for role in chart.ROLES if a[role] != b[role]}, roles)
        # A new number of replicas replaces no pods.
        more = chart.render_objects(chart.minimal_values(sessions={"replicas": 4}))
        for role in chart.ROLES:
            pods = [chart.workloads_by_component(objects)[role]["spec"]["template"] for objects in (before, more)]
            self.assertEqual(*pods, role)

    @chart.in_every_case
    def test_pods_are_spread_over_zones_and_hosts(self, values, objects):
        for role in chart.ROLES:
            template = chart.workloads_by_component(objects)[role]["spec"]["template"]
            spread = template["spec"]["topologySpreadConstraints"]
            self.assertEqual(
                [s["topologyKey"] for s in spread],
                ["topology.kubernetes.io/zone", "kubernetes.io/hostname"],
            )
            for resource in spread:
                self.assertTrue(chart.selector_matches(resource["labelSelector"], chart.pod_labels(template)))
                # Hosts of a failed zone are tainted. Without "Honor", new pods would wait for them.
                self.assertEqual(resource["nodeTaintsPolicy"], "Honor")
                expected_keys = ["pod-template-hash"] if role != "presence" else None
                self.assertEqual(resource.get("matchLabelKeys"), expected_keys)
                # Each voter needs its own host. `maxSkew` alone would allow two voters on one host.
                is_one_per_host = role == "presence" and resource["topologyKey"] == "kubernetes.io/hostname"
                is_one_per_host = is_one_per_host and resource["whenUnsatisfiable"] == "DoNotSchedule"
                replicas = chart.workloads_by_component(objects)[role]["spec"].get("replicas")
                self.assertEqual(resource.get("minDomains"), replicas if is_one_per_host else None)
        hosts = chart.workloads_by_component(chart.render_objects(chart.minimal_values()))["presence"]["spec"]["template"]["spec"]
        self.assertEqual(hosts["topologySpreadConstraints"][1]["whenUnsatisfiable"], "DoNotSchedule")
        zones = chart.render_objects(chart.example_values("production", "multi-zone"))
        for role in chart.ROLES:
            spread = chart.workloads_by_component(zones)[role]["spec"]["template"]["spec"]["topologySpreadConstraints"]
            self.assertEqual(spread[0]["whenUnsatisfiable"], "DoNotSchedule", role)


class Additions(unittest.TestCase):
    """Checks labels, containers, volumes and objects that operators add to the chart."""

    def setUp(self):
        self.found = chart.render_objects(chart.chart_cases()["additions"])

    def test_each_role_has_the_additions(self):
        added = chart.POD_ADDITIONS
        for role in chart.ROLES:
            resource = chart.workloads_by_component(self.found)[role]
            self.assertLessEqual(added["annotations"].items(), resource["metadata"]["annotations"].items())
            spec = resource["spec"]["template"]["spec"]
            self.assertEqual([c["name"] for c in spec["initContainers"]], ["database-proxy"])
            # `kubectl logs` and `kubectl exec` use the first container.
            self.assertEqual([c["name"] for c in spec["containers"]], [role, "shipper"])
            own = spec["containers"][0]
            self.assertEqual(own["envFrom"], added["extraEnvFrom"])
            self.assertIn(added["extraVolumeMounts"][0], own["volumeMounts"])
            self.assertIn(added["extraVolumes"][0], spec["volumes"])
            self.assertIs(spec["hostUsers"], False)

    def test_common_labels_are_set_but_not_selected(self):
        text = "cost-centre"
        for resource in self.found:
            if resource["metadata"]["name"] == "extra-object" or "extra-text" in resource["metadata"]["name"]:
                continue
            with self.subTest(kind=resource["kind"], name=resource["metadata"]["name"]):
                self.assertEqual(resource["metadata"]["labels"].get(text), "17")
                if template := chart.pod_template(resource):
                    self.assertEqual(chart.pod_labels(template).get(text), "17")
                self.assertNotIn(text, str(resource["spec"].get("selector", "")) if "spec" in resource else "")
                self.assertNotIn(text, str(resource.get("spec", {}).get("podSelector", "")))

    def test_jobs_have_their_own_scheduling_values(self):
        jobs = chart.find_objects(self.found, "Job") + chart.find_objects(self.found, "Pod")
        self.assertEqual(len(jobs), 6, "expected five hooks and the Helm test")
        for resource in jobs:
            template = chart.pod_template(resource)
            self.assertEqual(template["spec"]["priorityClassName"], "low")
            self.assertEqual(template["spec"]["nodeSelector"], {"pool": "batch"})
            self.assertEqual(template["spec"]["tolerations"], [{"key": "batch", "operator": "Exists"}])
            self.assertEqual(chart.pod_labels(template)["sidecar.istio.io/inject"], "false")
            self.assertEqual(template["metadata"]["annotations"]["note"], "once")

    def test_user_and_service_account_can_be_external(self):
        self.assertEqual(chart.find_objects(self.found, "ServiceAccount"), [])
        for resource in self.found:
            if template := chart.pod_template(resource):
                security = template["spec"]["securityContext"]
                self.assertFalse({"runAsUser", "runAsGroup", "fsGroup"} & set(security))
                self.assertEqual(template["spec"]["serviceAccountName"], "external-account")
        usual = chart.render_objects(chart.minimal_values(serviceAccount={"annotations": {"a": "b"}}))
        [account] = chart.find_objects(usual, "ServiceAccount")
        self.assertEqual(account["metadata"]["annotations"], {"a": "b"})
        without_account = chart.render_objects(chart.minimal_values(serviceAccount={"create": False}))
        self.assertEqual(chart.workloads_by_component(without_account)["desk"]["spec"]["template"]["spec"]["serviceAccountName"], "default")

    def test_extra_objects_are_rendered_as_templates(self):
        names = {o["metadata"]["name"] for o in chart.find_objects(self.found, "ConfigMap")}
        self.assertLessEqual({"extra-object", "extra-text-1"}, names)
