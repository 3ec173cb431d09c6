"""Checks disruption budgets, autoscaling, and the voters of the Raft group."""

import unittest

import chart


class Budgets(unittest.TestCase):
    @chart.in_every_case
    def test_replicated_roles_have_a_disruption_budget(self, values, objects):
        budgets = chart.find_objects(objects, "PodDisruptionBudget")
        for role in chart.ROLES:
            workload = chart.workloads_by_component(objects)[role]
            labels = chart.pod_labels(workload["spec"]["template"])
            own = [b for b in budgets if chart.selector_matches(b["spec"]["selector"], labels)]
            scaler = chart.find_objects(objects, "HorizontalPodAutoscaler") + chart.find_objects(objects, "ScaledObject")
            replicas = workload["spec"].get("replicas")
            if replicas is None:
                spec = scaler[0]["spec"]
                replicas = spec.get("minReplicas") or spec.get("minReplicaCount")
            with self.subTest(role=role):
                # With a budget, a single pod would block the drain of its host.
                self.assertEqual(len(own), 1 if replicas > 1 else 0)
                if own:
                    self.assertGreaterEqual(own[0]["spec"]["maxUnavailable"], 1)
                    self.assertLess(own[0]["spec"]["maxUnavailable"], replicas)

    def test_voter_budget_keeps_a_majority(self):
        for voters in [3, 5]:
            objects = chart.render_objects(chart.minimal_values(presence={"replicas": voters}))
            budget = chart.find_object(objects, "PodDisruptionBudget", "-presence")["spec"]
            self.assertGreater(voters - budget["maxUnavailable"], voters / 2)
            # A failed voter counts as unavailable.
            self.assertEqual(budget["unhealthyPodEvictionPolicy"], "IfHealthyBudget")

    def test_broken_pods_do_not_block_node_drains(self):
        """Pods without data that cannot start must not stop the drain of a host."""
        for budget in chart.find_objects(chart.render_objects(chart.minimal_values()), "PodDisruptionBudget"):
            if not budget["metadata"]["name"].endswith("-presence"):
                self.assertEqual(budget["spec"]["unhealthyPodEvictionPolicy"], "AlwaysAllow")

    def test_rollout_starts_new_pods_before_it_stops_old_ones(self):
        for role in chart.ROLES[1:]:
            spec = chart.workloads_by_component(chart.render_objects(chart.minimal_values()))[role]["spec"]
            self.assertEqual(spec["strategy"]["rollingUpdate"], {"maxSurge": 1, "maxUnavailable": 0})
            self.assertGreater(spec["minReadySeconds"], 0)
            # The rollout does not fail while a pod may still start.
            startup = spec["template"]["spec"]["containers"][0]["startupProbe"]
            longest = startup["periodSeconds"] * startup["failureThreshold"]
            self.assertGreater(spec["progressDeadlineSeconds"], longest)


class Autoscaling(unittest.TestCase):
    @chart.in_every_case
    def test_replicas_are_set_only_without_autoscaler(self, values, objects):
        scalers = chart.find_objects(objects, "HorizontalPodAutoscaler") + chart.find_objects(objects, "ScaledObject")
        gateway = chart.workloads_by_component(objects)["gateway"]
        self.assertEqual("replicas" in gateway["spec"], not scalers)
        self.assertLessEqual(len(scalers), 1)
        for scaler in scalers:
            target = scaler["spec"]["scaleTargetRef"]
            self.assertEqual(target["name"], gateway["metadata"]["name"])
            self.assertEqual(target["kind"], gateway["kind"])

    def test_scaling_down_is_slower_than_up(self):
        for case in ["hpa", "keda"]:
            objects = chart.render_objects(chart.chart_cases()[case])
            if case == "hpa":
                behavior = chart.find_objects(objects, "HorizontalPodAutoscaler")[0]["spec"]["behavior"]
            else:
                advanced = chart.find_objects(objects, "ScaledObject")[0]["spec"]["advanced"]
                behavior = advanced["horizontalPodAutoscalerConfig"]["behavior"]
            up, down = behavior["scaleUp"], behavior["scaleDown"]
            self.assertEqual(up["stabilizationWindowSeconds"], 0)
            self.assertEqual(up["selectPolicy"], "Max")
            self.assertGreaterEqual(down["stabilizationWindowSeconds"], 600)
            self.assertEqual(down["policies"], [{"type": "Pods", "value": 1, "periodSeconds": 300}])
            # A pod has moved its clients before the next pod stops.
            grace = chart.workloads_by_component(objects)["gateway"]["spec"]["template"]["spec"]
            self.assertGreater(300, grace["terminationGracePeriodSeconds"])

    def test_autoscaler_uses_the_connections_of_this_release(self):
        objects = chart.render_objects(chart.chart_cases()["keda"])
        trigger = chart.find_objects(objects, "ScaledObject")[0]["spec"]["triggers"][0]
        self.assertEqual(
            trigger["metadata"]["query"],
            'sum(frontdesk_gateway_connections{namespace="chat",job="fd-frontdesk"})',
        )
        found_by_keda, objects = objects, chart.render_objects(chart.chart_cases()["hpa"])
        self.assertEqual(trigger["metadata"]["authModes"], "bearer")
        self.assertEqual(trigger["authenticationRef"], {"name": "prometheus"})
        # Without this value, KEDA would treat a Prometheus without data as zero connections.
        self.assertEqual(trigger["metadata"]["ignoreNullValues"], "false")
        fallback = chart.find_objects(found_by_keda, "ScaledObject")[0]["spec"]["fallback"]
        self.assertEqual(fallback["behavior"], "currentReplicasIfHigher")
        metric = chart.find_objects(objects, "HorizontalPodAutoscaler")[0]["spec"]["metrics"][0]["pods"]
        self.assertEqual(metric["metric"]["name"], "frontdesk_gateway_connections")
        self.assertEqual(metric["target"], {"type": "AverageValue", "averageValue": "6000"})


