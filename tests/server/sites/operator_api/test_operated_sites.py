"""Creates, limits, suspends and deletes sellers' sites through the operator's API."""

import asyncio
import json
from concurrent.futures import ThreadPoolExecutor
from datetime import UTC, datetime, timedelta

import pytest
from fake_platform import next_number
from harness import Frontdesk, wait_until
from marketplace import OPERATOR_SETTINGS, TEMPLATE, Caller, Marketplace, new_buyer
from operator_commands import operate
from websockets.protocol import State

from frontdesk import Api, schema


def build_request(**fields):
    return {"site": f"new{next_number()}", "ownerEmail": "kim@seller.example"} | fields


def test_creation_can_be_repeated_also_at_the_same_time(market):
    request = build_request(limits={"site_connections": 5, "site_uploads": 2})

    with ThreadPoolExecutor(6) as pool:
        created = list(pool.map(lambda _: market.post("operator/sites", **request), range(6)))

    assert created == [market.get(f"operator/sites/{request['site']}")] * 6
    other_owner = request | {"ownerEmail": "thief@seller.example"}
    assert market.send("POST", "operator/sites", other_owner).status == 409


@pytest.mark.parametrize(
    ("fields", "named"),
    [
        ({"template": "queues: [{ name: app, max_waiting: many }]"}, "queues[0].max_waiting"),
        ({"template": "email: { sender_address: security@bank.example }"}, "sender_address"),
        ({"limits": {"person_connections": 1}}, "person_connections"),
        ({"domains": ["tea.example", "com"]}, "domains[1]"),
        ({"ownerEmail": "kim"}, "owner_email"),
        ({"site": "_platform"}, "site"),
    ],
)
def test_wrong_request_creates_nothing_and_names_the_field(market, fields, named):
    before = market.get("operator/sites?pageSize=1000")

    answer = market.send("POST", "operator/sites", build_request(**fields))

    assert answer.status == 400 and named in answer.body.decode()
    assert market.get("operator/sites?pageSize=1000") == before


def test_template_is_read_as_editors_save_it(market):
    template = "\ufefftitle: Teehaus Müller\r\nqueues:\r\n  - name: app\r\n"

    created = market.post("operator/sites", **build_request(template=template))

    assert created["title"] == "Teehaus Müller"


def test_python_package_creates_a_site_and_its_key(market):
    async def create():
        request = schema.CreateSiteRequest(
            site=f"new{next_number()}", owner_email="kim@a.example", limits={"site_connections": 5}
        )
        site = await Api(market.server.url, market.token).call(request)
        in_site = Api(market.server.url, f"{market.token}@{site.site}")
        return site, await in_site.call(schema.CreateApiKeyRequest(bot="Shop"))

    site, key = asyncio.run(create())

    assert site.limits == {"site_connections": 5} and key.api_key.startswith(f"fdk_{site.site}_")


def test_pages_list_each_site_once(market):
    names = {market.add_seller().name for _ in range(3)}
    listed, token = [], ""

    while token is not None:
        page = market.get(f"operator/sites?pageSize=2&pageToken={token}")
        listed += [site["site"] for site in page["sites"]]
        token = page.get("nextPageToken")

    assert names <= set(listed) and len(listed) == len(set(listed)) and "_platform" not in listed


def test_suspended_site_rejects_everybody_and_keeps_its_data(market):
    seller, neighbour, buyer = market.add_seller(), market.add_seller(), new_buyer()
    conversation = seller.receive_question(buyer)
    scopes = ["API_KEY_SCOPE_CONVERSATIONS_READ"]
    bot = Caller(
        market.server, seller.settings.post("apiKeys", bot="Shop", scopes=scopes)["apiKey"]
    )
    owner, link, send = seller.owner, seller.create_link(), market.server.send

    with market.open_app(buyer, seller.key) as app:
        assert seller.operate("suspend")["suspended"]
        wait_until(lambda: app.socket.state == State.CLOSED)

    for answer in [
        owner.send("GET", f"conversations/{conversation}"),
        bot.send("GET", f"conversations/{conversation}"),
        send("POST", "/v1/auth:signIn", {"apiKey": bot.token}),
        send("POST", "/v1/auth:useSignInLink", {"token": link}),
        send("POST", "/v1/auth:issueVisitorToken", {"siteKey": seller.key}),
        market.request_token(seller.key, market.sign(buyer)),
    ]:
        assert (answer.status, answer.json()["reason"]) == (403, "site_suspended")
    assert neighbour.receive_question(buyer)
    assert f"{seller.name} suspended" in " ".join(operate(market.server, "sites", "list").split())

    seller.operate("resume")
    assert bot.get(f"conversations/{conversation}") and seller.reply(conversation, "We are back")


