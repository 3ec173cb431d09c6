"""Runs the real Frontdesk, and acts as its staff and as the customers of a channel."""

import json
import os
import time
from base64 import b64decode
from contextlib import contextmanager
from functools import cached_property
from urllib.parse import quote

from fake_platform import SECRET_MARK, Incoming, Request, next_number, send_request
from launcher import FAST_ENVIRONMENT, start_frontdesk, stop_frontdesk

PICTURE = b64decode(
    "iVBORw0KGgoAAAANSUhEUgAAAAEAAAABCAAAAAA6fptVAAAACklEQVR4nGNgAAAAAgABSK+kcQAAAABJRU5ErkJggg=="
)
MAX_UPLOAD_BYTES = 200_000
MAX_FILE_BYTES = 300_000
ENVIRONMENT = FAST_ENVIRONMENT | {
    "FRONTDESK_GATEWAY__ATTACHMENT_MAX_BYTES": str(MAX_UPLOAD_BYTES),
    "FRONTDESK_COURIER__CHANNEL_FILE_MAX_BYTES": str(MAX_FILE_BYTES),
    "FRONTDESK_COURIER__PRIVATE_ENDPOINTS": (
        '[{host="127.0.0.1",port=0,purposes=["channels","webhooks","models","websites","imports","pushes"]}]'
    ),
    # Requests arrive at another address, as they do behind a proxy.
    "FRONTDESK_COURIER__PUBLIC_URL": "https://desk.shop.example",
}
# Only a test that fails waits so long.
WAIT_SECONDS = int(os.environ.get("WAIT_SECONDS", 45))
ROLES = ["presence", "sessions", "gateways", "queueing", "routing", "couriers"]
CLUSTER = ["cluster", "up", "--base-port=0", "--restart-delay-ms=0", *(f"--{r}=1" for r in ROLES)]
FINAL_STATES = ["sent", "delivered", "read", "failed"]


def wait_until(check, describe=lambda: ""):
    """Returns the first true result of `check`."""
    started = time.monotonic()
    while not (result := check()):
        waited = time.monotonic() - started
        assert waited < WAIT_SECONDS, f"timed out: {describe()}"
        time.sleep(min(0.05 + waited / 5, 0.5))
    return result


class Frontdesk:
    def __init__(self, folder, command=("dev", "--empty"), **settings):
        self.folder, self.log, self.url = folder, folder / "log", "http://127.0.0.1:0"
        self.command, self.token = command, ""
        self.environment = ENVIRONMENT | {f"FRONTDESK_{name}": settings[name] for name in settings}

    def __enter__(self):
        options = ["--data", self.folder / "data"]
        options += ["--listen", self.url.removeprefix("http://")] if "dev" in self.command else []
        self.process, ready = start_frontdesk([*self.command, *options], self.environment, self.log)
        self.ready = ready
        self.url = ready.get("listen") or ready["gateways"][0]
        if not self.token:
            account = next(one for one in ready["agents"] if one["role"] == "administrator")
            login = {"site": "demo", "email": account["email"], "password": account["password"]}
            self.login = login
            self.token = self.call("POST", "/v1/auth:signIn", login)["token"]
        return self

    def __exit__(self, *_):
        stop_frontdesk(self.process)

    def restart(self):
        self.process.kill()
        self.process.communicate()
        self.__enter__()

    def send(self, method, path, body=None, headers=None):
        usual = {"Authorization": f"Bearer {self.token}"} if self.token else {}
        if isinstance(body, dict):
            body, usual["Content-Type"] = json.dumps(body).encode(), "application/json"
        return send_request(self.url + path, Request(body, usual | (headers or {}), method=method))

    def call(self, method, path, body=None, headers=None):
        answer = self.send(method, path, body, headers)
        assert answer.status < 300, f"{path}: {answer.body}"
        return answer.json()

    @cached_property
    def api_key(self):
        key = {"bot": "Shop", "scopes": ["API_KEY_SCOPE_CONVERSATIONS_WRITE"]}
        return self.call("POST", "/v1/apiKeys", key)["apiKey"]

    @cached_property
    def email_key(self):
        key = {"bot": "Mail server", "scopes": ["API_KEY_SCOPE_EMAIL"]}
        return self.call("POST", "/v1/apiKeys", key)["apiKey"]

    def post_email(self, text):
        headers = {"Authorization": f"Bearer {self.email_key}", "Content-Type": "message/rfc822"}
        return self.send("POST", "/v1/email", text.replace("\n", "\r\n").encode(), headers).json()

    @cached_property
    def identity_secret(self):
        return self.call("POST", "/v1/identitySecrets", {})["secret"]

    @contextmanager
    def configured(self, changes):
        def apply(document):
            request = {
                "document": json.dumps(document),
                "prune": True,
                "edited": True,
                "confirm": True,
            }
            self.call("POST", "/v1/configuration:apply", request)

        before = json.loads(self.call("GET", "/v1/configuration")["json"])
        apply(before | changes)
        try:
            yield
        finally:
            apply(before)


