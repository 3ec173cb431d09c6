"""Two PostgreSQL servers under Patroni, with etcd and synchronous replication."""

import base64
import json
import re
import urllib.request

from deployments import as_postgres_user, run, wait_until
from machines import OWN_ADDRESS, Machine

ETCD = f"{OWN_ADDRESS}:2379"
SHARED_SETTINGS = {
    # The defaults are 30, 10 and 10 seconds. They only delay the promotion.
    "ttl": 9,
    "loop_wait": 1,
    "retry_timeout": 4,
    "synchronous_mode": True,
    "postgresql": {"use_pg_rewind": True, "parameters": {"max_connections": 150}},
}


class Server(Machine):
    def __init__(self, stage, number):
        super().__init__(number)
        self.stage = stage
        self.folder = stage.folder / self.name
        self.log = stage.folder / f"{self.name}.log"
        as_postgres_user(self.folder)
        (self.folder / "patroni.yml").write_text(json.dumps(self.build_settings()))
        self.start_patroni()

    def build_settings(self):
        def listen_on(port):
            return dict.fromkeys(["listen", "connect_address"], f"{self.address}:{port}")

        return {
            "scope": "frontdesk",
            "name": self.name,
            "etcd3": {"host": ETCD},
            "restapi": listen_on(8008),
            "watchdog": {"mode": "off"},
            "bootstrap": {
                "dcs": SHARED_SETTINGS,
                "initdb": [{"encoding": "UTF8"}, {"locale": "C"}, {"wal-segsize": "1"}, "no-sync"],
            },
            "postgresql": {
                **listen_on(5432),
                "data_dir": str(self.folder / "data"),
                "pgpass": str(self.folder / "pgpass"),
                "basebackup": [{"checkpoint": "fast"}, "no-sync"],
                "authentication": {
                    "superuser": {"username": "postgres"},
                    "replication": {"username": "replicator"},
                },
                "pg_hba": [
                    "host all frontdesk all scram-sha-256",
                    "host all,replication all all trust",
                ],
                "parameters": {
                    "unix_socket_directories": str(self.folder),
                    "log_line_prefix": "%n ",
                },
            },
        }

    def start_patroni(self):
        command = [
            "ip",
            "netns",
            "exec",
            self.name,
            "runuser",
            "-u",
            "postgres",
            "patroni",
            "patroni.yml",
        ]
        self.stage.start(command, self.log, {"PYTHONPATH": ""}, cwd=self.folder)

    def call_patroni(self, path, body=None, method=None):
        data = body and json.dumps(body).encode()
        request = urllib.request.Request(f"http://{self.address}:8008/{path}", data, method=method)
        with urllib.request.urlopen(request, timeout=60) as response:
            return response.read()

    def has_role(self, role):
        try:
            return bool(self.call_patroni(role))
        except OSError:
            return False

    def sql(self, *statements):
        commands = [f"--command={statement}" for statement in statements]
        url = f"postgresql://postgres@{self.address}"
        return run("psql", "-At", "--set=ON_ERROR_STOP=1", *commands, url).stdout.strip()

    def wait_for_promotion(self, after):
        """Returns the time from which the server accepts writes, by its own log."""

        def find_promotion():
            line = r"([\d.]+) LOG: +database system is ready to accept connections"
            times = map(float, re.findall(line, self.log.read_text()))
            return next((time for time in times if time > after), None)

        return wait_until(f"{self.name} is promoted", find_promotion)

    def repair(self):
        self.pass_packets()
        if not self.list_processes():
            self.start_patroni()


class PatroniCluster:
    def __init__(self, stage):
        command = ["etcd", "--data-dir", "/dev/shm/etcd"]
        command += [f"--{kind}-client-urls=http://{ETCD}" for kind in ["listen", "advertise"]]
        stage.start(command, stage.folder / "etcd.log")
        self.servers = [Server(stage, number) for number in [11, 12]]
        for server in self.servers:
            stage.callback(server.kill_processes)

    def wait_for_roles(self):
        """Returns the primary and its synchronous standby."""

        def find_roles():
            for primary, standby in [self.servers, self.servers[::-1]]:
                if standby.has_role("synchronous") and primary.has_role("primary"):
                    state = primary.sql("SELECT sync_state FROM pg_stat_replication")
                    return state == "sync" and (primary, standby)
            return None

        return wait_until("a primary has a synchronous standby", find_roles, 300)


def set_paused(servers, is_paused):
    """While Patroni is paused, it neither promotes nor stops a server."""

    def has_followed(server):
        return json.loads(server.call_patroni("patroni")).get("pause", False) == is_paused

    servers[0].call_patroni("config", {"pause": is_paused}, "PATCH")
    wait_until("Patroni has the new setting", lambda: all(map(has_followed, servers)))


def accept_manual_promotion(server):
    wait_until("Patroni accepts the new primary", lambda: server.has_role("leader"))
    # This key still names the old primary, and the new one would never change it.
    body = json.dumps({"key": base64.b64encode(b"/service/frontdesk/sync").decode()})
    urllib.request.urlopen(f"http://{ETCD}/v3/kv/deleterange", body.encode(), timeout=60).close()
    set_paused([server], False)
