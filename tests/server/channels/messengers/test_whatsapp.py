"""WhatsApp's own cases: batches, receipts, the ids of customers, and templates."""

import time

import pytest
from fake_platform import REJECTION_TEXT, File
from harness import MAX_UPLOAD_BYTES, Channel, Frontdesk, wait_until
from platforms.meta import DAY
from platforms.whatsapp import WhatsApp, build_change, build_event
from pywa.types.templates import BodyText


def notify(customer, **lists):
    customer.channel.deliver(customer.platform.sign_changes(build_change(customer.sender, **lists)))


def test_whole_batch_is_read_despite_a_bad_item(connect):
    channel = connect(WhatsApp)
    texts = ["One", "Two", "For another number", "Three"]
    one, two, other, three = [build_event("US.1", "text", {"body": text}) for text in texts]
    changes = [
        build_change("US.1", messages=[one, {"type": 5}, None, two]),
        build_change("US.1", number_id="9", messages=[other]),
        build_change("US.1", messages=[three]),
    ]
    channel.deliver(channel.platform.sign_changes(*changes))
    assert channel.find_customer("US.1", "Three").texts() == ["One", "Two", "Three"]


def test_late_receipt_lowers_no_state(connect):
    customer = connect(WhatsApp).new_customer()
    for state in ["delivered", "read", "failed"]:
        seq = customer.reply(state)
        customer.wait_for_delivery(seq, "sent")
        status = {"recipient_user_id": customer.sender, "errors": [{"title": REJECTION_TEXT}]}
        status["biz_opaque_callback_data"] = customer.sent()[-1].raw["biz_opaque_callback_data"]
        notify(
            customer, statuses=[status | {"status": one} for one in [state, "delivered", "sent"]]
        )
        assert customer.wait_for_delivery(seq, state) == customer.deliveries(seq)[-1]
    assert customer.deliveries(seq)[-1]["reason"] == REJECTION_TEXT


def test_receipt_of_an_unpaid_account_holds_replies_until_the_repair(connect, frontdesk):
    def report(**status):
        status["recipient_user_id"] = customer.sender
        notify(customer, statuses=[customer.sent()[-1].raw | status])

    channel = connect(WhatsApp)
    customer = channel.new_customer()
    customer.wait_for_delivery(lost := customer.reply("Your refund"), "sent")
    frontdesk.call("POST", f"{customer.path}:resolve", {})
    report(status="failed", errors=[{"code": 131042, "title": REJECTION_TEXT}])
    assert any("reopened" in event for event in customer.events())
    entries = frontdesk.call("GET", "/v1/health")["entries"]
    assert REJECTION_TEXT in str([one for one in entries if one.get("name") == channel.name])

    seq = frontdesk.call("POST", f"{customer.path}:resendMessage", {"seq": lost})["seq"]
    assert customer.wait_for_delivery(seq, "delayed")["problem"] == "channel_broken"
    assert len(customer.sent()) == 1 and REJECTION_TEXT in channel.test()["error"]

    customer.wait_for_delivery(seq, "sent")
    report(status="delivered")
    assert customer.sent()[-1].text == "Your refund" and not channel.state().get("error")


def test_receipt_replaces_a_lost_answer(connect):
    customer = connect(WhatsApp).new_customer()
    customer.platform.faults[customer.sender] = ["lost_answer"] + ["outage"] * 9
    seq, [sent] = customer.reply("Once"), customer.wait_for_sent(1)
    notify(customer, statuses=[sent.raw | {"status": "sent", "recipient_user_id": customer.sender}])
    customer.wait_for_delivery(seq, "sent")


@pytest.mark.parametrize("sender", ["US.1349", "554188887777", "5215512345678"])
def test_sender_is_listed_and_answered_with_the_unchanged_address(connect, frontdesk, sender):
    customer = connect(WhatsApp).new_customer(sender)
    customer.reply("Hello")
    customer.wait_for_sent(1)

    def list_names():
        customers = frontdesk.call("GET", "/v1/customers").get("customers", [])
        return [one["name"] for one in customers if sender in str(one.get("addresses"))]

    assert wait_until(list_names) == ["Ada"]


def test_changed_id_keeps_the_conversation(connect):
    customer = connect(WhatsApp).new_customer("US.1")
    change = {"type": "user_changed_user_id", "previous_user_id": "US.1", "user_id": "US.2"}
    customer.sender = "US.2"
    notify(customer, messages=[build_event("US.2", "system", change)])
    customer.reply("To the new id")
    customer.wait_for_sent(1)
    customer.wait_for_text(customer.write("From the new id").text)


def test_reactions_places_contacts_and_replies_from_the_app_are_shown(connect):
    customer = connect(WhatsApp).new_customer()
    contents = {
        "reaction": {"emoji": "👍"},
        "location": {"name": "Gate", "latitude": 52.5, "longitude": 13.4},
        "contacts": [{"name": {"formatted_name": "Bo"}, "phones": [{"phone": "+1 555"}]}],
        "order": {"text": "Soon", "product_items": [{"quantity": 2, "product_retailer_id": "A"}]},
    }
    events = [build_event(customer.sender, *content) for content in contents.items()]
    echo = build_event("15550100", "text", {"body": "Yes"}) | {"to_user_id": customer.sender}
    notify(customer, messages=events, message_echoes=[echo])
    assert customer.texts()[1:] == [
        "[Reaction] 👍",
        "[Location] Gate, 52.5, 13.4",
        "[Contact] Bo, +1 555",
        "[Order] Soon\n2 x A",
        "Yes",
    ]