class Channel:
    """A new channel with a platform of its own. It fails a test in which a call was malformed."""

    def __init__(self, frontdesk, platform_class, **settings):
        self.frontdesk, self.platform, self.settings = frontdesk, platform_class(), settings
        self.name = f"{self.platform.kind}-{next_number()}"
        self.platform.gateway_url = frontdesk.url

    def __enter__(self):
        saved = self.save()
        assert not saved.get("error"), f"{saved} {self.platform.mistakes}"
        self.platform.webhook_url = saved["webhookUrl"]
        return self

    def __exit__(self, *_):
        self.frontdesk.call("DELETE", f"/v1/channels/{self.name}")
        self.platform.close()
        assert not self.platform.mistakes, self.platform.mistakes[0]

    def save(self, **settings):
        self.settings |= settings
        values = (self.platform.settings() | self.settings).items()
        texts = {name: text if isinstance(text, str) else json.dumps(text) for name, text in values}
        request = {"kind": self.platform.kind, "settings": texts}
        return self.frontdesk.call("POST", f"/v1/channels/{self.name}", request)

    def test(self):
        return self.frontdesk.call("POST", f"/v1/channels/{self.name}/test", {})

    def state(self):
        channels = self.frontdesk.call("GET", "/v1/channels")["channels"]
        return next(channel for channel in channels if channel["name"] == self.name)

    def post(self, request, url=None):
        return send_request(self.platform.behind_proxy(url or self.platform.webhook_url), request)

    def deliver(self, request):
        if request:
            answer = self.post(request)
            assert answer.status == 200, answer

    def list_conversations(self):
        listed = self.frontdesk.call("GET", f"/v1/conversations?channel={self.name}")
        return [conversation["conversationId"] for conversation in listed.get("conversations", [])]

    def find_customer(self, sender, text):
        def find():
            customers = (Customer(self, sender, id) for id in self.list_conversations())
            return next((customer for customer in customers if customer.find_message(text)), None)

        return wait_until(find, lambda: f"no conversation has {text}")

    def new_customer(self, sender=None, **fields):
        sender = sender or self.platform.new_sender()
        greeting = Incoming(sender, f"Hello {next_number()}", **fields)
        self.deliver(self.platform.build_request(greeting))
        customer = self.find_customer(sender, greeting.text)
        customer.greeting = greeting
        return customer


class Customer:
    def __init__(self, channel, sender, conversation_id):
        self.channel, self.sender, self.conversation_id = channel, sender, conversation_id
        self.frontdesk, self.platform = channel.frontdesk, channel.platform
        self.path = f"/v1/conversations/{conversation_id}"

    def write(self, text="", **fields):
        message = Incoming(self.sender, text, **fields)
        if message.file and message.file.id not in self.platform.files:
            self.platform.add_file(message.file)
        self.channel.deliver(self.platform.build_request(message))
        return message

    def reply(self, text, file=None, as_bot=False):
        """Writes to the customer, and returns the message's `seq`."""
        message = {"text": text}
        if file:
            headers = {"Content-Type": file.media_type, "X-File-Name": quote(file.name)}
            upload = self.frontdesk.call("POST", f"{self.path}/attachments", file.content, headers)
            message["attachmentIds"] = [upload["id"]]
        headers = {"Authorization": f"Bearer {self.frontdesk.api_key}"} if as_bot else None
        return self.frontdesk.call("POST", f"{self.path}/messages", message, headers)["seq"]

    def sent(self):
        return [sent for sent in self.platform.sent if sent.recipient == self.sender]

    def sent_text(self):
        return "\n".join(sent.text for sent in self.sent())

    def wait_for_sent(self, count):
        return self.wait_until(lambda: len(self.sent()) >= count and self.sent())

    def events(self, page_token=""):
        page = self.frontdesk.call("GET", f"{self.path}/events?pageSize=200&pageToken={page_token}")
        assert SECRET_MARK not in str(page), f"the journal has a secret: {page}"
        token = page.get("nextPageToken")
        return page.get("events", []) + (self.events(quote(token)) if token else [])

    def messages(self):
        return [event["message"] for event in self.events() if "message" in event]

    def texts(self):
        return [message.get("text", "") for message in self.messages()]

    def find_message(self, text):
        return next((one for one in self.messages() if text in one.get("text", "")), None)

    def wait_for_text(self, text):
        return self.wait_until(lambda: self.find_message(text))

    def wait_for_files(self):
        return self.wait_until(lambda: self.messages()[-1].get("attachments"))

    def deliveries(self, seq):
        """The reports about a message. Their states are short, such as `sent`."""
        reports = [one["deliveryAttempted"] for one in self.events() if "deliveryAttempted" in one]
        return [
            report | {"state": report["state"].removeprefix("DELIVERY_STATE_").lower()}
            for report in reports
            if report.get("firstSeq", 0) <= seq <= report.get("seq", 0)
        ]

    def delivery(self, seq):
        """The state that the staff sees."""
        states = [report["state"] for report in self.deliveries(seq)]
        return [None, *states, *(state for state in FINAL_STATES if state in states)][-1]

    def wait_for_delivery(self, seq, state):
        """Returns the report, with its `problem` and the platform's `reason`."""
        return self.wait_until(lambda: [r for r in self.deliveries(seq) if r["state"] == state])[-1]

    def wait_until(self, check):
        def describe():
            kinds = ["message", "deliveryAttempted", "voiceTranscribed", "activity"]
            bodies = [
                event[kind] for event in self.events()[-8:] for kind in kinds if kind in event
            ]
            return [str(body.get("text") or body)[:250] for body in bodies]

        return wait_until(check, describe)
