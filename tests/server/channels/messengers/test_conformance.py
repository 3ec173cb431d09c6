"""The promises that hold on every channel. Each test runs against each platform's fake."""

import re
import select
import socket
import threading
import time
from concurrent.futures import ThreadPoolExecutor

import pytest
from fake_platform import REJECTION_TEXT, SECRET_MARK, File, Incoming
from harness import MAX_FILE_BYTES, PICTURE, wait_until
from platforms import list_platforms
from platforms.telegram import Telegram

pytestmark = pytest.mark.usefixtures("connect")
AWKWARD_TEXT = 'Größe 你好 🙂 "a" & 1 < 2 + 100%'


def for_platforms(having="kind"):
    """Gives the test a `Channel` of each platform that has this property."""
    platforms = [platform for platform in list_platforms() if getattr(platform, having)]
    return lambda test: pytest.mark.together(pytest.mark.parametrize("channel", platforms)(test))


@pytest.fixture(scope="module", autouse=True)
def questions(frontdesk):
    choices = [{"name": name.lower(), "label": {"en": name}} for name in ["Order", "Refund"]]
    topic = {"name": "topic", "kind": "choice", "text": {"en": "About what?"}, "choices": choices}
    stars = {"name": "stars", "kind": "stars", "text": {"en": "How was it?"}}
    menu = [{"tag": "asked"}, {"ask": "topic"}]
    rules = [
        {"name": "menu", "on": "message", "when": {"text": ["menu"]}, "do": menu},
        {"name": "survey", "on": "resolved", "when": {"tag": ["asked"]}, "do": [{"ask": "stars"}]},
    ]
    with frontdesk.configured({"questions": [topic, stars], "rules": rules}):
        yield


def test_every_kind_of_channel_has_a_fake(frontdesk):
    kinds = frontdesk.call("GET", "/v1/channelKinds")["kinds"]
    assert {kind["kind"] for kind in kinds} == {platform.kind for platform in list_platforms()}


@for_platforms()
def test_texts_travel_both_ways_and_notes_stay_inside(channel):
    customer = channel.new_customer()
    customer.write(AWKWARD_TEXT)
    origin = customer.wait_for_text(AWKWARD_TEXT)["origin"]
    assert (origin["channel"], origin["sender"]) == (channel.name, customer.sender)
    channel.frontdesk.call("POST", f"{customer.path}/notes", {"text": "Only for the staff"})
    customer.wait_for_delivery(customer.reply(f"**Yes** {AWKWARD_TEXT}"), "sent")
    assert customer.sent_text() == f"Yes {AWKWARD_TEXT}"


@for_platforms()
def test_link_of_a_call_arrives_whole(channel):
    customer, call = channel.new_customer(), channel.frontdesk.call
    call("POST", f"{customer.path}:offerCall", {"text": "Join:\n\nhttps://desk.example/call/"})
    link = re.fullmatch(
        r"Join:\s+https://desk.example/call/#(\w+)", customer.wait_for_sent(1)[0].text
    )
    assert call("POST", "/v1/calls:sync", {"secret": link[1]})["agentName"]


@for_platforms()
def test_repeated_and_reordered_messages_are_stored_once_in_one_conversation(channel):
    sender, texts = channel.platform.new_sender(), ["Again", "Again", "Hello"]
    requests = [channel.platform.build_request(Incoming(sender, text)) for text in texts]
    with ThreadPoolExecutor(6) as pool:
        list(pool.map(channel.deliver, requests[::-1] * 2))
    customer = channel.find_customer(sender, "Hello")
    channel.frontdesk.call("POST", f"{customer.path}:resolve", {})
    channel.deliver(requests[0])
    assert not any("reopened" in event for event in customer.events())
    customer.write("Later")
    customer.wait_for_text("Later")
    assert any("reopened" in event for event in customer.events())
    assert sorted(customer.texts()) == [*texts, "Later"]
    assert channel.list_conversations() == [customer.conversation_id]


@for_platforms("forge")
def test_missing_or_wrong_signature_is_rejected(channel):
    customer = channel.new_customer()
    request = channel.platform.build_request(Incoming(customer.sender, "Signed"))
    assert {channel.post(forged).status for forged in channel.platform.forge(request)} == {403}
    # Frontdesk may pull a message from WeCom before its webhook arrives.
    assert channel.platform.kind == "wecom" or not customer.find_message("Signed")
    assert not channel.state().get("error")
    channel.deliver(request)
    customer.wait_for_text("Signed")


