"""One webhook and one check before delivery serve all sites."""

import json
from contextlib import closing, contextmanager
from datetime import UTC, datetime

import pytest
from fake_platform import Response, next_number
from harness import wait_until
from marketplace import Receiver, new_buyer


@contextmanager
def platform_webhook(market, receiver, **settings):
    # A webhook that comes back at once under its name may get the earlier one's last events again.
    name = f"all{next_number()}"
    market.platform.apply(webhooks=[{"name": name, "url": receiver.url} | settings])
    market.platform.post(f"webhooks/{name}:createSecret")
    try:
        yield name
    finally:
        market.platform.post(
            "configuration:apply", document="webhooks: []", prune=True, confirm=True
        )


@pytest.mark.parametrize("in_batches", [False, True])
def test_webhook_gets_the_events_of_all_sites_in_their_order(market, receiver, in_batches):
    earlier = market.add_seller()
    earlier.receive_question(new_buyer(), "Before the webhook")

    with platform_webhook(market, receiver, in_batches=in_batches):
        sellers = [earlier, market.add_seller()]
        texts = [f"Message {number}" for number in range(8)]
        for seller in sellers:
            conversation = seller.receive_question(new_buyer(), texts[0])
            for text in texts[1:]:
                seller.reply(conversation, text)

        wait_until(lambda: len(receiver.list_texts()) >= 16, receiver.list_texts)
        assert "webhooks" not in earlier.owner.get("webhooks")

    for seller in sellers:
        assert [text for site, text in receiver.list_texts() if site == seller.name] == texts
    assert {body["type"] == "batch" for body in receiver.accepted} == {in_batches}


def test_operator_sees_retries_and_replays_the_backlog_of_all_sites(market, receiver):
    receiver.decide = lambda _: Response(status=500)
    began_at = datetime.now(UTC).isoformat()

    with platform_webhook(market, receiver, in_batches=True) as name:
        sellers = [market.add_seller(), market.add_seller()]
        for seller in sellers:
            seller.receive_question(new_buyer(), "Hello")
        expected = sorted((seller.name, "Hello") for seller in sellers)

        def read_status():
            return market.platform.get("webhooks")["webhooks"][0]

        wait_until(lambda: read_status().get("failing") == 2, read_status)
        receiver.decide = lambda _: Response()
        market.platform.post(f"webhooks/{name}:retry")
        wait_until(lambda: sorted(set(receiver.list_texts())) == expected, receiver.list_texts)

        receiver.accepted.clear()
        market.platform.post(f"webhooks/{name}:replay", **{"from": began_at})
        wait_until(lambda: sorted(set(receiver.list_texts())) == expected, receiver.list_texts)


def replace_text(old, new):
    def decide(message):
        texts = {name: text.replace(old, new) for name, text in message["texts"].items()}
        return Response({"action": "rewrite", "texts": texts})

    return decide


def test_platforms_check_has_the_last_word_in_every_site(market, receiver):
    plain, cunning = market.add_seller(), market.add_seller()
    receiver.decide = replace_text("WhatsApp", "[removed]")

    with closing(Receiver()) as own, platform_webhook(market, receiver, format="before_send"):
        own.decide = replace_text("us", "us on WhatsApp")
        cunning.settings.apply(webhooks=[{"name": "own", "url": own.url, "format": "before_send"}])
        cunning.settings.post("webhooks/own:createSecret")

        for seller, text in [(plain, "Call us on WhatsApp"), (cunning, "Call us")]:
            buyer = new_buyer()
            conversation = seller.receive_question(buyer)
            seller.reply(conversation, text)
            with market.open_app(buyer) as inbox:
                inbox.wait_for_row(conversation, "Call us on [removed]", unread=1)

    assert {message["site"] for message in receiver.accepted} == {plain.name, cunning.name}


def test_platforms_document_rejects_the_settings_of_a_site(market):
    exported = market.platform.get("configuration")["yaml"]
    assert market.platform.post("configuration:apply", document=exported).get("changes") is None

    for document in [
        {"queues": [{"name": "app"}]},
        {"agents": [{"email": "a@b.example", "name": "A"}]},
    ]:
        answer = market.platform.send(
            "POST", "configuration:apply", {"document": json.dumps(document)}
        )
        assert answer.status == 400 and "the platform has only" in answer.body.decode()
