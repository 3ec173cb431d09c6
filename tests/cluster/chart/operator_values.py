"""Values with which a platform extends the chart. Several cases and tests use them."""

#: Clients of the health port: a metrics scraper, and a load balancer that probes pods itself.
SCRAPERS = [{"namespaceSelector": {"matchLabels": {"kubernetes.io/metadata.name": "monitoring"}}}]
BALANCERS = [{"ipBlock": {"cidr": "10.9.0.0/16"}}]

#: Drops some metrics.
DROP_RELABELING = {"sourceLabels": ["__name__"], "regex": "frontdesk_bus_.*", "action": "drop"}

#: An additional container for the pods of a role.
EXTRA_CONTAINER = {
    "image": "proxy:1",
    "resources": {"requests": {"memory": "16Mi"}, "limits": {"memory": "32Mi"}},
    "securityContext": {
        "allowPrivilegeEscalation": False,
        "readOnlyRootFilesystem": True,
        "capabilities": {"drop": ["ALL"]},
    },
}
POD_ADDITIONS = {
    "annotations": {"reloader.stakater.com/auto": "true"},
    "extraEnvFrom": [{"configMapRef": {"name": "proxies"}}],
    "extraVolumes": [{"name": "more", "emptyDir": {}}],
    "extraVolumeMounts": [{"name": "more", "mountPath": "/more"}],
    "extraInitContainers": [{"name": "database-proxy", "restartPolicy": "Always", **EXTRA_CONTAINER}],
    "extraContainers": [{"name": "shipper", **EXTRA_CONTAINER}],
}
