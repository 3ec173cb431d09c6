"""Certificates, token keys and passwords are replaced in the order that the handbook gives."""

import base64
import json
import os
import signal
import socket
import ssl
import time
import urllib.request
from urllib.parse import urlsplit

from deployments import FRONTDESK, Cluster, expect, replace_file, run, wait_until
from load import Load

# Processes look for changed files every 5 s.
RELOAD_SECONDS = 7


def create_certificates(folder):
    run(FRONTDESK, "cluster", "certificates", folder)
    return {name: (folder / f"{name}.pem").read_text() for name in ["ca", "cert", "key"]}


def write_token_keys(path, keys):
    replace_file(path, "[" + ",".join(f'{{kid="{kid}",secret="{secret}"}}' for kid, secret in keys) + "]")


def use_tls_and_key_file(cluster, key_file):
    """Returns the token key that is in use."""
    key, tls = cluster.settings["gateway"]["token_keys"][0], cluster.settings["cluster"]["tls"]
    write_token_keys(key_file, [(key["kid"], key["secret"])])
    inline_key = "".join(f'{name} = "{value}"\n' for name, value in key.items())
    files = f'token_keys_file = "{key_file}"\n[gateway.tls]\ncert = "{tls["cert"]}"\nkey = "{tls["key"]}"\n'
    cluster.edit_settings(f"[[gateway.token_keys]]\n{inline_key}", files)
    cluster.targets = [target.replace("http:", "https:") for target in cluster.targets]
    cluster.restart_all()
    return key["kid"], key["secret"]


def expect_only_new_secrets(cluster, folder):
    """Connects to every port as a client who knows only the new authority."""
    context = ssl.create_default_context(cafile=folder / "ca.pem")
    context.load_cert_chain(folder / "cert.pem", folder / "key.pem")
    for process in cluster.processes.values():
        host, port = process["internal"].split(":")
        with socket.create_connection((host, port), 30) as connection:
            context.wrap_socket(connection, server_hostname="frontdesk.internal").close()
    for target in cluster.targets:
        body, headers = json.dumps({"siteKey": cluster.ready["siteKey"]}).encode(), {"Content-Type": "application/json"}
        request = urllib.request.Request(f"{target}/v1/auth:issueVisitorToken", body, headers)
        with urllib.request.urlopen(request, timeout=30, context=context) as response:
            header = json.load(response)["token"].split(".")[0]
        expect(json.loads(base64.urlsafe_b64decode(header + "=="))["kid"] == "new", "the old key still signs tokens")


def certificates(stage):
    """the authority, all certificates and the token key are replaced"""
    cluster, key_file = Cluster(stage), stage.folder / "token-keys"
    old_key, new_key = use_tls_and_key_file(cluster, key_file), ("new", base64.b64encode(os.urandom(32)).decode())
    in_use, new = cluster.data / "certificates", create_certificates(stage.folder / "new")
    both_authorities = (in_use / "ca.pem").read_text() + new["ca"]
    replace_file(stage.folder / "trusted.pem", both_authorities)
    load = Load(stage, cluster, env={"SSL_CERT_FILE": str(stage.folder / "trusted.pem")})
    for files, keys in [
        ({"ca": both_authorities}, [old_key, new_key]),
        ({"cert": new["cert"], "key": new["key"]}, [new_key, old_key]),
        ({"ca": new["ca"]}, [new_key, old_key]),
    ]:
        for name, text in files.items():
            replace_file(in_use / f"{name}.pem", text)
        write_token_keys(key_file, keys)
        time.sleep(RELOAD_SECONDS)
    expect_only_new_secrets(cluster, stage.folder / "new")
    expect(cluster.is_healthy(), "the cluster is not healthy with the new certificates")
    measured = load.finish("no restart, and no client reconnects")
    expect(not load.result["counters"].get("reconnects"), "clients had to reconnect")
    return measured


def passwords(stage):
    """the passwords of PostgreSQL and Redis are replaced"""
    cluster = Cluster(stage, owners=2)
    load = Load(stage, cluster)
    old, new = urlsplit(cluster.settings["postgres"]["url"]), os.urandom(16).hex()
    cluster.sql(f"CREATE ROLE frontdesk_b LOGIN PASSWORD '{new}' IN ROLE {old.username}")
    cluster.sql(f"ALTER ROLE frontdesk_b SET role = {old.username}")
    cluster.redis("ACL", "SETUSER", "default", f">{new}")
    cluster.edit_settings(f"//{old.username}:", "//frontdesk_b:")
    cluster.edit_settings(old.password, new)
    for name in [name for name in cluster.processes if not name.startswith("presence")]:
        cluster.stop_process(name, signal.SIGTERM)
        cluster.start_process(name)
        wait_until(f"{name} is ready", lambda: cluster.is_ready(name))
    cluster.sql(f"ALTER ROLE {old.username} PASSWORD NULL")
    cluster.redis("ACL", "SETUSER", "default", f"<{old.password}")
    old_sessions = cluster.sql(f"SELECT count(*) FROM pg_stat_activity WHERE usename = '{old.username}' AND datid > 0")
    expect(old_sessions == "0", f"{old_sessions} connections still use the old login")
    load.wait_for_recovery()
    return load.finish("the processes restart one by one; clients move to the other gateway")
