"""One cluster for most tests. The first host of its `postgres.url` always drops all packets."""

import shutil
import tempfile
from pathlib import Path
from types import SimpleNamespace

import pytest
from deployments import Cluster, Stage, replace_file, run
from load import Load
from machines import Machine, create_switch
from own_cluster import start_own_cluster
from patroni_cluster import PatroniCluster

MESSAGES_PER_SECOND = 25


@pytest.fixture(scope="session")
def stage(request):
    folder = Path(tempfile.mkdtemp(prefix="failover-"))
    folder.chmod(0o711)
    create_switch()

    with Stage(folder, SimpleNamespace(rate=MESSAGES_PER_SECOND)) as stage:
        yield stage
    if request.session.testsfailed:
        print(f"the logs are in {folder}")
    else:
        shutil.rmtree(folder)


@pytest.fixture(scope="session")
def silent_address(stage):
    machine = Machine(2)
    machine.drop_packets()
    return machine.address


@pytest.fixture(scope="session")
def patroni(stage):
    return PatroniCluster(stage)


@pytest.fixture(scope="session")
def cluster(stage, patroni, silent_address):
    cluster = Cluster(stage, gateways=1)
    primary, _ = patroni.wait_for_roles()
    primary.sql(
        "CREATE USER frontdesk PASSWORD 'first'", "CREATE DATABASE frontdesk OWNER frontdesk"
    )
    first_url = cluster.settings["postgres"]["url"]
    dump = run("pg_dump", "--no-owner", first_url).stdout
    run("psql", "-1", "-f-", f"postgresql://frontdesk:first@{primary.address}", input=dump)

    hosts = ",".join([silent_address, *(server.address for server in patroni.servers)])
    password_file = stage.folder / "postgres-password"
    replace_file(password_file, "first\n")
    new_url = f"postgresql://frontdesk@{hosts}/frontdesk"
    cluster.edit_settings(f'"{first_url}"', f'"{new_url}"\npassword_file = "{password_file}"')

    password = cluster.settings["redis"]["password"]
    password_file = stage.folder / "redis-password"
    replace_file(password_file, password)
    cluster.edit_settings(f'password = "{password}"', f'password_file = "{password_file}"')

    with cluster.settings_file.open("a") as settings:
        settings.write(f'\n[desk.erasure_log]\nfolder = "{stage.folder / "erasures"}"\n')
    cluster.restart_all()
    return cluster


@pytest.fixture
def own_cluster(request, stage):
    with start_own_cluster(stage, request.node.name) as cluster:
        yield cluster


@pytest.fixture
def load(request, stage, cluster, patroni):
    patroni.wait_for_roles()
    load = Load(stage, cluster, name=request.node.name)
    yield load

    load.process.kill()
    for server in patroni.servers:
        server.repair()
