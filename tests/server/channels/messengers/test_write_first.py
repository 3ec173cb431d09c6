"""The staff writes first on WhatsApp and by SMS, and customers opt out."""

import time

import pytest
from fake_platform import Incoming, next_number
from harness import Channel, Customer, Frontdesk
from platforms.telegram import Telegram
from platforms.twilio import OWN_NUMBER, Twilio
from platforms.whatsapp import WhatsApp, build_change, build_event

TEXT = "Your sofa is ready."


@pytest.fixture
def whatsapp(connect):
    channel = connect(WhatsApp)
    body = {"type": "BODY", "text": "Your {{1}} is ready."}
    channel.platform.templates = [{"name": "ready", "language": "en_US", "components": [body]}]
    return channel


def try_writing(channel, to, **fields):
    request = {"kind": "FIRST_MESSAGE_KIND_MESSENGER", "channel": channel.name, "to": to}
    return channel.frontdesk.send("POST", "/v1/conversations", request | {"text": TEXT} | fields)


def write_first(channel, to, address=None, **fields):
    answer = try_writing(channel, to, **fields)
    assert answer.status == 200, answer.body
    customer = Customer(channel, address or to, answer.json()["conversationId"])
    customer.wait_for_delivery(2, "sent")
    return customer


def export_customers(frontdesk):
    return frontdesk.call("POST", "/v1/records:export", {"kind": "RECORD_KIND_CUSTOMERS"})


def resolve(customer):
    customer.frontdesk.call("POST", f"{customer.path}:resolve", {})


def record_path(customer):
    return f"/v1/customers/{customer.events()[0]['by']['id']}"


def write_with_number(channel, user, number, text):
    event = build_event(user, "text", {"body": text}) | {"from": number}
    channel.deliver(channel.platform.sign_changes(build_change(user, messages=[event])))
    return channel.find_customer(user, text)


def test_sms_goes_once_and_its_reply_continues_the_conversation(connect):
    channel = connect(Twilio)
    request_id = str(next_number())
    for _ in range(2):
        customer = write_first(channel, "+1 (555) 020-0001", "+15550200001", requestId=request_id)

    customer.wait_for_text(customer.write("When can I come?").text)
    customer.wait_for_delivery(customer.reply("Today"), "sent")

    assert customer.sent_text() == f"{TEXT}\nToday"
    second = try_writing(channel, customer.sender)
    assert second.status == 409 and customer.conversation_id in second.body.decode()


def test_bad_first_message_starts_nothing(connect, whatsapp):
    assert b"invalid_phone_number" in try_writing(whatsapp, "0151 234567").body
    for text in ["Hello", "Your {{1}} is ready."]:
        assert b"needs_template" in try_writing(whatsapp, "+15550200002", text=text).body
    assert try_writing(connect(Telegram), "+15550200002").status == 409
    assert not whatsapp.list_conversations()


def test_stop_outlasts_an_erasure_and_only_start_ends_it(connect, frontdesk):
    channel = connect(Twilio)
    customer = write_first(channel, "+15550200003")
    old_start = customer.write("START")
    customer.write("Stop.")
    channel.deliver(channel.platform.build_request(old_start))
    customer.write("I mean it")

    assert customer.wait_for_delivery(customer.reply("Why?"), "failed")["problem"] == "opted_out"
    assert frontdesk.call("GET", f"{customer.path}/replyWindow")["isOptedOut"]
    resolve(customer)
    frontdesk.call("POST", f"{record_path(customer)}:erase", {})
    assert "5550200003" not in str(frontdesk.send("GET", f"{customer.path}/events").body)
    other = connect(Twilio)
    assert b"recipient_opted_out" in try_writing(other, "001 555 020 0003").body

    channel.deliver(channel.platform.build_request(Incoming(customer.sender, "start")))
    write_first(other, customer.sender)


def test_export_carries_opt_outs_to_another_installation(connect, whatsapp, frontdesk, tmp_path):
    sms = connect(Twilio)
    for number in ["+15550200021", "+15550200022"]:
        write_first(sms, number).write("STOP")
    write_first(sms, "+15550200023")
    write_with_number(whatsapp, "US.24", "15550200024", "STOP")

    page = export_customers(frontdesk)

    with (
        Frontdesk(tmp_path) as copy,
        Channel(copy, Twilio) as new_sms,
        Channel(copy, WhatsApp) as new_whatsapp,
    ):
        new_whatsapp.platform.templates = whatsapp.platform.templates
        new_sms.deliver(new_sms.platform.build_request(Incoming("+15550200022", "START")))
        copy.call("POST", "/v1/records:import", {"records": page["records"]})

        assert b"recipient_opted_out" in try_writing(new_sms, "+15550200021").body
        assert b"recipient_opted_out" not in try_writing(new_sms, "+15550200022").body
        write_first(new_sms, "+15550200023")
        assert b"recipient_opted_out" in try_writing(new_whatsapp, "+15550200024").body
        customer = new_whatsapp.new_customer("US.24")
        offer = customer.reply("Buy more", as_bot=True)
        assert customer.wait_for_delivery(offer, "failed")["problem"] == "opted_out"


def test_imported_opt_outs_are_read_as_typed_or_rejected(connect, frontdesk):
    def import_customer(name, *opt_outs):
        customer = {"customer": {"email": f"{name}@customer.test"}, "optOuts": opt_outs}
        answer = frontdesk.call("POST", "/v1/records:import", {"records": [{"customer": customer}]})
        return answer["results"][0]

    email = {"address": "Quiet@customer.test"}
    import_customer("quiet", email, {"address": "+1 (555) 020-0025", "channel": "twilio"})
    unknown = import_customer("loud", {"address": "+15550200026", "channel": "pigeon"})

    assert b"recipient_opted_out" in try_writing(connect(Twilio), "+15550200025").body
    assert "the channel email" in str(unknown)
    records = export_customers(frontdesk)["records"]
    opt_outs = [one for record in records for one in record["customer"].get("optOuts", [])]
    assert {"address": "quiet@customer.test", "channel": "email"} in opt_outs
    assert "loud@" not in str(records)


