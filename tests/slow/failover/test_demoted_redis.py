"""The Redis master behind one name becomes a replica, and the name follows only later."""

from pathlib import Path

import pytest
from databases import DIRECT_PUBLISHES, are_gateways_subscribed
from deployments import run, wait_until
from load import Load

NEW_MASTER = "127.0.0.2"
REDIS_PUBLISHES = DIRECT_PUBLISHES.replace("direct", "redis")


@pytest.fixture
def point_name_to(own_cluster):
    """Lets the cluster reach Redis as `redis.test`. Returns the function that moves this name."""
    hosts = own_cluster.stage.folder / "hosts"
    usual_lines = Path("/etc/hosts").read_text()

    def point_to(address):
        hosts.write_text(f"{usual_lines}{address} redis.test\n")

    point_to("127.0.0.1")
    run("mount", "--bind", hosts, "/etc/hosts")
    own_cluster.edit_settings('host = "127.0.0.1"', 'host = "redis.test"')
    own_cluster.restart_all()
    yield point_to
    run("umount", "/etc/hosts")


def test_alert_sees_the_replica_and_messages_return_to_the_master(own_cluster, point_name_to):
    cluster = own_cluster
    port, password = cluster.settings["redis"]["port"], cluster.redis_password
    command = ["redis-server", "--bind", NEW_MASTER, "--port", port, "--requirepass", password]
    folder = cluster.stage.folder
    cluster.stage.start(command, folder / "new-master.log", cwd=folder)
    load = Load(cluster.stage, cluster)
    assert are_gateways_subscribed(cluster)

    cluster.redis("CONFIG", "SET", "masterauth", password)
    cluster.redis("REPLICAOF", NEW_MASTER, port)

    # `FrontdeskBusSilent` fires on this series.
    wait_until("the gateway reports a silent bus", lambda: not are_gateways_subscribed(cluster))
    assert "replica" in str(cluster.doctor_findings("fail"))
    assert not are_gateways_subscribed(cluster)

    point_name_to(NEW_MASTER)
    load.wait_for_recovery(lambda: are_gateways_subscribed(cluster))

    def uses_only_redis():
        direct, through_redis = map(cluster.sum_metric, [DIRECT_PUBLISHES, REDIS_PUBLISHES])
        wait_until(
            "messages flow", lambda: cluster.sum_metric(REDIS_PUBLISHES) > through_redis + 50
        )
        return cluster.sum_metric(DIRECT_PUBLISHES) == direct

    wait_until("no message is sent directly", uses_only_redis)
    assert not cluster.redis("PUBSUB", "SHARDCHANNELS")
    load.finish("")
