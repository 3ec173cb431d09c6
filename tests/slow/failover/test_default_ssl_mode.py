"""A URL without `sslmode`, as CloudNativePG makes it, gets TLS wherever libpq would get it."""

import json
import signal

from deployments import FRONTDESK, as_postgres_user, free_port, run, wait_until
from machines import OWN_ADDRESS
from trial_process import find_start_error, to_variables

UNCHECKED = "is encrypted, but its certificate is not checked"
PLAIN = "is not encrypted"
# Each has the server's options, the rule of `pg_hba.conf`, and what `doctor` must say.
SERVERS = {
    "only_tls": (["ssl=on"], "hostssl", UNCHECKED),
    "optional_tls": (["ssl=on"], "host", UNCHECKED),
    "no_tls": (["ssl=off"], "host", PLAIN),
    "rejected_tls": (["ssl=on"], "hostnossl", PLAIN),
    "outdated_tls": (
        ["ssl=on", "ssl_max_protocol_version=TLSv1.2", "ssl_ciphers=AES128-SHA"],
        "host",
        PLAIN,
    ),
}


def start_postgres(stage, name, options, rule):
    """Returns the URL of a server that does not count as local."""
    folder = stage.folder / name
    user = as_postgres_user(folder)
    run("initdb", "--no-sync", "--encoding=UTF8", "--username=postgres", folder, **user)
    (folder / "pg_hba.conf").write_text(f"{rule} all all all trust\n")
    certificate = "-x509 -nodes -subj /CN=database -keyout server.key -out server.crt"
    run("openssl", "req", *certificate.split(), **user)

    port = free_port()
    command = ["postgres", "-D", folder, "-p", port, "-k", "", "-h", OWN_ADDRESS]
    command += [f"--{option}" for option in options]
    stage.start(command, folder.with_suffix(".log"), stop_signal=signal.SIGQUIT, **user)
    url = f"postgresql://postgres@{OWN_ADDRESS}:{port}/postgres"
    wait_until(
        "PostgreSQL listens", lambda: not run("pg_isready", "-d", url, check=False).returncode
    )
    return url


def read_tls_finding(cluster, url):
    command = [FRONTDESK, "doctor", "-o", "json", "--config", cluster.settings_file]
    result = run(*command, env=to_variables({"postgres.url": url}), check=False)
    return next(one for one in json.loads(result.stdout) if one["check"] == "postgres tls")


def test_process_starts_and_doctor_describes_the_real_connection(own_cluster):
    for name, (options, rule, description) in SERVERS.items():
        url = start_postgres(own_cluster.stage, name, options, rule)

        assert find_start_error(own_cluster, "gateway", {"postgres.url": url}) is None, name
        finding = read_tls_finding(own_cluster, url)
        assert finding["verdict"] == "warn", name
        assert description in finding["detail"], name
