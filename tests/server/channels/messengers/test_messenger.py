"""The own cases of Messenger and Instagram, and the address check that WhatsApp shares."""

import time
from concurrent.futures import ThreadPoolExecutor, wait
from datetime import datetime

import pytest
from fake_platform import REJECTION_TEXT, File, Request, new_secret
from harness import PICTURE, wait_until
from platforms.messenger import Instagram, Messenger, build_event
from platforms.meta import DAY
from platforms.whatsapp import WhatsApp


def notify(customer, **content):
    customer.channel.deliver(customer.platform.sign_events(build_event(customer.sender, **content)))


@pytest.mark.parametrize("platform", [WhatsApp, Messenger, Instagram])
def test_wrong_app_secret_fails_the_test(connect, platform):
    assert REJECTION_TEXT in connect(platform).save(app_secret="mistyped")["error"]


@pytest.mark.parametrize("platform", [WhatsApp, Messenger, Instagram])
def test_reply_waits_after_the_app_secret_has_changed(connect, platform):
    channel = connect(platform)
    customer = channel.new_customer()
    channel.platform.app_secret = new_secret()

    seq = customer.reply("Patience")

    assert customer.wait_for_delivery(seq, "delayed")["problem"] == "channel_broken"
    assert not channel.save().get("error")
    customer.wait_for_delivery(seq, "sent")


@pytest.mark.parametrize("has_received", [False, True])
def test_wrong_signature_shows_in_health_until_the_secret_fits(connect, frontdesk, has_received):
    def is_shown():
        entries = frontdesk.call("GET", "/v1/health")["entries"]
        return any(one["kind"] == "signature" and one["name"] == channel.name for one in entries)

    channel = connect(Instagram)
    if has_received:
        channel.new_customer()

    assert channel.post(Request(b"{}")).status == 403
    assert is_shown() != has_received
    channel.new_customer()
    assert not is_shown()


@pytest.mark.parametrize("platform", [WhatsApp, Messenger, Instagram])
def test_address_check_needs_the_verify_token(connect, platform):
    def check(token):
        query = {"hub.mode": "subscribe", "hub.verify_token": token, "hub.challenge": "4711"}
        return channel.post(Request(query=query, method="GET"))

    channel = connect(platform)
    assert check(channel.state()["settings"]["verify_token"]).body == b"4711"
    assert check("").status == check("guessed").status == 403


@pytest.mark.parametrize("platform", [Messenger, Instagram])
def test_only_foreign_echoes_are_shown_and_none_is_sent_again(connect, platform):
    customer = connect(platform).new_customer()

    def build_echo():
        sent = customer.sent()[-1]
        message = sent.raw["message"] | {"is_echo": True, "mid": f"m_{sent.number}"}
        return customer.platform.sign_events(build_event(customer.sender, message=message))

    with ThreadPoolExecutor() as pool:
        # The echo overtakes the answer that has the message's id.
        customer.platform.after_send = lambda: wait(
            [pool.submit(customer.channel.post, build_echo())], 0.5
        )
        customer.wait_for_delivery(customer.reply("Ours"), "sent")
    customer.platform.after_send = lambda: None
    customer.channel.deliver(build_echo())
    notify(customer, message={"is_echo": True, "mid": "m_foreign", "text": "Foreign"})
    customer.wait_for_delivery(customer.reply("Last"), "sent")
    assert customer.texts()[1:] == ["Ours", "Foreign", "Last"]
    assert customer.sent_text() == "Ours\nLast"


@pytest.mark.parametrize(
    ("platform", "may_read_account"), [(Messenger, True), (Messenger, False), (Instagram, True)]
)
def test_message_to_another_account_of_the_app_is_dropped(
    connect, monkeypatch, platform, may_read_account
):
    monkeypatch.setattr(platform, "may_read_account", may_read_account)
    channel = connect(platform)
    event = build_event("555", message={"mid": "m_other", "text": "For the other page"})

    channel.deliver(channel.platform.sign_events(event, account="2000"))
    customer = channel.new_customer()

    assert channel.list_conversations() == [customer.conversation_id]


def test_receipt_covers_a_message_or_all_until_a_time(connect):
    customer = connect(Messenger).new_customer()
    first, second = customer.reply("First"), customer.reply("Second")
    customer.wait_for_delivery(second, "sent")
    notify(customer, read={"watermark": (customer.greeting.at - 60) * 1000})
    notify(customer, delivery={"watermark": int(time.time() * 1000)})
    assert customer.delivery(first) == customer.delivery(second) == "delivered"
    notify(customer, read={"mid": f"m_{customer.sent()[0].number}"})
    assert (customer.delivery(first), customer.delivery(second)) == ("read", "delivered")