class Voters(unittest.TestCase):
    def test_founders_are_always_the_first_pods(self):
        for replicas in [1, 3, 5]:
            objects = chart.render_objects(chart.minimal_values(presence={"replicas": replicas}))
            self.assertEqual(chart.workloads_by_component(objects)["presence"]["spec"]["replicas"], replicas)
            voters = chart.read_settings(objects)["cluster"]["voters"]
            self.assertEqual([v["id"] for v in voters], [1, 2, 3])
            self.assertEqual(
                [v["address"] for v in voters],
                [
                    f"fd-frontdesk-presence-{n}.chat.svc.cluster.local:7100"
                    for n in range(3)
                ],
            )

    @chart.in_every_case
    def test_founder_addresses_match_their_pods(self, values, objects):
        presence = chart.workloads_by_component(objects)["presence"]
        container = presence["spec"]["template"]["spec"]["containers"][0]
        arguments = dict(a.split("=", 1) for a in container["args"] if "=" in a)
        for ordinal, voter in enumerate(chart.read_settings(objects)["cluster"]["voters"]):
            pod = f"{presence['metadata']['name']}-{ordinal}"
            given = {k: v.replace("$(POD_NAME)", pod) for k, v in arguments.items()}
            with self.subTest(pod=pod):
                self.assertEqual(given["--name"], voter["name"])
                self.assertEqual(given["--advertise"], voter["address"])

    def test_voter_volumes_are_kept(self):
        presence = chart.workloads_by_component(chart.render_objects(chart.minimal_values()))["presence"]["spec"]
        self.assertEqual(
            presence["persistentVolumeClaimRetentionPolicy"],
            {"whenDeleted": "Retain", "whenScaled": "Retain"},
        )
        self.assertEqual(presence["podManagementPolicy"], "Parallel")
        # An upgrade replaces all voters, one at a time.
        self.assertEqual(presence["updateStrategy"]["type"], "RollingUpdate")
        rolling = presence["updateStrategy"].get("rollingUpdate", {})
        self.assertEqual((rolling.get("partition", 0), rolling.get("maxUnavailable", 1)), (0, 1))
        self.assertGreater(presence["minReadySeconds"], 0)
        claim = presence["volumeClaimTemplates"][0]
        # Two processes must never write to the same Raft log.
        self.assertEqual(claim["spec"]["accessModes"], ["ReadWriteOncePod"])
        mounts = {m["name"]: m["mountPath"] for m in presence["template"]["spec"]["containers"][0]["volumeMounts"]}
        self.assertEqual(mounts[claim["metadata"]["name"]], "/data")
        self.assertEqual(chart.read_settings(chart.render_objects(chart.minimal_values()))["data"], "/data")


class VoterGuard(unittest.TestCase):
    def test_guard_names_of_two_releases_differ(self):
        names = {
            (namespace, release): chart.find_objects(
                chart.render_objects(chart.minimal_values(), release, namespace), "ValidatingAdmissionPolicy"
            )[0]["metadata"]["name"]
            for namespace, release in [("a", "b-frontdesk"), ("a-b", "frontdesk"), ("a", "frontdesk")]
        }
        self.assertEqual(len(set(names.values())), len(names), names)
