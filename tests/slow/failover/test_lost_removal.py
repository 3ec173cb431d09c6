"""P15: a failover loses the commits of a removal or an erasure, and Frontdesk repeats them.

The desk also compares the erasure log every ten minutes. No wait here is nearly that long, so a
test passes only if the desk has noticed the failover.
"""

import contextlib
import json
import re
import textwrap
import time
import urllib.error
import urllib.request
import uuid

import pytest
from deployments import REPOSITORY, http_get, run, wait_until
from patroni_cluster import accept_manual_promotion, set_paused

# A desk compares at its start, and may do so again soon. That must not repair what a test loses.
SECONDS_UNTIL_DESK_IS_IDLE = 30


class Administrator:
    def __init__(self, cluster):
        self.url = cluster.targets[0]
        self.token = cluster.sign_in(cluster.accounts("administrator")[0])

    def call(self, method, path, body=None):
        headers = {"Authorization": f"Bearer {self.token}", "Content-Type": "application/json"}
        data = None if body is None else json.dumps(body).encode()
        request = urllib.request.Request(self.url + path, data, headers, method=method)
        with urllib.request.urlopen(request, timeout=30) as response:
            return json.load(response)

    def try_call(self, method, path, body=None):
        """Returns `None` while the cluster is finding its database."""
        with contextlib.suppress(OSError):
            return [self.call(method, path, body)]
        return None

    def create_key(self):
        request = {"bot": "Reader", "scopes": ["API_KEY_SCOPE_CONVERSATIONS_READ"]}
        return self.call("POST", "/v1/apiKeys", request)

    def status_for_key(self, key):
        try:
            http_get(f"{self.url}/v1/conversations", key["apiKey"])
        except urllib.error.HTTPError as error:
            return error.code
        return 200


class Customer:
    """Has written one message, whose text occurs nowhere else."""

    def __init__(self, administrator):
        self.administrator = administrator
        self.text = uuid.uuid4().hex
        self.email = f"{uuid.uuid4().hex}@customer.example"
        form = {"kind": "FIRST_MESSAGE_KIND_FORM", "customer": {"email": self.email}}
        created = administrator.call("POST", "/v1/conversations", form | {"text": self.text})
        self.path = f"/v1/conversations/{created['conversationId']}"

        events = administrator.call("GET", f"{self.path}/events")["events"]
        seq = next(event["seq"] for event in events if "message" in event)
        self.message_path = f"{self.path}/messages/{seq}"
        self.record = wait_until("the customer has a record", self.find_record)

    def find_record(self):
        found = self.administrator.call("GET", f"/v1/customers?query={self.email}")
        return next((customer["customerId"] for customer in found.get("customers", [])), None)

    def erase(self):
        self.administrator.call("POST", f"/v1/customers/{self.record}:erase", {})

    def is_stored_in(self, url):
        """Asks the database itself, because a process may still remember the lost erasure."""
        dump = run("pg_dump", "--data-only", url).stdout
        return self.text in dump or self.text.encode().hex() in dump


@contextlib.contextmanager
def lose_commits(patroni, commit):
    """Promotes a standby that lacks what `commit` has done. Yields that server."""
    primary, standby = patroni.wait_for_roles()
    time.sleep(SECONDS_UNTIL_DESK_IS_IDLE)
    set_paused(patroni.servers, True)
    # Frontdesk sets `synchronous_commit` itself, so only a primary without a synchronous standby
    # can lose a commit.
    primary.sql("ALTER SYSTEM SET synchronous_standby_names = ''", "SELECT pg_reload_conf()")

    standby.drop_packets()
    commit()
    # A dead process's sockets would still deliver the commit, so the machine goes first.
    primary.drop_packets()
    primary.kill_processes()
    standby.pass_packets()
    try:
        yield standby
    finally:
        (primary.folder / "data/postgresql.auto.conf").write_text("")
        accept_manual_promotion(standby)
        primary.repair()