def test_deleted_message_disappears_with_its_edits(connect):
    customer = connect(WhatsApp).new_customer()
    original = {"original_message_id": f"wamid.{customer.write('PIN 1').number}"}
    edit = original | {"message": {"type": "text", "text": {"body": "PIN 2"}}}
    notify(customer, messages=[build_event(customer.sender, "edit", edit)])
    customer.wait_for_text("[Edited] PIN 2")
    notify(customer, messages=[build_event(customer.sender, "revoke", original)])
    customer.wait_until(lambda: not customer.find_message("PIN"))


def test_template_is_sent_outside_the_window(connect, frontdesk):
    channel = connect(WhatsApp)
    templates = {
        "numbered": [BodyText("Hi {{2}}, {{1}} is here.", "a", "b").to_dict()],
        "picture": [{"type": "HEADER", "format": "IMAGE"}, BodyText("Look").to_dict()],
        "named": [
            BodyText("About {{order}}.", order="a").to_dict(),
            {"type": "FOOTER", "text": "Shop"},
        ],
    }
    channel.platform.templates = [
        {"name": name, "language": "en_US", "components": parts}
        for name, parts in templates.items()
    ]
    listed = frontdesk.call("GET", f"/v1/channels/{channel.name}/templates")["templates"]
    assert [template["name"] for template in listed] == ["numbered", "named"]
    customer = channel.new_customer(at=int(time.time()) - 2 * DAY)
    customer.wait_for_delivery(customer.reply("Late"), "waiting")
    for text in ["Hi Ada, your sofa is here.", "About A7.\n\nShop"]:
        message = {"text": text, "isTemplate": True}
        frontdesk.call("POST", f"{customer.path}/messages", message)
    numbered, named = [sent.raw["template"]["components"] for sent in customer.wait_for_sent(2)]
    assert numbered == [BodyText.params("your sofa", "Ada").to_dict()]
    assert named == [BodyText.params(order="A7").to_dict()]


def test_quotations_reactions_products_and_ads_keep_their_reference(connect):
    def write(kind="text", content=None, **fields):
        event = build_event(customer.sender, kind, content or {"body": "This one"})
        notify(customer, messages=[event | fields])
        return customer.messages()[-1]["origin"]

    customer = connect(WhatsApp).new_customer()
    customer.wait_for_delivery(seq := customer.reply("Red?"), "sent")
    customer.wait_for_delivery(customer.reply("Or blue?"), "sent")
    red = f"wamid.{customer.sent()[0].number}"

    assert write(context={"id": red})["quotedSeq"] == seq
    assert write("reaction", {"message_id": red, "emoji": "👍"})["quotedSeq"] == seq
    assert write(context={"id": "wamid.unknown"})["quotedSeq"] == 0
    product = write(context={"id": "1", "referred_product": {"product_retailer_id": "A7"}})
    assert product["referral"] == {"source": "REFERRAL_SOURCE_PRODUCT", "id": "A7"}
    assert write(referral={"source_type": "ad", "headline": "Sale"})["referral"]["title"] == "Sale"


def test_video_has_its_type_and_may_be_larger_than_an_upload(connect):
    customer = connect(WhatsApp).new_customer()
    video = customer.platform.add_file(File(b"\0\0\0\x18ftypmp42" + bytes(MAX_UPLOAD_BYTES)))

    notify(customer, messages=[build_event(customer.sender, "video", {"id": video.id})])

    assert customer.wait_for_files()[0]["mediaType"] == "video/mp4"


def test_check_tells_why_a_number_does_not_work_and_keeps_the_callback(connect):
    def check_with_error(code):
        errors = [{"error_code": code, "error_description": REJECTION_TEXT}]
        channel.platform.blocked_entities = [{"can_send_message": "BLOCKED", "errors": errors}]
        return channel.test()

    channel = connect(WhatsApp)
    channel.platform.subscriptions[0]["override_callback_uri"] = "https://other.example"
    assert "another callback" in str(channel.test())
    assert "override_callback_uri" in channel.platform.subscriptions[0]

    unpaid = check_with_error(141006)
    assert REJECTION_TEXT in str(unpaid) and not unpaid.get("error")
    assert REJECTION_TEXT in check_with_error(141014)["error"]
    channel.platform.number_status = "PENDING"
    assert "/register" in channel.test()["error"]


def test_document_may_be_larger_than_the_files_of_other_platforms(tmp_path):
    server = Frontdesk(tmp_path)
    del server.environment["FRONTDESK_COURIER__CHANNEL_FILE_MAX_BYTES"]
    content = b"%PDF-1.4" + bytes(30_000_000)

    with server, Channel(server, WhatsApp) as channel:
        customer = channel.new_customer()
        customer.write(file=File(content, "plan.pdf", "application/pdf"))

        [stored] = customer.wait_for_files()
        assert server.send("GET", f"/v1/attachments/{stored['id']}").body == content