@for_platforms()
def test_secrets_are_required_and_never_shown(channel):
    frontdesk, kind = channel.frontdesk, channel.platform.kind
    kinds = frontdesk.call("GET", "/v1/channelKinds")["kinds"]
    fields = next(one["settings"] for one in kinds if one["kind"] == kind)
    for name in [field["name"] for field in fields if field["type"] == "secret"]:
        answer = frontdesk.send("POST", f"/v1/channels/{channel.name}", {"settings": {name: ""}})
        assert answer.status == 400
        assert channel.platform.settings()[name] not in str(channel.state())
    for path in ["/v1/configuration", "/v1/auditEntries"]:
        assert SECRET_MARK not in str(frontdesk.call("GET", path))


@for_platforms()
def test_unknown_kind_becomes_a_placeholder(channel):
    customer = channel.new_customer()
    customer.write(is_unknown=True)
    customer.write("Next")
    customer.wait_for_text("Next")
    assert customer.texts()[1].startswith("[Unsupported message")


@for_platforms()
def test_files_travel_both_ways(channel):
    customer = channel.new_customer()
    customer.write(file=File(PICTURE))
    [stored] = customer.wait_for_files()
    assert channel.frontdesk.send("GET", f"/v1/attachments/{stored['id']}").body == PICTURE
    for file in [File(PICTURE), File(b"%PDF-1.4 bill", "Größe.pdf", "application/pdf")]:
        customer.wait_for_delivery(customer.reply("", file), "sent")
        sent = customer.sent()[-1]
        arrived = sent.file or channel.platform.fetch_file(re.search(r"https://\S+", sent.text)[0])
        assert arrived.content == file.content


@for_platforms()
def test_large_file_is_rejected_and_its_text_stays(channel):
    customer = channel.new_customer()
    caption = "My sofa" if channel.platform.has_captions else ""
    customer.write(caption, file=File(PICTURE + bytes(MAX_FILE_BYTES)))
    customer.wait_for_text("the file is too large")
    assert customer.find_message(caption) and not channel.state().get("error")


@for_platforms()
def test_file_on_a_private_address_is_not_fetched(channel):
    customer = channel.new_customer()
    with socket.create_server(("127.0.0.2", 0)) as inner_server:
        customer.write(file=File(PICTURE, url=f"http://127.0.0.2:{inner_server.getsockname()[1]}/"))
        customer.wait_for_text("the address is not public")
        assert not select.select([inner_server], [], [], 0)[0]
    assert not channel.state().get("error")


