"""The only synchronous standby is away for two minutes, so every commit waits for it."""

import re
import signal
import time
from concurrent.futures import ThreadPoolExecutor

from deployments import as_postgres_user, free_port, has_ended, run, wait_until
from load import Load
from own_cluster import call_api

OUTAGE_SECONDS = 120
# By then, every commit that was under way has run into its timeout.
SETTLING_SECONDS = 15
READ_SCOPES = ["API_KEY_SCOPE_CONVERSATIONS_READ"]
SESSIONS = "SELECT count(*) FROM pg_stat_activity WHERE application_name = 'frontdesk'"
STUCK_SESSIONS = f"{SESSIONS} AND wait_event = 'SyncRep'"


class Standby:
    def __init__(self, cluster):
        self.cluster = cluster
        self.folder = cluster.stage.folder / "standby"
        self.user = as_postgres_user(self.folder)
        url = cluster.settings["postgres"]["url"]
        options = ["--write-recovery-conf", "--checkpoint=fast", "--create-slot", "--slot=standby"]
        run("pg_basebackup", "--dbname", url, "--pgdata", self.folder, *options, **self.user)
        cluster.sql("ALTER SYSTEM SET synchronous_standby_names = '*'")
        self.start()

    def start(self):
        command = ["postgres", "-D", self.folder, "-p", free_port(), "-k", "", "-h", "127.0.0.1"]
        command += ["-c", f"max_connections={self.cluster.sql('SHOW max_connections')}"]
        log = self.folder.with_suffix(".log")
        self.process = self.cluster.stage.start(
            command, log, stop_signal=signal.SIGQUIT, **self.user
        )

        def is_synchronous():
            self.cluster.sql("SELECT pg_reload_conf()")
            return self.cluster.sql("SELECT sync_state FROM pg_stat_replication") == "sync"

        wait_until("the standby is synchronous", is_synchronous)

    def stop(self):
        self.process.send_signal(signal.SIGQUIT)
        self.process.wait()


def create_conversation(cluster, token, number):
    body = {
        "customer": {"email": f"customer{number}@example.com"},
        "kind": "FIRST_MESSAGE_KIND_FORM",
        "text": "Where is my parcel?",
    }
    return call_api(cluster, token, "conversations", body)


def write_everywhere(cluster, token, number):
    """Single statements and transactions of the desk, several at once. Returns their statuses."""
    writes = [
        lambda: create_conversation(cluster, token, number),
        lambda: call_api(cluster, token, "customers", {"name": f"Customer {number}"}),
        lambda: call_api(cluster, token, "apiKeys", {"bot": "Reader", "scopes": READ_SCOPES}),
    ]
    with ThreadPoolExecutor(3 * len(writes)) as threads:
        return [status for status, _ in threads.map(lambda write: write(), 3 * writes)]


def test_cluster_reads_within_its_connections_and_recovers(own_cluster):
    cluster = own_cluster
    standby = Standby(cluster)
    account = cluster.accounts("administrator")[0]
    login = {"site": cluster.ready["site"], "email": account["email"]}
    _, signed_in = call_api(cluster, "", "auth:signIn", login | {"password": account["password"]})
    token = signed_in["token"]
    _, key = call_api(cluster, token, "apiKeys", {"bot": "Reader", "scopes": READ_SCOPES})
    status, created = create_conversation(cluster, token, 0)
    assert status == 200, created
    conversation = f"conversations/{created['conversationId']}"
    assignee = {"agentId": signed_in["subject"]["id"]}
    assert call_api(cluster, token, f"{conversation}:assign", assignee)[0] == 200
    # The audit log records none of these. A read that it must record fails like a write.
    reads = [
        (token, "conversations", None),
        (token, "queues", None),
        (token, "views", None),
        (token, conversation, None),
        (token, f"{conversation}/events", None),
        (key["apiKey"], "conversations?pageSize=5", None),
    ]
    for read in reads:
        assert call_api(cluster, *read)[0] == 200, read[1]
    needed = int(re.search(r"together need (\d+)", str(cluster.doctor_findings("ok", "warn")))[1])
    load = Load(cluster.stage, cluster)

    standby.stop()
    began_at = time.monotonic()
    most_sessions, stuck_counts, failed_reads = 0, [], []
    with ThreadPoolExecutor(1) as writer:
        while (elapsed := time.monotonic() - began_at) < OUTAGE_SECONDS:
            writing = writer.submit(write_everywhere, cluster, token, int(elapsed) + 1)
            answers = [(read[1], call_api(cluster, *read)) for read in reads]
            most_sessions = max(most_sessions, int(cluster.sql(SESSIONS)))
            assert most_sessions <= needed, f"after {elapsed:.0f} s"
            if elapsed > SETTLING_SECONDS:
                stuck_counts.append(int(cluster.sql(STUCK_SESSIONS)))
                failed_reads += [
                    f"{path} at {elapsed:.0f} s: {body}"
                    for path, (code, body) in answers
                    if code != 200
                ]
            assert 200 not in writing.result()
            time.sleep(1)

    print(f"at most {most_sessions} of {needed} connections, {max(stuck_counts)} stuck commits")
    assert not failed_reads, "\n".join(failed_reads)
    # A cancelled commit would leave this count, and a replaced connection would add to it.
    assert stuck_counts == sorted(stuck_counts)
    assert stuck_counts[0] > 0

    # A process that starts now must not leave another stuck commit behind. It exits instead.
    cluster.stop_process("courier-1")
    cluster.start_process("courier-1")
    wait_until("the courier exits", lambda: has_ended(cluster.processes["courier-1"]["pid"]))
    assert int(cluster.sql(STUCK_SESSIONS)) == stuck_counts[-1]

    def is_writing():
        return create_conversation(cluster, token, 0)[0] == 200

    def repair():
        standby.start()
        cluster.start_process("courier-1")

    load.wait_for_recovery(is_writing, repair=repair)
    print(f"healthy {load.healthy_at - load.repaired_at:.1f} s after the standby's start")
    wait_until("all commits have ended", lambda: cluster.sql(STUCK_SESSIONS) == "0")
    load.stop()
    assert not any(load.result["audit"]["violations"].values()), load.result["audit"]
    print(f"{load.result['audit']['messages_acknowledged']} messages, {load.result['reasons']}")