def test_only_a_persons_late_reply_has_a_tag(connect):
    channel = connect(Messenger, human_agent=True)
    today, late, lost = [channel.new_customer(at=int(time.time()) - n * DAY) for n in (0, 2, 8)]
    late.wait_for_delivery(late.reply("Automatic", as_bot=True), "failed")
    for customer, state in [(today, "sent"), (late, "sent"), (lost, "waiting")]:
        customer.wait_for_delivery(customer.reply("Personal"), state)
    tags = [(sent.raw["messaging_type"], sent.raw.get("tag")) for sent in channel.platform.sent]
    assert tags == [("RESPONSE", None), ("MESSAGE_TAG", "HUMAN_AGENT")]


def test_batch_with_a_reaction_a_story_and_an_edit_is_shown_as_text(connect):
    customer = connect(Instagram).new_customer()
    story = {"type": "story_mention", "payload": {"url": "https://a.example"}}
    contents = [
        {"reaction": {"mid": "m_1", "action": "react", "emoji": "👍"}},
        {"message": []},
        {"message": {"mid": "m_1", "attachments": [story]}},
        {"message_edit": {"mid": "m_1", "text": "Blue", "num_edit": 1}},
    ]
    events = [build_event(int(customer.sender), **content) for content in contents]
    customer.channel.deliver(customer.platform.sign_events(*events))
    assert customer.texts()[1:] == ["[Reaction] 👍", "[Story] https://a.example", "[Edited] Blue"]
    assert "'Ada'" in str(customer.events())


def test_unsent_picture_disappears_with_its_file(connect, frontdesk):
    customer = connect(Instagram).new_customer()
    picture = customer.write("Private", file=File(PICTURE))
    [file] = customer.wait_for_files()
    notify(customer, message={"mid": f"m_{picture.number}", "is_deleted": True})
    wait_until(lambda: frontdesk.send("GET", f"/v1/attachments/{file['id']}").status == 404)
    customer.channel.deliver(customer.platform.build_request(picture))
    assert "".join(customer.texts()) == customer.greeting.text


def test_idle_instagram_renews_its_token_with_the_renewed_one(connect, monkeypatch):
    monkeypatch.setattr(Instagram, "token_seconds", 10)
    fake = connect(Instagram).platform
    wait_until(lambda: any(call.query.get("access_token") in fake.renewals for call in fake.calls))


def test_instagram_works_with_a_token_that_is_too_young_to_renew(connect, monkeypatch):
    monkeypatch.setattr(Instagram, "token_seconds", None)
    customer = connect(Instagram).new_customer()
    customer.wait_for_delivery(customer.reply("Hello"), "sent")


def find_token_warning(channel):
    entries = channel.frontdesk.call("GET", "/v1/health")["entries"]
    warnings = [one for one in entries if one["kind"] == "channel_token"]
    return next((one for one in warnings if one["name"] == channel.name), {})


def read_days_left(warning):
    return round((datetime.fromisoformat(warning["expiresAt"]).timestamp() - time.time()) / DAY)


def test_rejected_renewal_warns_until_a_new_token_is_renewed(connect, monkeypatch):
    monkeypatch.setattr(Instagram, "token_seconds", None)
    channel = connect(Instagram)

    warning = find_token_warning(channel)
    assert (warning["state"], read_days_left(warning)) == ("expiring", 60)
    assert REJECTION_TEXT in warning["error"]

    channel.platform.token_seconds = 60 * DAY
    channel.platform.token = new_secret()
    channel.save()
    assert not find_token_warning(channel)


def test_rejected_renewal_names_the_end_of_the_last_renewed_token(connect, monkeypatch):
    monkeypatch.setattr(Instagram, "token_seconds", 30)
    channel = connect(Instagram)

    channel.platform.token_seconds = None

    wait_until(lambda: find_token_warning(channel).get("error"))
    assert read_days_left(find_token_warning(channel)) == 0


@pytest.mark.parametrize("platform", [WhatsApp, Messenger])
def test_temporary_token_warns_with_its_date(connect, platform):
    channel = connect(platform)
    assert not find_token_warning(channel)

    channel.platform.token_expires_at = int(time.time()) + 5 * DAY
    channel.test()
    assert read_days_left(find_token_warning(channel)) == 5

    channel.platform.token_expires_at = 0
    channel.test()
    assert not find_token_warning(channel)


def test_message_keeps_its_ad_and_its_quotation(connect):
    customer = connect(Messenger).new_customer()
    ad = {"ad_id": "7", "ads_context_data": {"ad_title": "Sale"}}

    notify(customer, message={"mid": "m_ad", "text": "How much?", "referral": ad})
    notify(customer, message={"mid": "m_again", "text": "Well?", "reply_to": {"mid": "m_ad"}})

    first, second = [event for event in customer.events() if "message" in event][-2:]
    assert first["message"]["origin"]["referral"]["title"] == "Sale"
    assert second["message"]["origin"]["quotedSeq"] == first["seq"]