@for_platforms()
def test_long_text_is_split_and_a_retry_repeats_no_part(channel):
    customer = channel.new_customer()
    words = [f"ö{number:04}" for number in range(channel.platform.max_text // 4)]
    channel.platform.faults[customer.sender] = [None, "outage"]
    customer.wait_for_delivery(customer.reply(" ".join(words)), "sent")
    assert customer.sent_text().split() == words


@for_platforms()
def test_rate_limit_delays_replies_and_keeps_their_order(channel):
    customer, attempts = channel.new_customer(), []
    channel.platform.before_send = lambda: attempts.append(time.monotonic())
    channel.platform.faults[customer.sender] = ["rate"]
    customer.reply("First")
    customer.wait_for_delivery(customer.reply("Second"), "sent")
    assert customer.sent_text().split() == ["First", "Second"]
    assert attempts[1] - attempts[0] > 0.9 and not channel.state().get("error")


@for_platforms()
def test_lost_answer_repeats_a_reply_only_if_the_platform_cannot_reject_it(channel):
    customer = channel.new_customer()
    channel.platform.faults[customer.sender] = ["lost_answer"]
    customer.reply("First")
    customer.wait_for_sent(1)
    customer.write("Meanwhile")
    customer.wait_for_delivery(customer.reply("Second"), "sent")
    repeats = [] if channel.platform.rejects_repeats else ["First"]
    assert customer.sent_text().split() == ["First", *repeats, "Second"]


@for_platforms()
def test_final_rejection_is_shown_and_not_retried(channel):
    customer, platform = channel.new_customer(), channel.platform
    reasons = {"unreachable": 1, "window": platform.window_seconds, "allowance": platform.allowance}
    for reason in filter(reasons.get, reasons):
        platform.faults[customer.sender] = [reason]
        report = customer.wait_for_delivery(customer.reply("Refused"), "failed")
        assert REJECTION_TEXT in report["reason"]
        assert (report["problem"] == "rejected") == (reason == "unreachable")
        customer.wait_for_text(customer.write(f"After {reason}").text)
    customer.wait_for_delivery(customer.reply("Accepted"), "sent")
    assert customer.sent_text() == "Accepted" and not channel.state().get("error")


@for_platforms("window_seconds")
def test_late_reply_waits_until_the_customer_writes(channel):
    customer = channel.new_customer(at=int(time.time()) - channel.platform.window_seconds - 60)
    seq = customer.reply("Late")
    assert customer.wait_for_delivery(seq, "waiting")["problem"] == "window_closed"
    assert not customer.sent()
    customer.write("Anybody there?")
    customer.wait_for_delivery(seq, "sent")
    assert customer.sent_text() == "Late"


@for_platforms("window_seconds")
def test_late_reply_undoes_its_resolve(channel):
    customer = channel.new_customer(at=int(time.time()) - channel.platform.window_seconds - 60)
    customer.reply("Late")
    channel.frontdesk.call("POST", f"{customer.path}:resolve", {})
    customer.wait_until(lambda: any("reopened" in event for event in customer.events()))


@for_platforms("allowance")
def test_last_two_messages_of_the_allowance_are_kept_for_people(channel):
    customer, allowance = channel.new_customer(), channel.platform.allowance
    for state in ["sent"] * (allowance - 2) + ["failed"]:
        customer.wait_for_delivery(customer.reply("Automatic", as_bot=True), state)
    for state in ["sent", "sent", "waiting"]:
        customer.wait_for_delivery(customer.reply(f"This is {state}"), state)
    assert len(customer.sent()) == allowance
    customer.write("Go on")
    assert customer.wait_for_sent(allowance + 1)[-1].text == "This is waiting"


@for_platforms()
def test_question_and_survey_are_answered_by_button_or_number(channel):
    customer = channel.new_customer()

    def choose(question, number):
        if question.buttons:
            customer.write(button=question.buttons[number - 1], question=question)
        else:
            customer.write(str(number))

    customer.write("menu")
    [question] = customer.wait_for_sent(1)
    assert bool(question.buttons) == channel.platform.has_buttons
    assert "Refund" in (question.buttons[1][0] if question.buttons else question.text)
    choose(question, 2)
    assert customer.wait_until(lambda: customer.messages()[-1].get("answer"))["value"] == "refund"
    channel.frontdesk.call("POST", f"{customer.path}:resolve", {})
    choose(customer.wait_for_sent(2)[-1], 4)
    assert customer.wait_until(lambda: customer.messages()[-1].get("answer"))["value"] == "4"
    assert not any("reopened" in event for event in customer.events())


@for_platforms()
def test_revoked_token_raises_the_alarm_and_replies_wait_for_the_repair(channel):
    customer = channel.new_customer()
    channel.platform.revoke_token()
    seq = customer.reply("Patience")
    assert customer.wait_for_delivery(seq, "delayed")["problem"] == "channel_broken"
    for error in [wait_until(lambda: channel.state().get("error")), channel.test()["error"]]:
        assert REJECTION_TEXT in error and SECRET_MARK not in error
    assert not channel.save().get("error")
    customer.wait_for_delivery(seq, "sent")
    assert customer.sent_text() == "Patience"
    customer.wait_for_text(customer.write("Same conversation").text)


@for_platforms()
def test_error_of_an_unreachable_platform_has_no_secret(channel):
    customer = channel.new_customer()
    channel.platform.close()
    assert SECRET_MARK not in str(customer.wait_for_delivery(customer.reply("Hello?"), "delayed"))
    assert SECRET_MARK not in channel.test()["error"]


def test_rejections_for_three_customers_break_the_account(connect):
    channel = connect(Telegram)
    one, two, three = [channel.new_customer() for _ in range(3)]
    for customer in [one, one, one, two]:
        channel.platform.faults[customer.sender] = ["unreachable"]
        customer.wait_for_delivery(customer.reply("Lost"), "failed")
    assert not channel.state().get("error")

    channel.platform.faults[three.sender] = ["unreachable"] * 99
    three.wait_for_delivery(seq := three.reply("Waits"), "delayed")
    assert REJECTION_TEXT in channel.test()["error"]

    channel.platform.faults.clear()
    three.wait_for_delivery(seq, "sent")
    assert not channel.state().get("error")


def test_database_has_no_readable_secret(connect, frontdesk):
    for platform in list_platforms():
        connect(platform)
    for file in (frontdesk.folder / "data").rglob("*"):
        assert not file.is_file() or SECRET_MARK.encode() not in file.read_bytes(), file


def test_slow_platform_delays_no_other_channel(connect):
    slow, other, release = connect(Telegram), connect(Telegram).new_customer(), threading.Event()
    slow.platform.before_send = release.wait
    for _ in range(40):
        slow.deliver(slow.platform.build_request(Incoming(slow.platform.new_sender(), "Hello")))
    wait_until(lambda: len(slow.list_conversations()) == 40)
    for id in slow.list_conversations():
        slow.frontdesk.call("POST", f"/v1/conversations/{id}/messages", {"text": "Stuck"})
    started = time.monotonic()
    other.wait_for_delivery(other.reply("Quick"), "sent")
    # A call to the slow platform ends after 10 s.
    assert time.monotonic() - started < 5
    release.set()
    wait_until(lambda: len({sent.recipient for sent in slow.platform.sent}) == 40)
