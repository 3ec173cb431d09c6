"""A Frontdesk whose every store and every way out is watched, for tests that look for copies."""

import json
import secrets
import socketserver
import threading
from base64 import urlsafe_b64encode
from collections.abc import Iterator
from contextlib import closing, contextmanager, suppress
from email import message_from_bytes
from email.message import EmailMessage
from email.policy import default
from pathlib import Path
from typing import Any

from cryptography.hazmat.primitives.asymmetric import ec
from cryptography.hazmat.primitives.ciphers.aead import AESGCM
from cryptography.hazmat.primitives.hashes import SHA256
from cryptography.hazmat.primitives.kdf.hkdf import HKDF
from cryptography.hazmat.primitives.serialization import Encoding, PublicFormat
from fake_platform import Platform, Request, Response, next_number
from harness import Frontdesk, wait_until
from shop_fixtures import new_conversation_id
from websockets import ConnectionClosed
from websockets.sync.client import ClientConnection, connect

Json = dict[str, Any]
SUPPORT = "support@shop.example"


class LineServer(socketserver.ThreadingTCPServer):
    daemon_threads = True

    def __init__(self, handler, emails):
        super().__init__(("127.0.0.1", 0), handler)
        self.emails = emails
        self.address = f"127.0.0.1:{self.server_address[1]}"
        threading.Thread(target=self.serve_forever, args=[0.1], daemon=True).start()

    def close(self):
        self.shutdown()
        self.server_close()

    def handle_error(self, *_):
        """A stopped server cuts its connections."""


class SmtpHandler(socketserver.StreamRequestHandler):
    def handle(self):
        self.wfile.write(b"220 sample\r\n")
        for line in self.rfile:
            if line.startswith(b"DATA"):
                self.wfile.write(b"354 go on\r\n")
                text = b""
                for line in self.rfile:
                    if line == b".\r\n":
                        break
                    text += line.removeprefix(b".")
                self.server.emails.append(message_from_bytes(text, policy=default))
            self.wfile.write(b"221 bye\r\n" if line.startswith(b"QUIT") else b"250 ok\r\n")


class Receivers(Platform):
    """A webhook, a chat model and a phone, by the first part of the path."""

    def __init__(self) -> None:
        super().__init__()
        self.phone_key = ec.generate_private_key(ec.SECP256R1())
        public_key = self.phone_key.public_key()
        self.phone_point = public_key.public_bytes(Encoding.X962, PublicFormat.UncompressedPoint)
        self.phone_secret = secrets.token_bytes(16)
        self.bodies: list[tuple[str, str]] = []

    def answer(self, request: Request) -> Response:
        receiver = request.path.split("/")[1]
        body = self.decrypt_push(request.body) if receiver == "push" else request.body
        self.bodies.append((receiver, body.decode(errors="replace")))
        return Response({"choices": [{"message": {"content": "OK"}, "finish_reason": "stop"}]})

    def decrypt_push(self, body: bytes) -> bytes:
        """As RFC 8291 describes it."""
        salt, sender, encrypted = body[:16], body[21:86], body[86:]
        sender_key = ec.EllipticCurvePublicKey.from_encoded_point(ec.SECP256R1(), sender)
        shared = self.phone_key.exchange(ec.ECDH(), sender_key)
        info = b"WebPush: info\0" + self.phone_point + sender
        secret = HKDF(SHA256(), 32, self.phone_secret, info).derive(shared)
        key = HKDF(SHA256(), 16, salt, b"Content-Encoding: aes128gcm\0").derive(secret)
        nonce = HKDF(SHA256(), 12, salt, b"Content-Encoding: nonce\0").derive(secret)
        return AESGCM(key).decrypt(nonce, encrypted, None)


def plain_part(email: EmailMessage) -> str:
    return email.get_body(["plain"]).get_content().replace("\r\n", "\n")


