"""Cards from a site's server, from Shopify with its published schema, and from HubSpot's recipe."""

import gzip
import json
import re
import threading
import time
from contextlib import closing
from pathlib import Path
from urllib.parse import unquote

import pytest
from fake_platform import Platform, Response, new_secret
from graphql import NoDeprecatedCustomRule, build_client_schema, graphql_sync, parse, validate
from shop_fixtures import ADA, Visitor, connected
from standardwebhooks import Webhook

HERE = Path(__file__).parent


class CardServer(Platform):
    delay = 0

    def answer(self, request):
        self.question = Webhook(self.secret).verify(request.body, request.headers)
        time.sleep(self.delay)
        return self.response


class Shopify(Platform):
    def __init__(self):
        super().__init__()
        self.client_secret, self.errors = new_secret(), None
        self.schema_file = HERE.parents[2] / "target/tools/shopify/admin_2026-10.json.gz"
        published = json.loads(gzip.decompress(self.schema_file.read_bytes()))
        self.schema = build_client_schema(published["data"], assume_valid=True)

    def answer(self, request):
        body = request.json()
        if request.path == "/admin/oauth/access_token":
            grant = {"grant_type": "client_credentials", "client_id": "app"}
            assert body == grant | {"client_secret": self.client_secret}
            return Response({"access_token": self.token, "expires_in": 86_399})
        assert (
            re.fullmatch("/admin/api/(.+)/graphql.json", request.path)[1] in self.schema_file.name
        )
        if request.headers["x-shopify-access-token"] != self.token:
            return Response({"errors": "Invalid API key or access token"}, 401)
        root = {"shop": {"timezoneOffsetMinutes": 60}, "customerByIdentifier": self.find_customer}
        result = graphql_sync(self.schema, body["query"], root, variable_values=body["variables"])
        assert not result.errors
        assert not validate(self.schema, parse(body["query"]), [NoDeprecatedCustomRule])
        return Response({"errors": self.errors} if self.errors else {"data": result.data})

    def find_customer(self, _, identifier):
        known = [ADA, ADA.lower(), "gid://shopify/Customer/77", "gid://shopify/Customer/78"]
        orders = json.loads((HERE / "shopify_orders.json").read_text())
        return {"orders": {"nodes": orders}} if set(identifier.values()) <= set(known) else None


class HubSpot(Platform):
    def answer(self, request):
        assert request.headers["authorization"] == f"Bearer {self.token}"
        assert request.query["idProperty"] == "email"
        if unquote(request.path) != f"/crm/objects/2026-09/contacts/{ADA.lower()}":
            return Response({}, 404)
        return Response({"id": "5", "properties": {"company": "Engines Ltd", "jobtitle": None}})


@pytest.fixture(scope="module")
def ada(frontdesk):
    return Visitor(frontdesk, sub="4711")


def test_only_a_verified_identity_is_sent_and_the_request_is_signed(frontdesk, ada):
    with connected(frontdesk, CardServer(), {"format": "card"}) as shop:
        rows = [{"label": "Points", "value": 7, "link": "javascript:x"}, {"label": "Empty"}]
        section = {"title": "Club", "link": "https://shop.example/7"}
        shop.response = Response({"sections": [section | {"rows": rows}]})
        assert Visitor(frontdesk).load_card(shop) == {"unverified": True}
        assert not shop.calls
        shown = section | {"rows": [{"label": "Points", "value": "7"}]}
        assert ada.load_card(shop) == {"sections": [shown]}
        verified = {
            "externalId": "4711",
            "email": ADA.lower(),
            "addresses": {"email": [ADA.lower()]},
        }
        assert shop.question["customer"] == verified


def test_bad_answer_gives_a_reason_and_no_card(frontdesk, ada):
    with connected(frontdesk, CardServer(), {"format": "card"}) as shop:
        for response, delay, reason in [
            (Response(b"<h1>Orders</h1>"), 0, "wrong form"),
            (Response({"sections": ["<h1>"]}), 0, "wrong form"),
            (Response({"sections": [], "rest": "x" * 10_000_000}), 0, "too long"),
            (Response(b"", 307, {"Location": "http://127.0.0.2/"}), 0, "status 307"),
            (Response({"sections": []}), 5, "time limit"),
        ]:
            shop.response, shop.delay = response, delay
            assert reason in ada.load_card(shop)["error"]