def test_emails_and_webhooks_of_a_suspended_site_wait(market, receiver):
    domain = f"seller{next_number()}.example"
    email = {"sender_address": f"help@{domain}", "addresses": [{"address": f"help@{domain}"}]}
    seller = market.add_seller(domains=[domain], template=json.dumps(TEMPLATE | {"email": email}))
    seller.settings.apply(webhooks=[{"name": "crm", "url": receiver.url}])
    seller.settings.post("webhooks/crm:createSecret")
    key = seller.settings.post("apiKeys", bot="Mail", scopes=["API_KEY_SCOPE_EMAIL"])["apiKey"]
    headers = {"Authorization": f"Bearer {key}", "Content-Type": "message/rfc822"}
    message = f"From: ada@mail.example\r\nTo: help@{domain}\r\n\r\nOolong".encode()
    conversation = seller.receive_question(new_buyer())
    later = {"text": "Later", "delaySeconds": 2}
    seller.owner.post(f"conversations/{conversation}:scheduleReply", **later)

    seller.operate("suspend")

    assert market.server.send("POST", "/v1/email", message, headers).status == 503
    wait_until(lambda: market.get(f"operator/usage?site={seller.name}&firstDay={today()}"))
    wait_until(lambda: count_replies(market, seller) == 1)
    assert (seller.name, "Later") not in receiver.list_texts()

    seller.operate("resume")

    assert market.server.send("POST", "/v1/email", message, headers).status == 200
    wait_until(lambda: (seller.name, "Later") in receiver.list_texts())


def today():
    """One day earlier, so that a test can run through midnight."""
    return (datetime.now(UTC) - timedelta(days=1)).date()


def sum_usage(market, seller, figure):
    days = market.get(f"operator/usage?firstDay={today()}").get("days", [])
    return sum(int(day.get(figure, 0)) for day in days if day["site"] == seller.name)


def count_replies(market, seller):
    return sum_usage(market, seller, "replies")


def test_usage_counts_each_site_by_itself(market):
    busy, quiet, idle = (market.add_seller() for _ in range(3))
    for seller in (busy, busy, quiet):
        seller.reply(seller.receive_question(new_buyer()), "Thanks")

    def read(seller):
        figures = ("conversations", "customerMessages", "replies")
        return [sum_usage(market, seller, figure) for figure in figures]

    expected = [[2, 2, 2], [1, 1, 1], [0, 0, 0]]
    wait_until(lambda: [read(one) for one in (busy, quiet, idle)] == expected, lambda: read(busy))
    assert market.send("GET", "operator/usage?firstDay=31.01.2027").status == 400


def test_grant_applies_at_once_and_keeps_an_address_for_one_site(market):
    domain = f"market{next_number()}.example"
    first, second = market.add_seller(), market.add_seller(domains=[domain])
    claim = {"document": json.dumps({"email": {"sender_address": f"tea@{domain}"}})}
    assert first.settings.send("POST", "configuration:apply", claim).status == 400

    first.operate("setGrants", domains=[domain.upper()])

    assert first.settings.send("POST", "configuration:apply", claim).status == 200
    assert second.settings.send("POST", "configuration:apply", claim).status == 400
    taken = build_request(domains=[domain], template=claim["document"])
    assert market.send("POST", "operator/sites", taken).status == 400


def test_deleted_site_is_gone_and_its_name_leads_to_a_new_one(market):
    seller, buyer = market.add_seller(), new_buyer()
    seller.receive_question(buyer)
    owner = seller.owner

    wait_until(lambda: market.call("DELETE", f"operator/sites/{seller.name}").get("finished"))

    assert owner.send("GET", "conversations").status == 401
    assert market.send("GET", f"operator/sites/{seller.name}").status == 404
    with market.open_app(buyer) as app:
        assert app.rows == {}
    assert market.add_seller(site=seller.name).name == f"{seller.name}-2"


def test_limit_of_one_site_applies_to_open_connections_and_spares_its_neighbour(tmp_path):
    settings = OPERATOR_SETTINGS | {"GATEWAY__UNLIMITED_NETWORKS": "[]"}
    with Frontdesk(tmp_path, **settings) as server:
        market = Marketplace(server)
        seller, neighbour = market.add_seller(), market.add_seller()

        with market.open_app(new_buyer(), seller.key) as app:
            seller.operate("setLimits", limits={"site_chat_starts_per_minute": 1})
            app.start()
            assert app.fail("start", key="second", queue="app")["reason"] == "rate_limited"
            assert all(neighbour.receive_question(new_buyer()) for _ in range(3))

            seller.operate("setLimits")
            wait_until(lambda: "error" not in app.begin("start", key="third", queue="app")())


def test_new_key_in_the_settings_replaces_the_old_one(tmp_path):
    server = Frontdesk(tmp_path, **OPERATOR_SETTINGS)
    with server:
        seller = Marketplace(server).add_seller()
    successor = Caller(server, "fdo_" + "beef" * 12)
    server.environment["FRONTDESK_DESK__OPERATOR_KEY"] = successor.token

    with server:
        assert successor.get(f"operator/sites/{seller.name}")["siteKey"] == seller.key
        assert Marketplace(server).send("GET", "operator/sites").status == 401


def test_api_is_off_without_a_key(frontdesk):
    assert Marketplace(frontdesk).send("GET", "operator/sites").status == 401
