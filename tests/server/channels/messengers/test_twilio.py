"""Twilio's own cases: the signed address, missed webhooks, receipts and calls."""

import json
import time
from xml.etree.ElementTree import canonicalize, fromstring

from fake_platform import File, Incoming, Request, new_secret
from harness import PICTURE, wait_until
from platforms.twilio import OWN_NUMBER, Twilio
from twilio.request_validator import HMAC_SHA256, SIGNATURE_SETTINGS_HEADER
from twilio.twiml.voice_response import VoiceResponse

CALLER, OFFICE = "+15550111", "+15550122"


def ring(channel, url=None, **fields):
    """Returns the instructions for a call."""
    fields = {"CallSid": "CA1", "From": CALLER} | fields
    return channel.post(channel.platform.sign(fields, url)).body.decode()


def test_signature_covers_the_public_address(connect):
    channel = connect(Twilio, signing_key=(key := new_secret()))
    fake, message = channel.platform, Incoming(CALLER, "Hello")
    inner = fake.build_request(message, url=fake.behind_proxy(fake.webhook_url))
    assert channel.post(inner).status == 403
    channel.deliver(fake.build_request(message, url=fake.webhook_url.replace("/v1/", ":443/v1/")))
    shared = fake.build_request(message, key=key, algorithm=HMAC_SHA256)
    shared.headers[SIGNATURE_SETTINGS_HEADER] = f"key=shared_1,algorithm={HMAC_SHA256}"
    channel.deliver(shared)


def test_number_proves_nobody_and_a_large_form_is_not_parsed(connect):
    customer = connect(Twilio).new_customer()
    assert customer.messages()[0]["origin"]["senderCheck"] == "SENDER_CHECK_UNVERIFIED"
    assert customer.channel.post(Request(b"a&" * 20_000)).status == 400


def test_number_must_belong_to_the_account(connect):
    assert "has no number 555 0100" in connect(Twilio).save(phone_number="555 0100")["error"]


def test_messages_without_a_webhook_are_fetched_after_a_restart(connect, frontdesk):
    customer = connect(Twilio).new_customer(CALLER)
    picture = Incoming(CALLER, "Photo", customer.platform.add_file(File(PICTURE)))
    old = Incoming(CALLER, "Before the channel", at=int(time.time()) - 60)
    customer.platform.listed = [Incoming(CALLER, "New"), customer.greeting, picture, old]
    frontdesk.restart()
    customer.wait_for_files()
    assert [text.split()[0] for text in customer.texts() if text] == ["Hello", "New", "Photo"]


def test_receipt_is_no_message(connect):
    customer = connect(Twilio).new_customer(CALLER)
    for status, state in [("delivered", "delivered"), ("undelivered", "failed")]:
        customer.wait_for_delivery(seq := customer.reply("Hello"), "sent")
        fields = {"MessageSid": "SM1", "MessageStatus": status, "From": OWN_NUMBER, "To": CALLER}
        url = customer.sent()[-1].raw["StatusCallback"]
        customer.channel.deliver(customer.platform.sign(fields | {"ErrorCode": "30006"}, url))
        report = customer.wait_for_delivery(seq, state)
    assert "30006" in report["reason"] and len(customer.channel.list_conversations()) == 1


def test_receipt_of_an_unregistered_number_breaks_the_channel(connect):
    customer = connect(Twilio).new_customer(CALLER)
    customer.wait_for_delivery(customer.reply("Hello"), "sent")
    fields = {"MessageSid": "SM1", "MessageStatus": "failed", "To": CALLER, "ErrorCode": "30034"}
    url = customer.sent()[-1].raw["StatusCallback"]
    customer.channel.deliver(customer.platform.sign(fields, url))
    assert "30034" in customer.channel.test()["error"]


def test_call_is_forwarded_only_in_opening_hours(connect, frontdesk):
    channel, expected = connect(Twilio, forward_to=OFFICE), VoiceResponse()
    action = fromstring(ring(channel))[0].get("action")
    expected.dial(OFFICE, action=action, timeout=20)
    assert canonicalize(ring(channel)) == canonicalize(str(expected))
    assert "<Hangup" in ring(channel, action, DialCallStatus="completed")
    assert "<Record" in ring(channel, action, DialCallStatus="no-answer")
    queues = json.loads(frontdesk.call("GET", "/v1/configuration")["json"])["queues"]
    closed = [queue | {"hours": "later"} for queue in queues]
    day = time.strftime("%a", time.gmtime(time.time() + 3 * 86_400)).lower()
    calendar = {"name": "later", "zone": "UTC", "week": {day: ["09:00-17:00"]}}
    with frontdesk.configured({"calendars": [calendar], "queues": closed}):
        wait_until(lambda: "<Record" in ring(channel))


def test_unanswered_call_becomes_a_voice_message(connect):
    channel, expected = connect(Twilio, voice_greeting="Tom & <Jo>"), VoiceResponse()
    record = fromstring(ring(channel))[1]
    action, callback = record.get("action"), record.get("recordingStatusCallback")
    expected.say("Tom & <Jo>", language="en-US")
    expected.record(action=action, max_length=180, recording_status_callback=callback)
    assert canonicalize(ring(channel)) == canonicalize(str(expected))
    assert "<Hangup" in ring(channel, action)
    url = channel.platform.add_file(File(b"ID3\x04" + bytes(99), media_type="audio/mpeg")).url
    recording = {"RecordingStatus": "completed", "RecordingSid": "RE1", "RecordingUrl": url}
    ring(channel, callback, From="", **recording)
    customer = channel.find_customer(CALLER, "[Missed call]")
    [file] = customer.wait_for_files()
    assert "audio/mpeg" in file.values() and customer.texts().count("[Missed call]") == 1


def test_hidden_callers_stay_apart_and_get_no_sms(connect):
    channel = connect(Twilio)
    for index, caller in enumerate(["Anonymous", "+266696687"] * 2):
        ring(channel, CallSid=f"CA{index}", From=caller)
    wait_until(lambda: len(channel.list_conversations()) == 4)
    customer = channel.find_customer("", "[Missed call]")
    assert "hidden" in customer.wait_for_delivery(customer.reply("Hello"), "failed")["reason"]


def test_released_number_gets_no_reply_for_its_former_owner(connect):
    channel = connect(Twilio)
    former = channel.new_customer()
    call = channel.frontdesk.call
    path = f"/v1/customers/{call('GET', former.path)['conversation']['visitor']['id']}"
    release = {"removeAddresses": call("GET", path)["addresses"], "releaseRemovedAddresses": True}

    call("PATCH", path, release)
    current = channel.new_customer(former.sender)
    report = former.wait_for_delivery(former.reply("Private"), "failed")
    current.wait_for_delivery(current.reply("Welcome"), "sent")

    assert report["problem"] == "recipient_changed"
    assert current.sent_text() == "Welcome"
    assert "addresses" not in call("GET", path)
