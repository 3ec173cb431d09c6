"""Acts as a marketplace's platform team, with its sellers and buyers, through the API alone."""

import json
import time
from collections.abc import Callable
from functools import cached_property
from typing import Any

import jwt
from app_customer import AppDevice
from fake_platform import Platform, Request, Response, next_number
from harness import Frontdesk

type Json = dict[str, Any]

OPERATOR_KEY = "fdo_" + "5eed" * 12
OPERATOR_SETTINGS = {"DESK__OPERATOR_KEY": OPERATOR_KEY}
TEMPLATE = {"queues": [{"name": "app", "messaging": True}], "default_queue": "app"}


class Caller:
    """Calls the API with one bearer token."""

    def __init__(self, server: Frontdesk, token: str) -> None:
        self.server, self.token = server, token

    def send(self, method: str, path: str, body: Json | None = None) -> Response:
        headers = {"Authorization": f"Bearer {self.token}"}
        return self.server.send(method, f"/v1/{path}", body, headers)

    def call(self, method: str, path: str, body: Json | None = None) -> Json:
        answer = self.send(method, path, body)
        assert answer.status == 200, f"{path}: {answer.body}"
        return answer.json()

    def get(self, path: str) -> Json:
        return self.call("GET", path)

    def post(self, path: str, /, **body: Any) -> Json:
        return self.call("POST", path, body)

    def apply(self, **document: Any) -> Json:
        return self.post("configuration:apply", document=json.dumps(document), confirm=True)


class Marketplace(Caller):
    def __init__(self, server: Frontdesk, key: str = OPERATOR_KEY) -> None:
        super().__init__(server, key)
        self.platform = self.in_site("_platform")

    def in_site(self, site: str) -> Caller:
        return Caller(self.server, f"{self.token}@{site}")

    @cached_property
    def site_key(self) -> str:
        return self.get("operator/platform")["siteKey"]

    @cached_property
    def secret(self) -> str:
        return self.platform.post("identitySecrets")["secret"]

    def add_seller(self, person: str = "", **fields: Any) -> Seller:
        name = f"shop{next_number()}"
        person = person or f"owner-of-{name}"
        request = {"site": name, "title": f"Title of {name}", "template": json.dumps(TEMPLATE)}
        request |= {"ownerEmail": "kim@seller.example", "ownerPlatformId": person}
        return Seller(self, self.post("operator/sites", **request | fields), person)

    def sign(self, buyer: str, audience: str | None = "_platform", secret: str = "") -> str:
        claims = {"sub": buyer, "name": "Noor", "aud": audience, "exp": int(time.time()) + 600}
        return jwt.encode(claims, secret or self.secret)

    def request_token(self, site_key: str, signed: str, **headers: str) -> Response:
        request = {"siteKey": site_key, "identityToken": signed}
        return self.server.send("POST", "/v1/auth:issueVisitorToken", request, headers)

    def open_app(self, buyer: str, site_key: str = "") -> AppDevice:
        """Without a seller's key it shows her inbox across all sites."""
        request = {"siteKey": site_key or self.site_key, "identityToken": self.sign(buyer)}
        return AppDevice(self.server, buyer, request)


class Seller:
    def __init__(self, market: Marketplace, site: Json, person: str) -> None:
        self.market, self.person = market, person
        self.name, self.key, self.title = site["site"], site["siteKey"], site["title"]
        self.settings = market.in_site(self.name)

    def operate(self, verb: str, **body: Any) -> Json:
        return self.market.post(f"operator/sites/{self.name}:{verb}", **body)

    def create_link(self) -> str:
        return self.operate("createSignInLink", platformId=self.person)["token"]

    def sign_in(self) -> Caller:
        link = {"token": self.create_link()}
        server = self.market.server
        return Caller(server, server.call("POST", "/v1/auth:useSignInLink", link)["token"])

    @cached_property
    def owner(self) -> Caller:
        return self.sign_in()

    def receive_question(self, buyer: str, text: str = "Hello") -> str:
        with self.market.open_app(buyer, self.key) as app:
            return app.start(text)

    def reply(self, conversation: str, text: str) -> int:
        return self.owner.post(f"conversations/{conversation}/messages", text=text)["seq"]


class Receiver(Platform):
    """The address of a webhook, whose answer a test sets."""

    def __init__(self) -> None:
        super().__init__()
        self.decide: Callable[[Json], Response] = lambda _: Response({"action": "allow"})
        self.accepted: list[Json] = []

    def answer(self, request: Request) -> Response:
        response = self.decide(request.json())
        if response.status == 200:
            self.accepted.append(request.json())
        return response

    def list_texts(self) -> list[tuple[str, str]]:
        """The site and the text of each accepted message."""
        payloads = []
        for body in list(self.accepted):
            payloads += [one["payload"] for one in body["events"]] if "events" in body else [body]
        messages = [one for one in payloads if one["type"] == "message"]
        return [(one["site"], one["data"]["message"]["text"]) for one in messages]


def new_buyer() -> str:
    return f"buyer{next_number()}"
