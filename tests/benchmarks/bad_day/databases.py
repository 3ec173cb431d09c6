"""PostgreSQL fails over, and Redis is flushed or slow."""

import asyncio
import os
import signal
import threading
import time
from urllib.parse import urlsplit

from deployments import Cluster, as_postgres_user, expect, free_port, run, wait_until
from load import Load

REDIS_DELAY_SECONDS = 2
DIRECT_PUBLISHES = 'frontdesk_bus_publishes_total{mode="direct",outcome="accepted"}'


def start_replica(stage, cluster):
    """Returns the URL of a streaming replica. The cluster's settings then list both servers."""
    url, folder, port = cluster.settings["postgres"]["url"], stage.folder / "replica", free_port()
    user = as_postgres_user(folder)
    run("pg_basebackup", "--dbname", url, "--pgdata", folder, "--write-recovery-conf", "--checkpoint=fast", **user)
    command = ["postgres", "-D", folder, "-p", port, "-k", "", "-h", "127.0.0.1", "-c", "max_connections=200"]
    stage.start(command, stage.folder / "replica.log", stop_signal=signal.SIGQUIT, **user)
    wait_until("the replica follows", lambda: cluster.sql("SELECT state FROM pg_stat_replication") == "streaming")
    primary = f"127.0.0.1:{urlsplit(url).port}"
    cluster.edit_settings(f"@{primary}/", f"@{primary},127.0.0.1:{port}/")
    return url.replace(primary, f"127.0.0.1:{port}")


def expect_sound_conversations(cluster):
    """Every chat has come to its end, with each message stored once and with one agent at a time."""
    token = cluster.sign_in(cluster.accounts("administrator")[0])
    for conversation in (listed["conversationId"] for listed in cluster.list_conversations()):
        events = cluster.read_events(token, conversation)
        texts = [event["message"]["text"] for event in events if "message" in event]
        count = lambda kind: sum(kind in event for event in events)
        expect(count("resolved"), f"{conversation} was never resolved")
        expect(len(set(texts)) == len(texts), f"{conversation} contains a message twice")
        expect(count("assigned") <= count("released") + 1, f"{conversation} had two agents")


def failover(stage):
    """PostgreSQL fails over to a replica that lacks the last second"""
    cluster = Cluster(stage)
    replica_url = start_replica(stage, cluster)
    cluster.restart_all()
    load = Load(stage, cluster)
    wal_sender = int(cluster.sql("SELECT pid FROM pg_stat_replication"))
    os.kill(wal_sender, signal.SIGSTOP)
    time.sleep(1)
    os.kill(cluster.postgres_pid, signal.SIGQUIT)
    os.kill(wal_sender, signal.SIGKILL)
    load.wait_for_recovery(repair=lambda: cluster.sql("SELECT pg_promote()", replica_url))
    load.stop()
    load.expect_service_at_end()
    violations = load.result["audit"]["violations"]
    expect(violations.get("lost"), "the audit did not find the loss")
    # A reader who starts again sees messages and assignments twice, and the audit counts that too.
    forbidden = violations.keys() - {"lost", "undelivered", "wrong-seq", "duplicated", "two-agents"}
    expect(not forbidden, f"the audit found more than the loss: {violations}")
    expect_sound_conversations(cluster)
    wait_until("all agents are free again", lambda: not cluster.ctl("reservations"))
    lost = cluster.sum_metric("frontdesk_sessions_events_lost_total")
    restarted = cluster.sum_metric("frontdesk_gateway_readers_restarted_total")
    expect(lost and cluster.has_logged("sessions.events_lost"), "Frontdesk did not report the loss")
    expect(restarted, "no reader started again")
    return load.measure(f"{lost:.0f} events are reported as lost; {restarted:.0f} readers start again")


def redis_flushed(stage):
    """Redis is flushed, and closes all connections"""
    cluster = Cluster(stage)
    load = Load(stage, cluster)
    for command in ["FLUSHALL", "SCRIPT FLUSH", "CLIENT KILL TYPE pubsub", "CLIENT KILL TYPE normal"]:
        cluster.redis(*command.split())
    load.wait_for_recovery(lambda: are_gateways_subscribed(cluster))
    return load.finish("gateways subscribe again")


def are_gateways_subscribed(cluster):
    return cluster.sum_metric("frontdesk_bus_connected", "gateway") == len(cluster.targets)


class DelayingProxy:
    """Forwards TCP connections, and holds back each answer of the server for `delay` seconds."""

    def __init__(self, stage, server_port):
        self.server_port, self.port, self.delay = server_port, free_port(), 0
        self.stopped = threading.Event()
        thread = threading.Thread(target=lambda: asyncio.run(self.serve()))
        thread.start()
        stage.callback(thread.join)
        stage.callback(self.stopped.set)

    async def serve(self):
        async with await asyncio.start_server(self.connect, "127.0.0.1", self.port):
            await asyncio.to_thread(self.stopped.wait)

    async def connect(self, client_reader, client_writer):
        try:
            server_reader, server_writer = await asyncio.open_connection("127.0.0.1", self.server_port)
        except ConnectionRefusedError:
            client_writer.close()
            return
        requests = self.forward(client_reader, server_writer, lambda: 0)
        answers = self.forward(server_reader, client_writer, lambda: self.delay)
        await asyncio.gather(requests, answers, return_exceptions=True)

    async def forward(self, reader, writer, delay):
        chunks = asyncio.Queue(10_000)

        async def write_when_due():
            while chunk := await chunks.get():
                await asyncio.sleep(chunk[0] - time.monotonic())
                writer.write(chunk[1])

        writing = asyncio.create_task(write_when_due())
        try:
            while data := await reader.read(2**16):
                await chunks.put((time.monotonic() + delay(), data))
        finally:
            writing.cancel()
            writer.close()


def redis_slow(stage):
    """Redis answers 2 s late for 20 s"""
    cluster = Cluster(stage)
    proxy = DelayingProxy(stage, cluster.settings["redis"]["port"])
    cluster.edit_settings(f"port = {proxy.server_port}\n", f"port = {proxy.port}\n")
    cluster.restart_all()
    load = Load(stage, cluster)
    direct_before, proxy.delay = cluster.sum_metric(DIRECT_PUBLISHES), REDIS_DELAY_SECONDS
    time.sleep(20)
    direct, proxy.delay = cluster.sum_metric(DIRECT_PUBLISHES) - direct_before, 0
    load.wait_for_recovery(lambda: are_gateways_subscribed(cluster))
    measured = load.finish("deliveries go directly to the gateways")
    repaired = load.repaired_at - load.started_at
    delays = sorted(ms for at, ms in load.series("receipt_p50_ms") if repaired - 12 < at <= repaired)
    usual_delay = delays[len(delays) // 2]
    expect(direct and usual_delay < 1000, f"deliveries did not fall back: they took {usual_delay:.0f} ms")
    return measured