class WatchedDesk:
    """The administrator makes all calls. The agent has a phone."""

    def __init__(self, server: Frontdesk, mail: LineServer, receivers: Receivers) -> None:
        self.server, self.mail, self.receivers = server, mail, receivers
        self.site_key = server.ready["siteKey"]
        # In a queue of their own, the administrator gets no offers that would take up capacity.
        administrator = {"email": server.login["email"], "role": "administrator", "capacity": 50}
        self.apply(
            queues=[{"name": name} for name in ("general", "sales", "staff")],
            agents=[administrator | {"name": "Sam", "queues": ["staff"]}],
            email={"sender_address": SUPPORT, "addresses": [{"address": SUPPORT}]},
            webhooks=[{"name": "crm", "url": f"{receivers.url}/webhook", "audience": "internal"}],
        )
        self.post("webhooks/crm:createSecret")

        self.administrator_id = self.post("auth:signIn", **server.login)["subject"]["id"]
        account = next(one for one in server.ready["agents"] if one["role"] == "agent")
        agent = self.post("auth:signIn", email=account["email"], password=account["password"])
        self.agent_id = agent["subject"]["id"]
        self.agent_token = agent["token"]
        self.agent = {"Authorization": f"Bearer {agent['token']}"}
        keys = {"publicKey": receivers.phone_point, "authSecret": receivers.phone_secret}
        phone = {name: urlsafe_b64encode(key).decode().strip("=") for name, key in keys.items()}
        phone["endpoint"] = f"{receivers.url}/push"
        self.post("pushKey:ensure")
        server.call("POST", "/v1/profile/pushSubscription", phone, self.agent)

    def get(self, path: str) -> Json:
        return self.server.call("GET", f"/v1/{path}")

    def post(self, path: str, /, **body: Any) -> Json:
        return self.server.call("POST", f"/v1/{path}", body)

    def patch(self, path: str, /, **body: Any) -> Json:
        return self.server.call("PATCH", f"/v1/{path}", body)

    def apply(self, **document: Any) -> Json:
        return self.post("configuration:apply", document=json.dumps(document))

    def state(self, conversation: str) -> Json:
        return self.get(f"conversations/{conversation}")["conversation"]

    def events(self, conversation: str) -> list[Json]:
        return self.get(f"conversations/{conversation}/events?pageSize=200")["events"]

    def wait_for_event(self, conversation: str, text: str) -> Json:
        """The last event whose JSON has the text."""

        def find() -> list[Json]:
            events = self.events(conversation)
            return [one for one in events if text in json.dumps(one, ensure_ascii=False)]

        return wait_until(find, lambda: self.events(conversation))[-1]

    def wait_for_email(self, text: str) -> EmailMessage:
        def find() -> list[EmailMessage]:
            return [email for email in self.mail.emails if text in plain_part(email)]

        return wait_until(find, lambda: [plain_part(email) for email in self.mail.emails[-3:]])[-1]

    def receive_email(
        self, sender: str = "", subject: str = "Order", text: str = "Hello", headers: str = ""
    ) -> str:
        """Returns the conversation, or nothing if the email was filtered."""
        sender = sender or f"customer{next_number()}@buyer.example"
        head = f"From: {sender}\nTo: {SUPPORT}\nSubject: {subject}\n{headers}"
        head += f"Message-ID: <{next_number()}@buyer.example>\n"
        return self.server.post_email(f"{head}\n{text}\n").get("conversationId", "")

    def send_frame(self, token: str, kind: str, fields: Json) -> Json:
        """Makes one request of the live protocol, and returns its answer or its error."""
        frames = [{"id": 1, "hello": {"token": token}}, {"id": 2, kind: fields}]
        answer = self.server.send("POST", "/v1/frames", {"frames": frames})
        if answer.status != 200:
            return {"error": answer.body}
        batches = (json.loads(line)["frames"] for line in answer.body.split(b"\n") if line)
        return next((one for batch in batches for one in batch if one.get("id") == 2), {})

    def new_visitor(self) -> str:
        return self.post("auth:issueVisitorToken", siteKey=self.site_key)["token"]

    def start_chat(self, text: str = "Hello", **fields: Any) -> tuple[str, str]:
        """Returns the visitor's token and the conversation."""
        token, chat = self.new_visitor(), new_conversation_id()
        first = {"clientMsgId": "first", "text": text}
        start = {"conversationId": chat, "firstMessage": first} | fields
        answer = self.send_frame(token, "start", start)
        assert "error" not in answer, answer
        return token, chat

    def take(self, conversation: str) -> None:
        self.post(f"conversations/{conversation}:assign", agentId=self.administrator_id)

    def serve_chat(self, conversation: str) -> None:
        """Takes the chat and resolves it, so that its visitor may rate it and get a transcript."""
        self.take(conversation)
        self.post(f"conversations/{conversation}:resolve")

    def wait_until_delivered(self) -> None:
        """Sends a last word by each way, which the courier handles after all earlier events."""
        word = f"last{secrets.token_hex(4).translate(str.maketrans('0123456789', 'ghijklmnop'))}"
        conversation = self.receive_email()
        self.post(f"conversations/{conversation}/messages", text=word)
        self.post(f"conversations/{conversation}/notes", text=word, mentionAgentIds=[self.agent_id])
        ways = {"email", "webhook", "push", "search"}
        wait_until(lambda: ways <= self.find_copies([word])[word], lambda: self.find_copies([word]))

    def forget_what_was_sent(self) -> None:
        self.mail.emails.clear()
        self.receivers.bodies.clear()

    def find_copies(self, texts: list[str]) -> dict[str, set[str]]:
        """For each text, the files and the ways out that have it."""
        places = [(name, body.encode()) for name, body in self.receivers.bodies]
        for email in self.mail.emails:
            parts = [part.get_payload(decode=True) or b"" for part in email.walk()]
            headers = [str(value) for part in email.walk() for value in part.values()]
            places.append(("email", b"\n".join(parts) + "\n".join(headers).encode()))
        for path in self.server.folder.rglob("*"):
            # The server may delete a file at any time.
            with suppress(FileNotFoundError, IsADirectoryError):
                places.append((path.name, path.read_bytes()))

        copies = {text: {name for name, data in places if text.encode() in data} for text in texts}
        # The index has only hashes of words.
        for text in texts:
            if self.post("conversations:search", text=text).get("hits"):
                copies[text].add("search")
        return copies


