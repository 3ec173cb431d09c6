"""Starts the real server, programs that talk to it, and a proxy that cuts connections."""

import asyncio
import base64
import hmac
import json
import os
import signal
import subprocess
import time
from contextlib import asynccontextmanager, suppress
from pathlib import Path

from launcher import BINARY, ENVIRONMENT, FAST_ENVIRONMENT, start_frontdesk

from frontdesk import Agent, Api, Visitor, schema

REPOSITORY = Path(__file__).parents[3]


class Frontdesk:
    def __init__(self, folder):
        self.folder = folder
        self.url = "http://127.0.0.1:0"
        self.passwords = {}

    def __enter__(self):
        self.start()
        return self

    def __exit__(self, *_):
        self.kill()

    def start(self, has_sample_week=False, **variables):
        """Starts on a free port. After `kill`, it starts on the same port with the same data."""
        listen = self.url.removeprefix("http://")
        command = ["dev", "--data", self.folder / "data", "--listen", listen]
        command += [] if has_sample_week else ["--empty"]
        self.process, ready = start_frontdesk(command, FAST_ENVIRONMENT | variables)
        self.url, self.site_key = ready["listen"], ready["siteKey"]
        self.passwords = self.passwords or {a["role"]: a["password"] for a in ready["agents"]}

    def kill(self):
        self.process.kill()
        self.process.wait()
        self.process.stdout.close()

    def ctl(self, *arguments):
        command = [BINARY, "ctl", "--target", self.url, "--email", "supervisor@demo.example"]
        environment = ENVIRONMENT | {"FRONTDESK_PASSWORD": self.passwords["administrator"]}
        return subprocess.check_output([*command, *arguments], env=environment, text=True).strip()

    def create_key(self, scope):
        return self.ctl("bots", "create", "Shop", "--scope", scope)

    def apply(self, document):
        (self.folder / "desk.yaml").write_text(document)
        self.ctl("apply", "--prune", "-f", self.folder / "desk.yaml")

    def visitor(self, **options):
        return Visitor(self.url, site_key=self.site_key, **options)

    def agent(self, url=None):
        password = self.passwords["agent"]
        return Agent(url or self.url, site="demo", email="agent@demo.example", password=password)

    async def count_fcm_devices(self):
        password = self.passwords["administrator"]
        login = schema.SignInRequest(email="supervisor@demo.example", password=password)
        api = Api(self.url, (await Api(self.url).call(login)).token)
        return (await api.call(schema.GetAppPushRequest())).fcm_device_count


@asynccontextmanager
async def run_program(*command, cwd=None, stderr=subprocess.STDOUT, **variables):
    """Kills the program and its children at the end of the block."""
    process = await asyncio.create_subprocess_exec(
        *command,
        cwd=cwd,
        env=ENVIRONMENT | variables,
        stdout=subprocess.PIPE,
        stderr=stderr,
        start_new_session=True,
    )
    try:
        yield process
    finally:
        with suppress(ProcessLookupError):
            os.killpg(process.pid, signal.SIGKILL)
        print((await process.communicate())[0].decode())


class CuttingProxy:
    """Cuts the connection instead of passing on an answer that contains one of the markers.

    It cuts once for each marker. The server has then carried out a request whose answer is lost.
    """

    def __init__(self, target_url, markers):
        self.port = int(target_url.rpartition(":")[2])
        self.markers = list(markers)

    async def __aenter__(self):
        self.server = await asyncio.start_server(self.forward_connection, "127.0.0.1", 0)
        self.url = f"http://127.0.0.1:{self.server.sockets[0].getsockname()[1]}"
        return self

    async def __aexit__(self, *_):
        self.server.close()

    async def forward_connection(self, from_client, to_client):
        from_server, to_server = await asyncio.open_connection("127.0.0.1", self.port)

        async def forward(reader, writer, markers):
            with suppress(OSError, asyncio.CancelledError):
                while data := await reader.read(65536):
                    if marker := next((marker for marker in markers if marker in data), None):
                        markers.remove(marker)
                        break
                    writer.write(data)
            to_client.close()
            to_server.close()

        with suppress(asyncio.CancelledError):
            await asyncio.gather(
                forward(from_client, to_server, []), forward(from_server, to_client, self.markers)
            )


def sign_jwt(secret, seconds=600, sub="ada"):
    def encode(data):
        return base64.urlsafe_b64encode(data).rstrip(b"=")

    claims = json.dumps({"sub": sub, "name": "Ada", "exp": int(time.time()) + seconds})
    content = encode(b'{"alg":"HS256"}') + b"." + encode(claims.encode())
    return (content + b"." + encode(hmac.digest(secret.encode(), content, "sha256"))).decode()


async def read_texts_until(chat, last_text):
    """The texts of all messages from the beginning of the chat."""
    texts = []
    async for event in chat.events():
        if event.message:
            texts.append(event.message.text)
            if event.message.text == last_text:
                return texts
    raise AssertionError(f"the events ended after {texts}")


async def wait_for_event(chat, kind):
    return await anext(getattr(e, kind) async for e in chat.events() if getattr(e, kind))