def test_shopify_card_has_the_orders_and_outlasts_its_token(frontdesk, ada):
    shop = Shopify()
    with connected(frontdesk, shop, {"format": "shopify"}, f"app:{shop.client_secret}"):
        card = ada.load_card(shop, "de")
        assert [[row["value"] for row in order["rows"]] for order in card["sections"]] == [
            ["2026-03-03", "versandt", "bezahlt", "14.50 EUR", "2 \u00d7 Tea", "DHL JD01"],
            ["2026-02-01", "storniert", "1400 JPY"],
        ]
        assert card["sections"][0]["rows"][-1]["link"] == "https://dhl.example/JD01"
        shop.revoke_token()
        assert Visitor(frontdesk, email="", sub="77").load_card(shop, "de") == card
        assert Visitor(frontdesk, email="bob@customer.example", sub="b").load_card(shop) == {}
        assert sum("oauth" in call.path for call in shop.calls) == 2
        shop.errors = [{"message": ADA, "extensions": {"code": "THROTTLED"}}]
        assert ada.load_card(shop) == {"error": "Shopify has rejected the query: THROTTLED"}


def test_id_that_is_a_strangers_in_shopify_shows_no_orders(frontdesk):
    shop = Shopify()
    with connected(frontdesk, shop, {"format": "shopify"}, f"app:{shop.client_secret}"):
        assert Visitor(frontdesk, email="eve@customer.example", sub="78").load_card(shop) == {}


def test_secret_header_stays_only_with_its_server(frontdesk, ada):
    def read_header(server, url):
        webhook = {"name": shop.name, "format": "card", "url": url}
        with frontdesk.configured({"webhooks": [webhook]}):
            server.secret, server.response = shop.secret, Response({"sections": []})
            assert "error" not in ada.load_card(shop)
        return server.calls[-1].headers.get("x-key")

    with connected(frontdesk, CardServer(), {"format": "card"}) as shop:
        frontdesk.call("POST", f"/v1/webhooks/{shop.name}:setHeaders", {"headers": {"X-Key": "k"}})

        assert read_header(shop, f"{shop.url}/other-path") == "k"
        with closing(CardServer()) as other:
            assert read_header(other, other.url) is None


def test_assistant_reads_out_an_order_only_to_its_verified_owner(frontdesk):
    shop = Shopify()
    text = {"language": "en", "title": "Where is my order?", "body": "See your account."}
    action = {"name": "find-order", "webhook": "shopify", "kind": "read"}
    action["examples"] = ["Where is my order?"]
    action["answer"] = {"en": "It is {state} as {tracking.number}."}
    sections = {"assistant": {"enabled": True}, "actions": [action]}
    request = {"article": {"texts": [text]}}
    article = frontdesk.call("POST", "/v1/articles", request)["articleId"]
    secret = f"app:{shop.client_secret}"
    with connected(frontdesk, shop, {"name": "shopify", "format": "shopify"}, secret, **sections):
        for sub, answer in [(None, "See your account"), ("4711", "It is shipped as JD01")]:
            assert not shop.calls
            visitor = Visitor(frontdesk, "Where is my order?", sub=sub)
            visitor.wait_for(answer)
    frontdesk.call("DELETE", f"/v1/articles/{article}")


def test_hubspot_recipe_works_as_printed(frontdesk, ada, monkeypatch):
    page = (HERE.parents[2] / "proto/clients/recipes/hubspot/README.md").read_text()
    hubspot, recipe = HubSpot(), {"__name__": "recipe"}
    monkeypatch.setenv("PORT", "0")
    monkeypatch.setenv("HUBSPOT_TOKEN", hubspot.token)
    code = re.search("```python\n(.*?)```", page, re.DOTALL)[1]
    exec(code.replace("https://api.hubapi.com", hubspot.url), recipe)
    threading.Thread(target=recipe["server"].serve_forever, daemon=True).start()
    url = f"http://127.0.0.1:{recipe['server'].server_port}"
    with connected(frontdesk, hubspot, {"format": "card", "url": url}):
        monkeypatch.setenv("WEBHOOK_SECRET", new_secret())
        assert "status 401" in ada.load_card(hubspot)["error"]
        monkeypatch.setenv("WEBHOOK_SECRET", hubspot.secret)
        [contact] = ada.load_card(hubspot)["sections"]
        assert contact["rows"] == [{"label": "Company", "value": "Engines Ltd"}]
        assert "error" not in frontdesk.call("POST", f"/v1/webhooks/{hubspot.name}:test", {})
    recipe["server"].shutdown()
