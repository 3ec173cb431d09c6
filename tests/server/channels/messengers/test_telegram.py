"""Behaviour that only Telegram has."""

import pytest
from fake_platform import File, Response
from harness import PICTURE, wait_until
from platforms.telegram import Telegram, TelegramPolling, build_message


@pytest.fixture
def customer(connect):
    return connect(Telegram, welcome_text="Welcome!").new_customer()


def send_update(customer, kind="message", **content):
    update = {kind: build_message(customer.sender, at=customer.greeting.at, **content)}
    customer.channel.deliver(customer.platform.build_update(**update))


def list_calls(platform, method):
    return [call.json() for call in platform.calls if call.path.endswith(method)]


def test_underscore_is_sent_without_a_parse_mode(customer):
    customer.reply("Your code is a_b")
    [sent] = customer.wait_for_sent(1)
    assert sent.raw == {"chat_id": customer.sender, "text": "Your code is a_b"}


def test_edits_places_contacts_links_and_reactions_are_shown_as_text(customer):
    place = {"latitude": 52.5, "longitude": 13.4}
    link = {"type": "text_link", "offset": 0, "length": 4, "url": "https://shop.example/sofa"}
    send_update(customer, "edited_message", number=customer.greeting.number, text="Hi")
    send_update(customer, location=place)
    send_update(customer, "edited_message", location=place)
    send_update(customer, contact={"first_name": "Bo", "phone_number": "+4930123"})
    send_update(customer, text="This one", entities=[link])
    reaction = build_message(customer.sender, at=customer.greeting.at, old_reaction=[])
    reaction |= {"user": reaction.pop("from"), "new_reaction": [{"type": "emoji", "emoji": "👍"}]}
    customer.channel.deliver(customer.platform.build_update(message_reaction=reaction))
    assert customer.texts()[1:] == [
        "[Edited] Hi",
        "[Location] https://www.openstreetmap.org/?mlat=52.5&mlon=13.4",
        "[Contact] Bo +4930123",
        "This one\nhttps://shop.example/sofa",
        "[Reaction] 👍",
    ]


def test_start_gets_the_welcome_and_groups_are_ignored(customer):
    send_update(customer, text="/start")
    send_update(customer, text="Hi all", chat={"id": int(customer.sender), "type": "group"})
    assert customer.wait_for_sent(1)[0].text == "Welcome!"
    assert customer.texts() == [customer.greeting.text]


def test_button_press_is_acknowledged(customer):
    question = build_message(customer.sender)
    press = {"id": "7", "from": question["from"], "chat_instance": "1", "message": question}
    customer.channel.deliver(customer.platform.build_update(callback_query=press | {"data": "x"}))
    calls = wait_until(lambda: list_calls(customer.platform, "answerCallbackQuery"))
    assert calls == [{"callback_query_id": "7"}]


def test_file_that_telegram_does_not_hand_out_keeps_its_text(customer):
    rejection = {"ok": False, "error_code": 400, "description": "Bad Request: file is too big"}
    customer.platform.answer = lambda _: Response(rejection, 400)
    film = {"file_id": "1", "file_unique_id": "u", "file_name": "film.mov"}
    send_update(customer, caption="My film", document=film)
    customer.wait_for_text("film.mov: the file is too large")
    assert customer.find_message("My film")


def test_rejected_photo_is_sent_as_a_document(customer):
    customer.platform.faults[customer.sender] = ["photo"]
    customer.reply("", File(PICTURE))
    assert customer.wait_for_sent(1)[0].raw["document"].content == PICTURE


def test_polling_accepts_lower_ids_after_a_silence(connect):
    customer = connect(TelegramPolling).new_customer()
    platform = customer.platform
    assert list_calls(platform, "deleteWebhook") and not platform.webhook
    wait_until(lambda: not platform.updates and not list_calls(platform, "Updates")[-1]["offset"])
    platform.build_update(update_id=1, message=build_message(customer.sender, text="A week later"))
    customer.wait_for_text("A week later")


def test_quotation_names_the_customers_own_message(customer):
    greeting = next(event for event in customer.events() if "message" in event)
    quoted = build_message(customer.sender, customer.greeting.number)

    send_update(customer, text="This one", reply_to_message=quoted)

    assert customer.find_message("This one")["origin"]["quotedSeq"] == greeting["seq"]
