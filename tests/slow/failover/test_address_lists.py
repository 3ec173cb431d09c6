"""The first entry of a list, or the first address of a name, drops all packets."""

import socket
from pathlib import Path

import pytest
from deployments import free_port, run, wait_until
from trial_process import find_start_error, list_doctor_failures


def start_redis(stage, settings, *arguments):
    port = free_port()
    file = stage.folder / f"redis-{port}.conf"
    file.write_text(f"port {port}\ndir {stage.folder}\n{settings}\n")
    stage.start(["redis-server", file, *arguments], file.with_suffix(".log"))
    wait_until("Redis listens", lambda: run("redis-cli", "-p", port, "PING", check=False).stdout)
    return port


@pytest.fixture
def database_name(stage, patroni, silent_address):
    primary, standby = patroni.wait_for_roles()
    lines = [
        f"{address} db.test\n" for address in [silent_address, standby.address, primary.address]
    ]
    hosts = stage.folder / "hosts"
    hosts.write_text(Path("/etc/hosts").read_text() + "".join(lines))

    run("mount", "--bind", hosts, "/etc/hosts")
    assert socket.gethostbyname("db.test") == silent_address
    yield "db.test"
    run("umount", "/etc/hosts")


def test_addresses_of_a_database_name(cluster, database_name):
    settings = {"postgres.url": f"postgresql://frontdesk@{database_name}/frontdesk"}

    assert find_start_error(cluster, "gateway", settings) is None


def test_voters(cluster, silent_address):
    voters = cluster.settings["cluster"]["voters"]
    voters[0]["address"] = f"{silent_address}:7100"
    entries = ['{{id={id},name="{name}",address="{address}"}}'.format(**voter) for voter in voters]

    assert (
        find_start_error(cluster, "gateway", {"cluster.voters": f"[{','.join(entries)}]"}) is None
    )


def test_sentinels(stage, cluster, silent_address):
    monitor = "sentinel monitor mymaster {host} {port} 1\nsentinel auth-pass mymaster {password}"
    monitor = monitor.format(password=cluster.redis_password, **cluster.settings["redis"])
    port = start_redis(stage, monitor, "--sentinel")
    settings = {"redis.sentinels": f'["{silent_address}","127.0.0.1:{port}"]'}

    assert list_doctor_failures(cluster, "routing", settings) == []


def test_redis_cluster(stage, cluster, silent_address):
    port = start_redis(
        stage, f"cluster-enabled yes\ncluster-port {free_port()}\ncluster-announce-ip 127.0.0.1"
    )
    run("redis-cli", "-p", port, "CLUSTER", "ADDSLOTSRANGE", 0, 16383)
    wait_until(
        "Redis serves all slots",
        lambda: "state:ok" in run("redis-cli", "-p", port, "CLUSTER", "INFO").stdout,
    )
    run(
        "redis-cli",
        "-p",
        port,
        "CONFIG",
        "SET",
        "requirepass",
        cluster.redis_password,
    )
    settings = {"redis.cluster": f'["{silent_address}","127.0.0.1:{port}"]'}

    assert list_doctor_failures(cluster, "routing", settings) == []