@contextlib.contextmanager
def promote(standby):
    standby.sql("SELECT pg_promote()")
    promoted_at = time.monotonic()
    yield
    print(f"promotion to repair: {time.monotonic() - promoted_at:.1f} s")


def expect_erasures_to_be_repeated(cluster, patroni, database):
    administrator = Administrator(cluster)
    erased, removed, kept = (Customer(administrator) for _ in range(3))

    def erase():
        erased.erase()
        administrator.call("DELETE", removed.message_path)

    with lose_commits(patroni, erase) as standby:
        url = f"postgresql://postgres@{standby.address}/{database}"
        was_lost = erased.is_stored_in(url) and removed.is_stored_in(url)
        with promote(standby):
            assert was_lost
            wait_until("the customer is erased", lambda: not erased.is_stored_in(url))
            wait_until("the message is removed", lambda: not removed.is_stored_in(url))
        assert kept.is_stored_in(url)
        assert erased.find_record() is None


def test_erasures_that_the_standby_lacks_are_repeated(cluster, patroni):
    expect_erasures_to_be_repeated(cluster, patroni, "frontdesk")


def test_lost_revocation_is_repeated_although_another_removal_comes_first(cluster, patroni):
    administrator = Administrator(cluster)
    key, customer = administrator.create_key(), Customer(administrator)
    assert administrator.status_for_key(key) == 200

    def revoke():
        administrator.call("DELETE", f"/v1/apiKeys/{key['key']['id']}")

    with lose_commits(patroni, revoke) as standby:
        url = f"postgresql://postgres@{standby.address}/frontdesk"

        def count_repeats():
            select = "SELECT count(*) FROM audit WHERE action = 'repeat_erasure'"
            return int(cluster.sql(f"{select} AND details LIKE '%api_keys%'", url))

        earlier_repeats = count_repeats()
        with promote(standby):
            wait_until(
                "another removal is stored",
                lambda: administrator.try_call("DELETE", customer.message_path),
            )
            wait_until("the desk has noticed the loss", lambda: count_repeats() > earlier_repeats)
            wait_until("the key is rejected", lambda: administrator.status_for_key(key) == 401)


@pytest.fixture
def cluster_with_two_databases(own_cluster, patroni):
    """Only its journal is under Patroni. The script of the handbook moves the desk away."""
    cluster = own_cluster
    for name in cluster.processes:
        cluster.stop_process(name)

    primary, _ = patroni.wait_for_roles()
    primary.sql("CREATE USER journal", "CREATE DATABASE journal OWNER journal")
    hosts = ",".join(server.address for server in patroni.servers)
    url = f"postgresql://journal@{hosts}/journal"
    primary_url = f"postgresql://journal@{primary.address}/journal"
    first_url = cluster.settings["postgres"]["url"]
    run("psql", "-1", "-f-", primary_url, input=run("pg_dump", "--no-owner", first_url).stdout)

    cluster.sql("CREATE DATABASE desk")
    desk_url = re.sub(r"(//[^/]+)/\w+", r"\1/desk", first_url)
    handbook = (REPOSITORY / "services/docs/operate/storage.md").read_text()
    script = re.search(r"^ +journal='.*?^ +SQL$", handbook, re.DOTALL | re.MULTILINE).group()
    urls = {"URL": primary_url, "DESK_URL": desk_url}
    run("bash", "-c", textwrap.dedent(script), env=urls, cwd=cluster.data)

    cluster.edit_settings(f'"{first_url}"', f'"{url}"\ndesk_url = "{desk_url}"')
    for name in cluster.processes:
        cluster.start_process(name)
    wait_until("the cluster is healthy", cluster.is_healthy)
    return cluster


def test_erasures_that_only_the_journal_has_lost_are_repeated(cluster_with_two_databases, patroni):
    expect_erasures_to_be_repeated(cluster_with_two_databases, patroni, "journal")
