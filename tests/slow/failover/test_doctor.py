"""`doctor` fails wherever a start or normal load fails, and for the same reason."""

import contextlib
import signal

import pytest
from deployments import FRONTDESK, as_postgres_user, free_port, run, wait_until
from trial_process import find_start_error, list_doctor_failures, to_variables


@pytest.fixture
def primary(cluster, patroni):
    """Has the empty database `trial`, which the login `trial` owns."""
    primary, _ = patroni.wait_for_roles()
    primary.sql("CREATE USER trial", "CREATE DATABASE trial OWNER trial")
    yield primary
    primary.sql("DROP DATABASE trial WITH (FORCE)", "DROP USER trial")


def trial_url(host):
    return f"postgresql://trial@{host}/trial"


def expect_both_fail(cluster, role, settings, reason):
    assert reason in str(list_doctor_failures(cluster, role, settings))
    assert reason in str(find_start_error(cluster, role, settings))


@contextlib.contextmanager
def start_pgbouncer(stage, primary, pool_mode, pool_size):
    """Yields the URL of the database `trial`."""
    port = free_port()
    folder = stage.folder / f"pgbouncer-{port}"
    user = as_postgres_user(folder)
    (folder / "pooler.ini").write_text(
        f"[databases]\n* = host={primary.address} user=trial\n"
        f"[pgbouncer]\nlisten_addr = 127.0.0.1\nlisten_port = {port}\nunix_socket_dir =\n"
        f"auth_type = any\npool_mode = {pool_mode}\ndefault_pool_size = {pool_size}\n"
    )
    url = trial_url(f"127.0.0.1:{port}")

    pooler = stage.start(["pgbouncer", "pooler.ini"], folder / "log", **user)
    try:
        wait_until(
            "PgBouncer listens", lambda: not run("pg_isready", "-d", url, check=False).returncode
        )
        yield url
    finally:
        pooler.kill()


def test_empty_database_passes_and_stays_empty(cluster, primary):
    url = trial_url(primary.address)

    assert list_doctor_failures(cluster, "desk", {"postgres.url": url}) == []

    assert cluster.sql("SELECT count(*) FROM pg_tables WHERE schemaname = 'public'", url) == "0"
    assert find_start_error(cluster, "gateway", {"postgres.url": url}) is None


@pytest.mark.parametrize(
    ("role", "name", "value", "reason"),
    [
        ("sessions", "postgres.password_file", "/missing", "/missing"),
        ("sessions", "postgres.password_file", "/etc/debian_version", "authentication failed"),
        ("sessions", "redis.channel_prefix", "a b", "channel_prefix"),
        ("queueing", "telemetry.admin_token", "short", "admin_token"),
        ("queueing", "log.level", "frontdesk=loud", "log.level"),
        ("desk", "encryption.secret", "short", "encryption.secret"),
        ("desk", "desk.relay.urls", '["relay.example"]', "desk.relay.urls"),
        ("courier", "courier.public_url", "chat.example", "courier.public_url"),
    ],
)
def test_wrong_setting(cluster, role, name, value, reason):
    expect_both_fail(cluster, role, {name: value}, reason)


@pytest.mark.parametrize(
    ("role", "statement", "reason"),
    [
        ("sessions", "ALTER DATABASE trial OWNER TO postgres", "permission denied for schema"),
        ("sessions", "REVOKE USAGE ON LANGUAGE plpgsql FROM public", "plpgsql"),
        ("gateway", "ALTER USER trial SET search_path = missing", "no schema"),
        ("desk", "SET ROLE trial; CREATE TABLE sites ()", "already exists"),
        ("desk", "CREATE TABLE separate_desk ()", "set postgres.desk_url"),
    ],
)
def test_unusable_database(cluster, primary, role, statement, reason):
    primary.sql(r"\connect trial", statement)

    expect_both_fail(cluster, role, {"postgres.url": trial_url(primary.address)}, reason)


def test_incomplete_first_site(cluster, primary):
    settings = {
        "postgres.url": trial_url(primary.address),
        "desk.setup.admin_email": "kim@shop.example",
    }

    expect_both_fail(cluster, "desk", settings, "admin_password")


@pytest.mark.parametrize(
    ("statement", "reason"),
    [
        ("ALTER USER trial CONNECTION LIMIT 10", "of 10 connections"),
        ("ALTER DATABASE trial CONNECTION LIMIT 12", "of 12 connections"),
        ("REVOKE INSERT ON events FROM trial", "the table events"),
    ],
)
def test_database_that_fails_only_under_load(cluster, primary, statement, reason):
    settings = {"postgres.url": trial_url(primary.address)}
    assert find_start_error(cluster, "gateway", settings) is None

    primary.sql(r"\connect trial", statement)

    assert reason in str(list_doctor_failures(cluster, "sessions", settings))


def test_small_pool_of_sessions(stage, cluster, primary):
    with start_pgbouncer(stage, primary, "session", 5) as url:
        assert "pool size" in str(list_doctor_failures(cluster, "sessions", {"postgres.url": url}))


def test_busy_pooler_in_transaction_mode(stage, cluster, primary):
    # Another application's client ends if it meets one of Frontdesk's settings.
    script = stage.folder / "neighbour.sql"
    script.write_text("SELECT pg_sleep(random() / 50), 1 / (current_setting('jit') = 'on')::int")
    log = stage.folder / "neighbour.log"

    with start_pgbouncer(stage, primary, "transaction", 4) as url:
        neighbour = stage.start(["pgbench", "-n", "-c3", "-T600", "-f", script, url], log)
        for role in ["sessions", "desk", "courier", "gateway"]:
            expect_both_fail(cluster, role, {"postgres.url": url}, "pool_mode = session")

        assert neighbour.poll() is None
        assert "division by zero" not in log.read_text()


def test_wrong_settings_of_one_machine(stage):
    data = ["--data", stage.folder / "one-machine"]
    serve = ["serve", *data, "--behind-proxy"]
    usual = to_variables({"serve.domain": "chat.example", "gateway.listen": "127.0.0.1:0"})
    wrong_settings = {
        "gateway.token_keys_file": "/missing",
        "gateway.token_keys": '[{kid="a",secret="x"}]',
        "gateway.listen": "192.0.2.1:8080",
        "cluster.health_listen": "192.0.2.1:7101",
        "encryption.secret_file": "/missing",
        "courier.public_url": "chat.example",
        "serve.domain": "https://chat.example",
    }

    def expect_each_fails(*command):
        for name, value in wrong_settings.items():
            variables = usual | to_variables({name: value})
            assert run(*command, env=variables, check=False).returncode, name

    server, _, _ = stage.start_until_ready(serve, "one-machine", usual)
    run(FRONTDESK, "doctor", *data, env=usual)
    expect_each_fails(FRONTDESK, "doctor", *data)

    server.send_signal(signal.SIGTERM)
    server.wait()
    expect_each_fails(FRONTDESK, *serve, "--output", "json")
