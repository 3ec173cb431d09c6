"""A messenger's platform on this machine, with its limits and its faults.

Each file in `platforms` adds one protocol. It lets an independent library sign and parse.
"""

import itertools
import json
import secrets
import threading
import time
import traceback
from collections import defaultdict
from contextlib import closing, suppress
from dataclasses import dataclass, field
from email.parser import BytesParser
from email.policy import HTTP
from http.client import HTTPConnection
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from urllib.parse import parse_qsl, urlencode, urlsplit

# All secrets begin with it, so that one search finds any of them in a log.
SECRET_MARK = "S3cr3t"
# Each refusal has this text, which the staff must get to see.
REJECTION_TEXT = "The platform says no"
# Ids of people and messages. They also look like telephone numbers.
next_number = itertools.count(15_550_000_000).__next__


def new_secret(length=32):
    return (SECRET_MARK + secrets.token_hex(length))[:length]


@dataclass
class File:
    content: bytes
    name: str = "photo.png"
    media_type: str = "image/png"
    id: str = ""
    url: str = ""


@dataclass
class Sent:
    """A message that Frontdesk has sent. A button is its label and its data."""

    recipient: str
    text: str = ""
    buttons: list[tuple[str, str]] = field(default_factory=list)
    file: File | None = None
    # The id by which the platform recognises a repeated send, if it has one.
    repeat_key: object = None
    raw: object = None
    number: int = field(default_factory=next_number)


@dataclass
class Incoming:
    """A customer's message: a text, a file, a pressed button, or a kind that nobody knows."""

    sender: str
    text: str = ""
    file: File | None = None
    button: tuple[str, str] | None = None
    # The message that has the button.
    question: Sent | None = None
    is_unknown: bool = False
    at: int = field(default_factory=lambda: int(time.time()))
    number: int = field(default_factory=next_number)


@dataclass
class Request:
    """A request in either direction. Requests from Frontdesk have headers in lower case."""

    body: bytes = b""
    headers: dict = field(default_factory=dict)
    query: dict = field(default_factory=dict)
    method: str = "POST"
    path: str = ""

    def json(self):
        return json.loads(self.body)

    def form(self):
        """The fields of either kind of form. An upload is a `File`."""
        media_type = self.headers["content-type"]
        if not media_type.startswith("multipart/"):
            return dict(parse_qsl(self.body.decode()))
        head, fields = f"Content-Type: {media_type}\r\n\r\n".encode(), {}
        for part in BytesParser(policy=HTTP).parsebytes(head + self.body).iter_parts():
            content, name = part.get_payload(decode=True), part.get_filename()
            value = File(content, name, part.get_content_type()) if name else content.decode()
            fields[part.get_param("name", header="content-disposition")] = value
        return fields


@dataclass
class Response:
    """A body that is not bytes is sent as JSON."""

    body: object = b""
    status: int = 200
    headers: dict = field(default_factory=dict)

    def json(self):
        return json.loads(self.body)


def send_request(url, request):
    address = urlsplit(url)
    query = "&".join(filter(None, [address.query, urlencode(request.query)]))
    target = address.path + request.path + (f"?{query}" if query else "")
    with closing(HTTPConnection(address.netloc, timeout=30)) as connection:
        connection.request(request.method, target, request.body or None, request.headers)
        answer = connection.getresponse()
        return Response(answer.read(), answer.status, answer.headers)


class Rejection(Exception):
    """Its argument is a reason of `Platform.reject`."""


