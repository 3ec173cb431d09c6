"""Runs one machine or a cluster on a folder, for recording a sample and for opening it again.

Both run as in production, with `serve` or with voters and a node, because `dev` and `cluster up`
create a site of their own. Unless the recorder opens its stand-ins, the server may reach no private
address, so the addresses inside a sample lead nowhere.
"""

import json
import os
import random
import shutil
import signal
import socket
import subprocess
import tempfile
import time
from contextlib import ExitStack, closing, contextmanager, suppress
from http.client import HTTPConnection
from pathlib import Path
from types import MappingProxyType

from launcher import BINARY, ENVIRONMENT
from stored_answers import ADMINISTRATOR, PASSWORD, Caller
from stored_rows import read_postgres_tables, read_sqlite_tables

PUBLIC_URL = "https://desk.shop.example"
# The Raft log names the voters by their addresses, so these can never change.
VOTERS = {f"presence-{number}": f"127.70.1.{number}:17100" for number in (1, 2, 3)}
# Only a test that fails waits so long.
WAIT_SECONDS = 120
SETUP_TOKEN = "0123456789abcdef0123456789abcdef"
SETTINGS = {
    "DESK__SETUP__TOKEN": SETUP_TOKEN,
    "COURIER__PUBLIC_URL": PUBLIC_URL,
    "COURIER__PRIVATE_ENDPOINTS": "[]",
    "DESK__PASSWORD_COST__MEMORY_KIB": "64",
    "DESK__DOMAIN_GRANTS": '[{site="shop",domain="shop.example"}]',
    "GATEWAY__UNLIMITED_NETWORKS": '["127.0.0.1"]',
    "GATEWAY__LIMITS__PERSON_REQUESTS_PER_SECOND": "100000",
}


def wait_until(check, subject):
    """Returns the first true result of `check`."""
    deadline = time.monotonic() + WAIT_SECONDS
    while not (result := check()):
        assert time.monotonic() < deadline, f"timed out waiting for {subject}"
        time.sleep(0.2)
    return result


def clock_variables(start):
    """Sets the clock back, because tokens and conversations would expire."""
    # The program `faketime` would fail if a killed process with the same id has left its files.
    library = next(Path("/usr").glob("lib*/*/faketime/libfaketimeMT.so.1"))
    return {
        "LD_PRELOAD": str(library),
        "FAKETIME": f"{start + 1 - time.time():+.0f}",
        "FAKETIME_DONT_FAKE_MONOTONIC": "1",
    }


def choose_loopback_host():
    """With an address of its own, a server can use fixed ports beside other tests."""
    return "127.71." + ".".join(str(random.SystemRandom().randrange(1, 255)) for _ in range(2))


def is_ready(address):
    with suppress(OSError), closing(HTTPConnection(address, timeout=5)) as connection:
        connection.request("GET", "/readyz")
        return connection.getresponse().status == 200
    return False


class Installation:
    OWN_SETTINGS = MappingProxyType({})

    def __init__(self, folder):
        self.folder = folder
        self.host = choose_loopback_host()
        self.address = f"{self.host}:18080"
        self.url = f"http://{self.address}"
        self.processes = {}
        self.configure()

    def configure(self, now=None, **settings):
        """Chooses the clock and further settings for the next start and the next commands."""
        settings = SETTINGS | self.OWN_SETTINGS | settings
        self.environment = ENVIRONMENT | {f"FRONTDESK_{name}": settings[name] for name in settings}
        self.environment |= clock_variables(now) if now else {}

    def run(self, *arguments, **variables):
        command = [BINARY, *map(str, arguments)]
        environment = self.environment | variables
        ended = subprocess.run(command, env=environment, capture_output=True, text=True)
        assert ended.returncode == 0, f"{command}: {ended.stdout}{ended.stderr}"
        return ended.stdout

    def run_as_administrator(self, *arguments):
        options = ["--target", self.url, "--site", "shop", "--email", ADMINISTRATOR]
        return self.run("ctl", *arguments, *options, FRONTDESK_PASSWORD=PASSWORD)

    def spawn(self, name, *arguments):
        with open(self.folder / f"{name}.log", "ab") as log:
            self.processes[name] = subprocess.Popen(
                [BINARY, *arguments], env=self.environment, stdout=log, stderr=log
            )

    def wait_for_readiness(self, address):
        def check():
            for name, process in self.processes.items():
                assert process.poll() is None, (self.folder / f"{name}.log").read_text()[-4000:]
            return is_ready(address)

        wait_until(check, f"the start in {self.folder}")

    def stop(self, stop_signal=signal.SIGTERM):
        """The voters started first and stop last, so that the others can sign off."""
        while self.processes:
            _, process = self.processes.popitem()
            process.send_signal(stop_signal)
            process.wait(WAIT_SECONDS)
            # libfaketime cannot remove these after a kill.
            for name in ("faketime_shm", "sem.faketime_sem"):
                Path(f"/dev/shm/{name}_{process.pid}").unlink(missing_ok=True)

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.stop(signal.SIGKILL)


