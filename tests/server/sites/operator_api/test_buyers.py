"""One buyer writes to many sellers, and has one inbox, one badge and one erasure."""

import json

from harness import wait_until
from marketplace import new_buyer

BUNDLE_ID = "com.example.market"


def write_first(seller, buyer, text):
    customer = {"externalId": f"_platform:{buyer}"}
    first = {"kind": "FIRST_MESSAGE_KIND_WIDGET", "customer": customer, "text": text}
    return seller.owner.post("conversations", **first)["conversationId"]


def test_inbox_has_the_rows_of_all_her_sellers_and_follows_them(market):
    buyer = new_buyer()
    tea, toys = market.add_seller(), market.add_seller()
    about_tea = tea.receive_question(buyer, "Oolong?")
    tea.receive_question(new_buyer(), "Somebody else")

    with market.open_app(buyer) as inbox:
        assert list(inbox.rows) == [about_tea]
        about_toys = toys.receive_question(buyer, "Kites?")
        tea.reply(about_tea, "In stock")
        seq = toys.reply(about_toys, "Sold out")

        row = inbox.wait_for_row(about_toys, "Sold out", unread=1)
        assert (row["siteKey"], row["siteTitle"]) == (toys.key, toys.title)
        inbox.wait_for_badge(2)
        first = inbox.call("listCustomerInbox", pageSize=1)
        second = inbox.call("listCustomerInbox", pageSize=1, pageToken=first["nextPageToken"])
        assert [page["rows"][0]["siteKey"] for page in (first, second)] == [toys.key, tea.key]

        with market.open_app(buyer, row["siteKey"]) as in_toys:
            assert list(in_toys.rows) == [about_toys] and in_toys.badge == 1
            in_toys.call("markRead", conversationId=about_toys, seq=seq)
        inbox.wait_for_badge(1)

        assert inbox.fail("start", key="here")["reason"] == "not_allowed"
        assert inbox.fail("getHistory", conversationId=about_tea)["reason"] == "not_found"


def test_seller_who_signs_her_id_gets_nothing_of_hers(market):
    buyer = new_buyer()
    seller = market.add_seller()
    hers = market.open_app(buyer, seller.key).visitor_id
    secret = seller.owner.post("identitySecrets")["secret"]

    own_customer = market.request_token(seller.key, market.sign(buyer, None, secret))

    assert own_customer.json()["subject"]["id"] != hers
    for site_key, subject, audience in [
        (market.site_key, buyer, "_platform"),
        (market.site_key, buyer, None),
        (market.add_seller().key, buyer, None),
        (seller.key, f"_platform:{buyer}", None),
    ]:
        assert market.request_token(site_key, market.sign(subject, audience, secret)).status == 401


def test_jwt_for_a_sellers_page_opens_that_site_alone(market):
    buyer, page = new_buyer(), "https://seller.example"
    seller, other = market.add_seller(), market.add_seller()
    seller.settings.apply(origins=[page])
    for_one_site = market.sign(buyer, seller.name)

    assert market.request_token(seller.key, for_one_site, Origin=page).status == 200
    for site_key in (other.key, market.site_key):
        assert market.request_token(site_key, for_one_site).json()["reason"] == "identity_audience"
    assert market.request_token(seller.key, market.sign(buyer, None)).status == 401
    assert market.request_token(seller.key, market.sign(buyer), Origin=page).status == 403
    assert market.request_token(market.site_key, "").status == 403


def test_only_her_own_sellers_reach_her_inbox_and_her_phone(market, push_services):
    buyer = new_buyer()
    tea, toys, stranger = (market.add_seller() for _ in range(3))
    market.platform.post("appPush:connectApns", **push_services.create_apns_key(BUNDLE_ID))
    phone = push_services.create_phone("APNS", BUNDLE_ID)
    about_tea = tea.receive_question(buyer)

    with market.open_app(buyer) as inbox:
        inbox.call("registerDevice", platform="DEVICE_PLATFORM_APNS", token=phone.token)
        write_first(stranger, buyer, "Spam")
        assert toys.operate("addBuyer", buyerId=buyer)["externalId"] == f"_platform:{buyer}"
        about_toys = write_first(toys, buyer, "Your kite has left")
        tea.reply(about_tea, "In stock")

        inbox.wait_for_row(about_toys, "Your kite has left", unread=1)
        wait_until(lambda: len(phone.alerts) == 2 and phone.badge == 2, lambda: phone.pushes)
        assert inbox.rows.keys() == {about_tea, about_toys}

    alerts = {(push.title, push.data["siteKey"]) for push in phone.pushes if push.body}
    assert alerts == {(tea.title, tea.key), (toys.title, toys.key)}
    with market.open_app(buyer, tea.key) as in_tea:
        in_tea.call("markRead", conversationId=about_tea, seq=in_tea.rows[about_tea]["headSeq"])
    wait_until(lambda: phone.badge == 1, lambda: phone.pushes)


def export_buyer(market, buyer):
    answer = market.send("POST", "operator/buyers:export", {"identityToken": market.sign(buyer)})
    assert answer.status == 200, answer.body
    return [json.loads(line)["result"] for line in answer.body.splitlines()]


def test_one_call_exports_and_one_erases_her_everywhere(market):
    buyer, neighbour = new_buyer(), new_buyer()
    tea, toys = market.add_seller(), market.add_seller()
    about_tea = tea.receive_question(buyer, "Canary about tea")
    toys.receive_question(buyer, "Canary about toys")
    tea.receive_question(neighbour, "Words of the neighbour")
    tea.owner.post(f"conversations/{about_tea}/notes", text="Note of the staff")
    with market.open_app(buyer) as inbox:
        inbox.call("registerDevice", platform="DEVICE_PLATFORM_APNS", token="ca" * 32)
    toys.operate("suspend")

    pages = export_buyer(market, buyer)

    assert {tea.name, toys.name} <= {page.get("site") for page in pages}
    for words in ("Canary about tea", "Canary about toys", "ca" * 32):
        assert words in str(pages)
    assert "neighbour" not in str(pages) and "Note of the staff" not in str(pages)
    assert market.send("POST", "operator/buyers:export", {"identityToken": buyer}).status == 400

    erased = market.post("operator/buyers:erase", buyerId=f"_platform:{buyer}")

    assert (erased["siteCount"], erased["conversationCount"]) == (2, 2)
    assert not any(words in str(export_buyer(market, buyer)) for words in ("Canary", "ca" * 32))
    assert "Canary" not in str(tea.owner.send("GET", f"conversations/{about_tea}/events").body)
    assert "neighbour" in str(export_buyer(market, neighbour))
    assert market.post("operator/buyers:erase", buyerId=buyer) == {}
