"""Checks which connections of the server reach the proxy of HTTPS_PROXY."""

import socket
import subprocess
from http.server import BaseHTTPRequestHandler, HTTPServer
from threading import Thread

import pytest
from launcher import BINARY, ENVIRONMENT


class RecordingProxy(BaseHTTPRequestHandler):
    def do_CONNECT(self):
        self.server.requests.add((self.path, self.headers["proxy-authorization"]))
        self.send_error(403)

    def do_POST(self):
        self.do_CONNECT()


@pytest.fixture
def proxy():
    with HTTPServer(("127.0.0.1", 0), RecordingProxy) as server:
        url = f"http://me:secret@localhost:{server.server_port}"
        server.variables = {"HTTPS_PROXY": url, "HTTP_PROXY": url, "NO_PROXY": ".direct.invalid"}
        server.requests = set()
        Thread(target=server.serve_forever).start()
        yield server
        server.shutdown()


def tunnels_to(*hosts):
    return {(f"{host}:443", "Basic bWU6c2VjcmV0") for host in hosts}


def test_openid_and_s3_use_the_proxy(proxy, tmp_path):
    (tmp_path / "frontdesk.toml").write_text("""
        cluster.voters = [{ id = 1, name = "presence-1", address = "127.0.0.1:1" }]
        attachments.s3 = { bucket = "files", endpoint = "https://s3.invalid" }
        [gateway.oidc]
        issuer = "https://login.invalid"
        client_id = "frontdesk"
        public_address = "https://chat.example"
        grants = [{ site = "shop" }]
    """)
    credentials = {"AWS_ACCESS_KEY_ID": "id", "AWS_SECRET_ACCESS_KEY": "key"}

    command = [BINARY, "doctor", "--config", tmp_path / "frontdesk.toml"]
    subprocess.run(command, env=ENVIRONMENT | proxy.variables | credentials, check=False)

    assert proxy.requests == tunnels_to("login.invalid", "s3.invalid")


def test_webhooks_use_the_proxy_only_for_public_https(proxy, own_server):
    own_server.kill()
    own_server.start(FRONTDESK_COURIER__PRIVATE_ENDPOINTS="[]", **proxy.variables)

    for url in [
        "https://crm.invalid",
        "http://plain.invalid",
        "https://crm.direct.invalid",
        "https://0.0.0.0",
        f"https://{socket.gethostname()}",
        f"http://localhost:{proxy.server_port}",
    ]:
        own_server.apply(
            f"{{queues: [{{name: general}}], webhooks: [{{name: crm, url: '{url}'}}]}}"
        )
        own_server.ctl("webhooks", "create-secret", "crm")
        with pytest.raises(subprocess.CalledProcessError):
            own_server.ctl("webhooks", "test", "crm")

    assert proxy.requests == tunnels_to("crm.invalid")