class Platform:
    # The limits come from the platform's documents, not from the adapter.
    kind: str
    max_text: int
    counts_bytes = False
    # After this time not even a person may reply.
    window_seconds = None
    # Replies for each message of the customer.
    allowance = None
    has_buttons = False
    rejects_repeats = False
    # A file arrives with a text in one message.
    has_captions = True

    def settings(self):
        """The channel's settings and secrets. The base address is `self.url`."""
        raise NotImplementedError

    def build_request(self, message):
        """The signed request for an `Incoming`. None if Frontdesk polls without being told."""
        raise NotImplementedError

    def forge(self, request):
        """Copies of a request with a missing signature, a wrong one, and a changed body."""
        raise NotImplementedError

    def answer(self, request):
        """The `Response` to a call of Frontdesk. Uses `check_token`, and `accept` for a send."""
        raise NotImplementedError

    def reject(self, reason):
        """The `Response` for `token`, `rate`, `unreachable`, `window`, `allowance` or `repeat`."""
        raise NotImplementedError

    def new_sender(self):
        return str(next_number())

    def revoke_token(self):
        """Afterwards only an administrator who enters `settings()` again can repair the channel."""
        self.token = new_secret()

    def __init__(self):
        self.token = new_secret()
        self.calls, self.sent, self.mistakes, self.files = [], [], [], {}
        # For each recipient, the fate of the next sends: a reason, `lost_answer`, `outage` or None.
        self.faults = defaultdict(list)
        self.before_send = self.after_send = lambda: None
        # The channel's public address. It is known once the channel exists.
        self.webhook_url = None
        self.server = PlatformServer(("127.0.0.1", 0), PlatformHandler)
        self.server.platform = self
        self.url = f"http://127.0.0.1:{self.server.server_port}"
        threading.Thread(target=self.server.serve_forever, args=[0.1], daemon=True).start()

    def close(self):
        self.server.shutdown()
        self.server.server_close()

    def add_file(self, file):
        """Gives it an id, and an address at which `answer_file` serves it."""
        file.id = str(next_number())
        file.url = file.url or f"{self.url}/files/{file.id}"
        self.files[file.id] = file
        return file

    def answer_file(self, request, file_id):
        file = self.files[file_id]
        if not file.url.startswith(self.url):
            return Response(b"", 307, {"Location": file.url})
        return Response(file.content, headers={"Content-Type": file.media_type})

    def fetch_file(self, url):
        """Loads a file that Frontdesk has sent as an address."""
        answer = send_request(self.behind_proxy(url), Request(method="GET"))
        assert answer.status == 200, f"cannot load {url}: {answer}"
        return File(answer.body, media_type=answer.headers["Content-Type"], url=url)

    def behind_proxy(self, public_url):
        return self.gateway_url + urlsplit(public_url)._replace(scheme="", netloc="").geturl()

    def check_token(self, token):
        if token != self.token:
            raise Rejection("token")

    def accept(self, sent):
        """Delivers a message unless a fault is planned. Returns the message's number."""
        length = len(sent.text.encode() if self.counts_bytes else sent.text)
        assert length <= self.max_text, f"a text has the length {length}"
        self.before_send()
        faults = self.faults[sent.recipient]
        fault = faults.pop(0) if faults else None
        if fault not in (None, "lost_answer"):
            raise Rejection(fault)
        if sent.repeat_key and any(sent.repeat_key == other.repeat_key for other in self.sent):
            raise Rejection("repeat")
        self.sent.append(sent)
        self.after_send()
        if fault:
            raise ConnectionAbortedError
        return sent.number

    def answer_or_reject(self, request):
        self.calls.append(request)
        try:
            if request.path.startswith("/files/"):
                return self.answer_file(request, request.path.removeprefix("/files/"))
            return self.answer(request)
        except Rejection as rejection:
            if rejection.args == ("outage",):
                return Response(b"<h1>Bad Gateway</h1>", 502)
            return self.reject(*rejection.args)
        except ConnectionError:
            raise
        except Exception:
            self.mistakes.append(f"{request.path} {request.body[:500]}\n{traceback.format_exc()}")
            return Response(b"", 400)


class PlatformServer(ThreadingHTTPServer):
    request_queue_size = 128


class PlatformHandler(BaseHTTPRequestHandler):
    def answer_call(self):
        address, length = urlsplit(self.path), int(self.headers.get("Content-Length", 0))
        headers = {name.lower(): value for name, value in self.headers.items()}
        query = dict(parse_qsl(address.query))
        with suppress(ConnectionError):
            request = Request(self.rfile.read(length), headers, query, self.command, address.path)
            # A killed courier leaves half a request.
            if len(request.body) == length:
                self.write_response(self.server.platform.answer_or_reject(request))

    do_GET = do_POST = do_PUT = do_PATCH = do_DELETE = answer_call

    def write_response(self, response):
        body, headers = response.body, response.headers
        if not isinstance(body, bytes):
            body = json.dumps(body).encode()
            headers = {"Content-Type": "application/json"} | headers
        self.send_response_only(response.status)
        for name, value in (headers | {"Content-Length": len(body)}).items():
            self.send_header(name, value)
        self.end_headers()
        self.wfile.write(body)