class OneMachine(Installation):
    OWN_SETTINGS = MappingProxyType({"BACKUP__ENABLED": "false"})

    @property
    def location(self):
        """The options by which a command finds the data."""
        return ["--data", self.folder / "data"]

    def read_tables(self):
        return read_sqlite_tables(self.folder / "data")

    def start(self):
        options = ["--domain", PUBLIC_URL.removeprefix("https://"), "--behind-proxy"]
        self.spawn("server", "serve", *options, "--listen", self.address, *self.location)
        self.wait_for_readiness(self.address)


class Cluster(Installation):
    """Three voters and a node with all other roles. The folder `keys` has the cluster's keys."""

    def __init__(self, folder, databases):
        self.databases = databases
        self.has_separate_desk = False
        self.settings_file = folder / "cluster.toml"
        self.location = ["--config", self.settings_file]
        super().__init__(folder)
        self.write_settings()

    def read_tables(self):
        tables = read_sqlite_tables(self.folder)
        for database in ["frontdesk", "desk"] if self.has_separate_desk else ["frontdesk"]:
            tables |= read_postgres_tables(self.databases, database)
        return tables

    def write_settings(self):
        voters = [
            f'{{ id = {number}, name = "{name}", address = "{address}" }}'
            for number, (name, address) in enumerate(VOTERS.items(), 1)
        ]
        desk_url = f'postgres.desk_url = "{self.databases.url("desk")}"'
        self.settings_file.write_text(f"""
            postgres.url = "{self.databases.url("frontdesk")}"
            {desk_url if self.has_separate_desk else ""}
            redis = {{ host = "{self.databases.host}", port = {self.databases.REDIS_PORT} }}
            encryption.secret_file = "{self.folder}/keys/secret"
            gateway.token_keys_file = "{self.folder}/keys/keys"
            desk.erasure_log.folder = "{self.folder}/erasures"
            cluster.voters = [{", ".join(voters)}]
            cluster.tls.cert = "{self.folder}/tls/cert.pem"
            cluster.tls.key = "{self.folder}/tls/key.pem"
            cluster.tls.ca = "{self.folder}/tls/ca.pem"
        """)

    def start(self):
        self.write_settings()
        # A certificate is valid only around the time of the clock that made it.
        shutil.rmtree(self.folder / "tls", ignore_errors=True)
        self.run("cluster", "certificates", self.folder / "tls")

        for name, address in VOTERS.items():
            options = ["--name", name, "--internal-listen", address, "--data", self.folder / name]
            self.spawn(name, "presence", *options, *self.location)

        health = f"{self.host}:17101"
        options = ["--name", "node-1", "--data", self.folder / "node-1", "--listen", self.address]
        options += ["--internal-listen", f"{self.host}:17100", "--health-listen", health]
        self.spawn("node-1", "node", *options, *self.location)
        self.wait_for_readiness(health)

    def __enter__(self):
        # Another checkout may use the voters' addresses. The system frees this name at any exit.
        self.turn = socket.socket(socket.AF_UNIX)
        while True:
            with suppress(OSError):
                self.turn.bind("\0frontdesk-stored-voters")
                return self
            time.sleep(1)

    def __exit__(self, *_):
        with self.turn:
            super().__exit__()