@contextmanager
def connect_with_status(server: Frontdesk, token: str, status: str) -> Iterator[ClientConnection]:
    url = server.url.replace("http", "ws") + "/v1/ws"
    options = {"subprotocols": ["frontdesk.v1.json"], "proxy": None, "ping_interval": None}
    frames = [{"id": 1, "hello": {"token": token}}, {"id": 2, "setStatus": {"status": status}}]
    with connect(url, **options) as socket:
        socket.send(json.dumps({"frames": frames}))
        while not any(frame.get("id") == 2 for frame in json.loads(socket.recv())["frames"]):
            pass
        yield socket


def answer_pings(socket: ClientConnection) -> None:
    with suppress(ConnectionClosed):
        for batch in socket:
            if any("ping" in frame for frame in json.loads(batch)["frames"]):
                socket.send('{"frames": [{"pong": {}}]}')


@contextmanager
def watch_desk(folder: Path) -> Iterator[WatchedDesk]:
    with closing(LineServer(SmtpHandler, [])) as mail, closing(Receivers()) as receivers:
        settings = {"COURIER__SMTP_URL": f"smtp://{mail.address}", "COURIER__CHECK_SECS": "1"}
        with Frontdesk(folder, **settings) as server:
            desk = WatchedDesk(server, mail, receivers)
            # Only a person who is online can take a live chat.
            with connect_with_status(server, server.token, "AGENT_STATUS_ONLINE") as socket:
                threading.Thread(target=answer_pings, args=[socket], daemon=True).start()
                yield desk
        assert "panicked" not in server.log.read_text()
