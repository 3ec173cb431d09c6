"""The side of an adapter that faces Frontdesk's generic channel. It needs no package.

The adapter stores nothing. It answers one side only after the other side has taken the message.
"""

import base64
import hmac
import json
import os
import time
import uuid
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from typing import Any
from urllib.error import HTTPError
from urllib.parse import parse_qsl, urlsplit
from urllib.request import Request, urlopen

CHANNEL_URL = os.environ["CHANNEL_URL"]
CHANNEL_KEY = base64.b64decode(os.environ["CHANNEL_SECRET"].removeprefix("whsec_"))
Json = dict[str, Any]
# A status and a body.
Answer = tuple[int, str]
FORBIDDEN = (403, "wrong signature")


def call(url: str, headers: dict[str, str], body: bytes | None = None) -> Answer:
    try:
        with urlopen(Request(url, body, headers), timeout=8) as answer:
            return answer.status, answer.read().decode()
    except HTTPError as error:
        return error.code, error.read().decode(errors="replace")
    except OSError:
        return 503, f"{urlsplit(url).hostname} does not answer"


def is_same(given: str, expected: str) -> bool:
    return hmac.compare_digest(given.encode(), expected.encode())


def sign_webhook(id: str, sent_at: str, body: bytes) -> str:
    digest = hmac.digest(CHANNEL_KEY, f"{id}.{sent_at}.".encode() + body, "sha256")
    return "v1," + base64.b64encode(digest).decode()


def store_items(items: list[Json]) -> Answer:
    id, now, body = uuid.uuid4().hex, str(int(time.time())), json.dumps({"items": items}).encode()
    headers = {"webhook-id": id, "webhook-timestamp": now, "content-type": "application/json"}
    headers["webhook-signature"] = sign_webhook(id, now, body)
    status, _ = call(CHANNEL_URL, headers, body)
    if status != 200:
        # Weibo repeats an event only if it gets no answer at all.
        raise ConnectionError(f"Frontdesk has not stored the message: status {status}")
    return 200, ""


class Adapter(BaseHTTPRequestHandler):
    """Frontdesk calls the path /frontdesk, and the platform any other."""

    timeout = 10

    def receive(self, query: dict[str, str], body: bytes) -> Answer:
        raise NotImplementedError

    def send(self, recipient: str, text: str) -> Answer:
        raise NotImplementedError

    def test(self) -> Answer:
        raise NotImplementedError

    def answer_frontdesk(self, body: bytes) -> Answer:
        id, sent_at, signatures = (
            self.headers.get(f"webhook-{name}", "") for name in ("id", "timestamp", "signature")
        )
        expected = sign_webhook(id, sent_at, body)
        is_signed = any(is_same(given, expected) for given in signatures.split())
        if not is_signed or abs(time.time() - int(sent_at)) > 300:
            return FORBIDDEN
        part = json.loads(body)
        return self.test() if part["type"] == "test" else self.send(part["recipient"], part["text"])

    def do_POST(self) -> None:
        length = int(self.headers.get("content-length", 0))
        body = self.rfile.read(length) if 0 <= length <= 1_000_000 else b""
        if self.path == "/frontdesk":
            status, text = self.answer_frontdesk(body)
        else:
            status, text = self.receive(dict(parse_qsl(urlsplit(self.path).query)), body)
        # `send_response` would log the query, which may have a signature.
        self.send_response_only(status)
        self.send_header("content-type", "application/json" if text[:1] == "{" else "text/plain")
        self.end_headers()
        self.wfile.write(text.encode())

    do_GET = do_POST


def serve(adapter: type[Adapter]) -> None:
    if not CHANNEL_KEY:
        raise SystemExit("CHANNEL_SECRET is empty")
    server = ThreadingHTTPServer(("127.0.0.1", int(os.environ.get("PORT", "3000"))), adapter)
    print(f"Listening on http://127.0.0.1:{server.server_port}", flush=True)
    server.serve_forever()