class Databases:
    """A PostgreSQL and a Redis."""

    POSTGRES_PORT = 15432
    REDIS_PORT = 16379

    def __init__(self):
        self.host = choose_loopback_host()
        folders = Path("/usr/lib/postgresql").glob("*/bin")
        self.programs = max(folders, key=lambda folder: int(folder.parent.name))

    def url(self, database):
        return f"postgresql://postgres@{self.host}:{self.POSTGRES_PORT}/{database}"

    def psql_command(self, database):
        options = ["--no-psqlrc", "--quiet", "--no-align", "--tuples-only", "-vON_ERROR_STOP=1"]
        return [self.programs / "psql", *options, self.url(database)]

    def execute(self, database, script):
        return subprocess.check_output(self.psql_command(database), input=script.encode()).decode()

    def query(self, database, select):
        return json.loads(
            self.execute(database, f"SELECT json_agg(r) FROM ({select}) r").strip() or "[]"
        )

    def create(self, database, dump=None):
        self.execute("postgres", f"CREATE DATABASE {database}")
        if dump:
            restore = [self.programs / "pg_restore", "--no-owner", "--dbname", self.url(database)]
            subprocess.run([*restore, dump], check=True)

    def dump(self, database, file, *options):
        """Leaves the compression to the archive, which finds the repetitions between dumps."""
        command = [self.programs / "pg_dump", "--format=custom", "--compress=0", "--file", file]
        subprocess.run([*command, *options, self.url(database)], check=True)

    def is_accepting(self):
        command = [self.programs / "pg_isready", "--quiet", "--dbname", self.url("postgres")]
        return subprocess.run(command).returncode == 0


@contextmanager
def run_databases():
    databases = Databases()
    # PostgreSQL does not run as root.
    user = "postgres" if os.geteuid() == 0 else None
    with ExitStack() as stack:
        folder = stack.enter_context(tempfile.TemporaryDirectory())
        shutil.chown(folder, user or os.geteuid())
        options = {"user": user, "cwd": folder, "stdout": subprocess.DEVNULL}

        def spawn(*command):
            process = stack.enter_context(subprocess.Popen(command, **options))
            stack.callback(process.send_signal, signal.SIGINT)

        create = ["-D", "data", "-U", "postgres", "-A", "trust", "-E", "UTF8", "--locale=C", "-N"]
        subprocess.run([databases.programs / "initdb", *create], check=True, **options)
        listen = ["-h", databases.host, "-p", str(databases.POSTGRES_PORT), "-k", ""]
        with open(f"{folder}/data/pg_hba.conf", "a") as rules:
            rules.write("host all all 127.0.0.0/8 trust\n")
        spawn(databases.programs / "postgres", "-D", "data", *listen, "--log_min_messages=fatal")
        listen = ["--bind", databases.host, "--port", str(databases.REDIS_PORT)]
        spawn("redis-server", *listen, "--save", "")
        wait_until(databases.is_accepting, "PostgreSQL")
        yield databases


def set_up_site(server):
    """Returns the key of the site `shop`."""
    account = {"name": "Kim", "email": ADMINISTRATOR, "password": PASSWORD}
    request = account | {"token": SETUP_TOKEN, "siteName": "Shop"}
    # On a busy machine the answer may be lost, although the site exists.
    Caller(server.url).send_patiently("POST", "/v1/setup", request)
    return Caller(server.url).sign_in("shop", ADMINISTRATOR).get("setupStatus")["widgetKey"]


@contextmanager
def load_sample(folder):
    """Fills the databases from an unpacked sample, or restores it if it is a backup.

    Yields the server, which has not started yet, and the sample's rows.
    """
    with ExitStack() as stack:
        if (folder / "frontdesk.dump").exists():
            server = stack.enter_context(Cluster(folder, stack.enter_context(run_databases())))
            server.has_separate_desk = (folder / "desk.dump").exists()
            for dump in folder.glob("*.dump"):
                server.databases.create(dump.stem, dump)
            rows = server.read_tables()
        elif (folder / "backup").exists():
            server = stack.enter_context(OneMachine(folder))
            rows = read_sqlite_tables(folder / "backup")
            server.run("ctl", "restore", folder / "backup", *server.location)
            shutil.copy(folder / "encryption-key", folder / "data")
            shutil.copytree(folder / "erasures", folder / "data/erasures", dirs_exist_ok=True)
        else:
            server = stack.enter_context(OneMachine(folder))
            rows = server.read_tables()
        yield server, rows


@contextmanager
def open_sample(folder, now):
    with load_sample(folder) as (server, rows):
        server.configure(now)
        server.start()
        yield server, rows