def test_stop_and_start_leave_a_conversation_resolved(connect):
    customer = connect(Twilio).new_customer()
    resolve(customer)

    customer.write("STOP")
    customer.write("Start")
    customer.wait_for_text("Start")

    assert not any("reopened" in event for event in customer.events())


def test_spammer_in_a_messenger_reopens_nothing(connect, frontdesk):
    customer = connect(Telegram).new_customer()
    frontdesk.call("POST", f"{customer.path}:markSpam", {})

    customer.write("Well?")
    customer.wait_for_text("Well?")

    assert not any("reopened" in event for event in customer.events())


def test_repeated_request_with_an_old_opt_in_ends_no_opt_out(connect):
    channel = connect(Twilio)
    number = "+15550200011"

    def sign_keyword(kind):
        fields = {"MessageSid": f"SM{next_number()}", "From": number, "Body": "Our own keyword"}
        return channel.platform.sign(fields | {"To": OWN_NUMBER, "OptOutType": kind})

    old_start = sign_keyword("START")
    for request in [old_start, sign_keyword("STOP"), old_start]:
        channel.deliver(request)
    assert b"recipient_opted_out" in try_writing(channel, number).body

    channel.deliver(sign_keyword("START"))
    assert b"recipient_has_conversation" in try_writing(channel, number).body


def test_stop_does_not_wait_behind_a_flood(tmp_path):
    limit = {"GATEWAY__LIMITS__PERSON_CHANNEL_MESSAGES_PER_HOUR": "1"}
    with Frontdesk(tmp_path, **limit) as server, Channel(server, Twilio) as channel:
        customer = write_first(channel, "+15550200012")
        for text in ["Leave me alone"] * 4 + ["STOP"]:
            customer.write(text)

        assert not customer.find_message("STOP")
        assert b"recipient_opted_out" in try_writing(channel, customer.sender).body


def test_user_id_replaces_the_number_once(whatsapp, frontdesk):
    first = write_first(whatsapp, "+52 55 0200 0004", "525502000004")
    [sent] = first.sent()
    assert sent.raw["template"]["name"] == "ready"
    number = "5215502000004"
    status = {"status": "delivered", "recipient_id": number, "recipient_user_id": "MX.1"}
    status["id"] = f"wamid.{sent.number}"
    whatsapp.deliver(whatsapp.platform.sign_changes(build_change("MX.1", statuses=[status])))
    first.wait_for_delivery(2, "delivered")

    next_owner = write_with_number(whatsapp, "MX.2", number, "Who is this?")
    recipient = write_with_number(whatsapp, "MX.1", number, "When can I come?")
    recipient.reply("Today")

    assert first.conversation_id == recipient.conversation_id != next_owner.conversation_id
    assert recipient.wait_for_sent(1)[0].text == "Today"
    addresses = frontdesk.call("GET", record_path(first))["addresses"]
    assert [one["address"] for one in addresses] == ["MX.1"]


def test_number_finds_the_customer_behind_a_user_id(whatsapp, frontdesk):
    known = write_with_number(whatsapp, "US.5", "15550200005", "Where is my sofa?")
    assert b"recipient_has_conversation" in try_writing(whatsapp, "+15550200005").body

    for text in ["When can I come?", "And where?"]:
        resolve(known)
        first = write_first(whatsapp, "+15550200005")
        replied = write_with_number(whatsapp, "US.5", "15550200005", text)

        assert replied.conversation_id == first.conversation_id
        assert frontdesk.call("GET", record_path(first)) == frontdesk.call(
            "GET", record_path(known)
        )
        known = replied


def test_stop_on_whatsapp_allows_only_replies_to_a_later_question(whatsapp, frontdesk):
    customer = write_with_number(whatsapp, "US.6", "15550200006", "STOP")
    assert customer.wait_for_delivery(customer.reply("Why?"), "failed")["problem"] == "opted_out"

    customer.write("Where is my sofa?")
    customer.wait_for_delivery(customer.reply("On its way"), "sent")
    customer.wait_for_delivery(customer.reply("Buy more", as_bot=True), "failed")

    template = {"text": TEXT, "isTemplate": True}
    seq = frontdesk.call("POST", f"{customer.path}/messages", template)["seq"]
    assert customer.wait_for_delivery(seq, "failed")["problem"] == "opted_out"
    for to in ["US.6", "+15550200006"]:
        assert b"recipient_opted_out" in try_writing(whatsapp, to).body


def test_latest_preference_in_whatsapp_holds(whatsapp):
    for value, age, status in [("stop", 60, 409), ("resume", 90, 409), ("resume", 30, 200)]:
        preference = {"wa_id": "15550200007", "value": value, "timestamp": int(time.time()) - age}
        change = build_change("15550200007", user_preferences=[preference])
        whatsapp.deliver(whatsapp.platform.sign_changes(change))

        assert try_writing(whatsapp, "+15550200007").status == status


def test_mistyped_numbers_come_back_and_leave_the_account_working(connect, frontdesk):
    channel = connect(Twilio)
    for number in ["+15550200008", "+15550200009", "+15550200010"]:
        channel.platform.faults[number] = ["unreachable"]
        started = try_writing(channel, number).json()
        customer = Customer(channel, number, started["conversationId"])

        customer.wait_for_delivery(2, "failed")

        assert "INBOX" in frontdesk.call("GET", customer.path)["conversation"]["phase"]
    assert not channel.state().get("error")
