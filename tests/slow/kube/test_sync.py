"""A release under GitOps, on a new database: one set of values installs, upgrades and repairs it."""

import json
import os
import re
from pathlib import Path

import pytest
import yaml

from argo import RENDER, start_sync, sync
from release import (
    HELM, HERE, KUBECTL, START_JOB, chatting, in_background, list_objects, pod_ids, pod_names, printed_blocks, run,
    voter_pods, wait_until,
)
from voters import count_ready_voters, keeping_quorum, list_voter_annotations, take_voter_down

HANDBOOK = (HERE.parents[2] / "services/docs/operate/kubernetes/gitops.md").read_text()
PROXY = "http://localhost:8000"
CURL = "curl --silent --max-time 30"


def build_certificate_secret():
    """It is part of the first sync, as that of cert-manager would be."""
    secrets = run("helm template charts/frontdesk -f my-values.yaml --show-only templates/security/generated.yaml")
    [secret] = [secret for secret in yaml.safe_load_all(secrets) if "tls.crt" in secret["data"]]
    return secret | {"metadata": {"name": "gitops-tls"}}


@pytest.fixture(scope="module", autouse=True)
def first_sync():
    run(f"{HELM} uninstall frontdesk --ignore-not-found")
    wait_until("all pods are gone", lambda: not pod_names())
    run(f"{KUBECTL} delete pvc --all")
    run("kubectl -n frontdesk-engines rollout status deploy/postgres")
    run("kubectl -n frontdesk-engines exec deploy/postgres -- createdb -U frontdesk gitops")

    run(printed_blocks("Install", "sh", HANDBOOK)[0])
    run(f'{KUBECTL} create secret generic gitops-login --from-literal=password="$REDIS_PASSWORD"')
    values = yaml.safe_load(printed_blocks("Install", "yaml", HANDBOOK)[0])
    values |= yaml.safe_load((HERE / "gitops.yaml").read_text())
    Path("gitops.yaml").write_text(yaml.safe_dump(values | {"extraObjects": [build_certificate_secret()]}))

    sync()
    yield
    if os.environ.get("KUBE_CONTEXT"):
        run(f"{RENDER} | {KUBECTL} delete --ignore-not-found -f -")


def test_gitops_install():
    """A second sync replaces no pod."""
    pods = pod_ids()

    sync()

    assert len(voter_pods()) == 3 and pods == pod_ids()


def test_gitops_repair():
    """A wrong commit leaves one voter without a node, and a second follows. Reverting the commit repairs both."""
    start_sync("--set presence.nodeSelector.disk=none")
    wait_until("a voter finds no node", lambda: re.search("presence-2 .*Pending", run(f"{KUBECTL} get pods")))
    run(f"{KUBECTL} delete pod frontdesk-presence-1")
    run(f"{KUBECTL} exec frontdesk-presence-0 -- frontdesk ctl nodes", fails=True)

    sync()

    with chatting("GitOps: repair of a lost quorum"):
        assert len(voter_pods()) == 3


def test_gitops_quorum():
    """A sync that would restart the voters while one is down ends at its first hook. The repair passes."""
    change = "--set presence.podAnnotations.change=sync"
    with keeping_quorum():
        take_voter_down(0)
        with pytest.raises(AssertionError, match="only 2 of 3 are ready"):
            start_sync(change)

        start_sync(f"{change},presence.repair=true")
        run(f"{KUBECTL} delete pod frontdesk-presence-0")
        wait_until("the voter is back", lambda: count_ready_voters() == 3)
        assert list_voter_annotations("change") == ["sync", None, None]

        sync()
        assert list_voter_annotations("change") == [None] * 3


def count_rejections(client, body, requests):
    """Asks for visitor tokens from this address, with a forged header."""
    headers = "-H 'x-forwarded-for: 192.0.2.1' -H 'content-type: application/json'"
    url = f"'{PROXY}/v1/auth:issueVisitorToken#[1-{requests}]'"
    statuses = run(f"{CURL} --interface {client} {headers} -d @- -o /dev/null -w '%{{http_code}} ' {url}", body).split()

    assert len(statuses) == requests and set(statuses) <= {"200", "429"}, statuses
    return statuses.count("429")


@pytest.fixture
def traefik():
    """Serves the chart's Ingresses. It appends to a client's X-Forwarded-For, as many proxies do."""
    if os.environ.get("KUBE_CONTEXT"):
        pytest.skip("the proxy runs on the node of the built-in cluster")
    entry = "--entrypoints.web.address=:8000 --entrypoints.web.forwardedHeaders.insecure"
    with in_background(f"traefik {entry} --providers.kubernetesingress --global.checkNewVersion=false", ""):
        wait_until("the proxy has its routes", lambda: "<html" in run(f"{CURL} {PROXY}/ || true"))
        yield


def test_load_through_the_ingress(traefik):
    """Two workers chat through the proxy. Deleting the Job then removes all that belongs to the test."""
    run(f"{KUBECTL} create -f '{HERE}/proxy-address.yaml'")
    scenario = HERE.parents[2] / "loadtest/scenarios/across-gateways.toml"
    start = START_JOB.replace("100m", "20m")

    log = run(f"{start} '{scenario}' --workers=2 --target=http://proxy.frontdesk:8000")

    assert "2 workers" in log and "deleted the site" in log and "PASSED" in log, log
    run(f"{KUBECTL} delete jobs -l frontdesk/load-test")
    leftovers = "pods,secrets,services,networkpolicies -l frontdesk/load-test"
    wait_until("the test's objects are gone", lambda: not list_objects(leftovers))


def test_proxy(traefik):
    token = run(f"{KUBECTL} get secret frontdesk-keys -o go-template='{{{{.data.token | base64decode}}}}'")
    owner = {"name": "Kim", "email": "kim@shop.example", "password": "walnut-tram-lantern-47"}
    form = owner | {"token": token, "siteName": "Shop", "origin": "https://shop.example"}
    site = json.loads(run(f"{CURL} --json @- {PROXY}/v1/setup", json.dumps(form)))
    body = json.dumps({"siteKey": site["siteKey"]})
    read_log = f"{KUBECTL} logs deploy/frontdesk-gateway"

    grpc = f"--http2-prior-knowledge -H content-type:application/grpc {PROXY}/frontdesk.v1.AuthService/SignIn"
    assert "grpc-status" in run(f"{CURL} --include -d '' {grpc}")
    assert "404" in run(f"{CURL} {PROXY}/readyz")

    run("ip address replace 11.0.0.1/16 dev lo")
    assert count_rejections("11.0.1.1", body, 150) > 0
    assert [count_rejections(f"11.0.{network}.1", body, 10) for network in (2, 3, 4)] == [0, 0, 0]
    assert "gateway.untrusted_proxy" not in run(read_log)

    # With a wrong network, one client uses up the budget of all, and the log names the proxy.
    sync("--set gateway.trustedProxies[0]=10.9.0.0/16")
    assert count_rejections("11.0.5.1", body, 150) > 0
    assert count_rejections("11.0.6.1", body, 10) > 0
    assert re.search(r"gateway\.untrusted_proxy.*10\.244\.0\.1", run(read_log))


def test_gitops_upgrade():
    pods = pod_ids()

    with chatting("GitOps: upgrade of all pods"):
        sync("--set log.format=text")
    assert not pods & pod_ids()

    with chatting("GitOps: voters 3 → 1"):
        sync("--set log.format=text,presence.replicas=1")
    assert voter_pods() == ["frontdesk-presence-0"]
