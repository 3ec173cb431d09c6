"""The primary fails under load. Messages must flow again soon, and the audit must be clean."""

import os
import threading
import time
from dataclasses import dataclass
from pathlib import Path
from statistics import median

import pytest
from databases import are_gateways_subscribed
from deployments import replace_file, wait_until
from patroni_cluster import accept_manual_promotion, set_paused

ROUNDS = int(os.environ.get("ROUNDS", "10"))
MAX_SECONDS_AFTER_PROMOTION = 5


@dataclass
class Failover:
    began_at: float
    promoted_at: float
    desk_wrote_at: float


def switch_over(primary, standby):
    # Patroni answers only after the promotion, and the measurement must not wait for that.
    body = {"leader": primary.name, "candidate": standby.name}
    threading.Thread(target=primary.call_patroni, args=["switchover", body]).start()


def kill_primary(primary, _standby):
    primary.kill_processes()


def drop_packets(primary, _standby):
    primary.drop_packets()


def make_read_only(primary, _standby):
    primary.sql("ALTER SYSTEM SET default_transaction_read_only = on", "SELECT pg_reload_conf()")


def can_sign_in(cluster):
    """A sign-in writes to the desk's tables."""
    try:
        return bool(cluster.sign_in(cluster.accounts("administrator")[0]))
    except OSError:
        return False


def observe_failover(cluster, standby, began_at):
    promoted_at = standby.wait_for_promotion(began_at)
    wait_until("the desk writes again", lambda: can_sign_in(cluster))
    failover = Failover(began_at, promoted_at, time.time())

    # An earlier repair would end the hanging connections, which Frontdesk must do itself.
    time.sleep(max(0, promoted_at + MAX_SECONDS_AFTER_PROMOTION - time.time()))
    return failover


def expect_short_pauses(load, failovers):
    measured = load.finish("")
    # The harness counts by seconds. These are the ends of those with a delivered message.
    deliveries = [load.started_at + at for at, count in load.series("delivered_per_s") if count]
    resumed = [next(at for at in deliveries if at > one.promoted_at + 1) for one in failovers]
    pauses = [at - one.promoted_at for at, one in zip(resumed, failovers, strict=True)]

    for name, seconds in {
        "fault to promotion": [one.promoted_at - one.began_at for one in failovers],
        "promotion to messages": pauses,
        "promotion to sign-in": [one.desk_wrote_at - one.promoted_at for one in failovers],
    }.items():
        print(f"{name}: median {median(seconds):.1f} s, longest {max(seconds):.1f} s")
    count = load.result["audit"]["messages_acknowledged"]
    print(f"slowest of {count} messages: {measured.message_pause:.1f} s")
    assert max(pauses) <= MAX_SECONDS_AFTER_PROMOTION, pauses


@pytest.mark.parametrize("cause_fault", [switch_over, kill_primary, drop_packets])
def test_patroni_promotes(cluster, patroni, load, cause_fault):
    failovers = []
    for _ in range(ROUNDS):
        primary, standby = patroni.wait_for_roles()
        began_at = time.time()
        cause_fault(primary, standby)
        failovers.append(observe_failover(cluster, standby, began_at))
        primary.repair()

    expect_short_pauses(load, failovers)
    assert cluster.sum_metric("frontdesk_sessions_events_lost_total", "sessions") == 0


@pytest.mark.parametrize("cause_fault", [drop_packets, make_read_only])
def test_old_primary_keeps_its_connections(cluster, patroni, load, cause_fault):
    """The promotion follows at once, so no timeout has closed a connection yet."""
    primary, standby = patroni.wait_for_roles()
    set_paused(patroni.servers, True)

    began_at = time.time()
    cause_fault(primary, standby)
    standby.sql("SELECT pg_promote()")
    failover = observe_failover(cluster, standby, began_at)

    primary.kill_processes()
    (primary.folder / "data/postgresql.auto.conf").write_text("")
    accept_manual_promotion(standby)
    expect_short_pauses(load, [failover])


def test_quiet_cluster_is_unhealthy_without_a_writable_server(cluster, patroni):
    primary, standby = patroni.wait_for_roles()

    make_read_only(primary, standby)
    try:
        wait_until("sessions is not ready", lambda: not cluster.is_ready("sessions-1"))
        assert "the server is read-only" in str(cluster.doctor_findings("fail"))
    finally:
        primary.sql("ALTER SYSTEM RESET ALL", "SELECT pg_reload_conf()")

    wait_until("the cluster is healthy", cluster.is_healthy)


def test_changed_password_files_need_no_restart(cluster, patroni, load):
    primary, _ = patroni.wait_for_roles()

    primary.sql("ALTER ROLE frontdesk PASSWORD 's@cond/%'")
    replace_file(Path(cluster.settings["postgres"]["password_file"]), "s@cond/%\n")
    primary.sql(
        "SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE usename = 'frontdesk'"
    )

    cluster.redis("CONFIG", "SET", "requirepass", "second")
    replace_file(Path(cluster.settings["redis"]["password_file"]), "second")
    for kind in ["pubsub", "normal"]:
        cluster.redis("CLIENT", "KILL", "TYPE", kind)

    load.wait_for_recovery(lambda: can_sign_in(cluster) and are_gateways_subscribed(cluster))
    load.finish("")
