"""A stranger cannot make the site send or pay without end, and other customers are still served."""

from contextlib import closing

from fake_platform import File, Platform, Response
from harness import Channel, Frontdesk
from platforms.generic import Generic
from platforms.telegram import Telegram, build_message
from platforms.twilio import Twilio


class SpeechModel(Platform):
    """Fails once, which must cost the customer nothing."""

    status = 503

    def answer(self, request):
        status, self.status = self.status, 200
        return Response({"text": "Hello"}, status)


def test_automatic_sms_end_and_a_person_can_still_write(connect):
    channel = connect(Twilio)
    customer, other = channel.new_customer(), channel.new_customer()
    *_, last = [customer.reply("a" * 400, as_bot=True) for _ in range(19)]
    assert "person_automatic_sms_per_day" in customer.wait_for_delivery(last, "failed")["reason"]
    # Each SMS has three segments, and the last one overdraws the budget.
    assert len(customer.sent()) == 17
    customer.wait_for_delivery(customer.reply("A person"), "sent")
    other.wait_for_delivery(other.reply("A bot", as_bot=True), "sent")


def test_repeated_start_gets_few_welcomes(connect):
    channel = connect(Telegram, welcome_text="Welcome!")
    flooder, other = channel.new_customer(), channel.new_customer()
    for customer in [flooder] * 40 + [other]:
        start = build_message(customer.sender, text="/start")
        channel.deliver(channel.platform.build_update(message=start))
    other.wait_for_sent(1)
    assert 0 < len(flooder.sent()) < 30


def test_flood_of_recordings_gets_no_more_text(tmp_path):
    def speak(customer, count):
        def list_words():
            events = [event for event in customer.events() if "voiceTranscribed" in event]
            return [event["voiceTranscribed"].get("text", "") for event in events]

        for _ in range(count):
            customer.write(file=File(b"OggS\0\x02OpusHead", "voice.ogg", "audio/ogg"))
        return customer.wait_until(lambda: len(list_words()) == count and list_words())

    limit = {"GATEWAY__LIMITS__PERSON_TRANSCRIBED_BYTES_PER_DAY": str(1024 * 1024)}
    with Frontdesk(tmp_path, **limit) as server, closing(SpeechModel()) as model:
        server.call("POST", "/v1/models/speech", {"url": model.url, "model": "small"})
        # The courier then has the model from its start.
        server.restart()
        with Channel(server, Generic) as channel:
            assert speak(channel.new_customer(), 3) == ["Hello", "Hello", ""]
            assert speak(channel.new_customer(), 1) == ["Hello"]


def test_many_files_arrive_and_wait_for_the_budget_of_uploads(tmp_path):
    def list_names():
        messages = [event.get("message", {}) for event in customer.events()]
        return [file["name"] for message in messages for file in message.get("attachments", [])]

    # Ten bytes a second. The twelfth file overdraws the budget, so the last one has to wait.
    limit = {"GATEWAY__LIMITS__PERSON_UPLOAD_BYTES_PER_HOUR": "36000"}
    sizes = [1] * 11 + [36_030, 1]
    files = [File(b"x" * size, f"{number}.txt", "text/plain") for number, size in enumerate(sizes)]
    with Frontdesk(tmp_path, **limit) as server, Channel(server, Generic) as channel:
        customer = channel.new_customer()
        for file in files:
            channel.platform.add_file(file)
        item = {"type": "message", "sender": customer.sender, "id": "1", "text": "Receipts"}
        item["files"] = [{"url": file.url, "name": file.name} for file in files]
        channel.deliver(channel.platform.build_items(item))
        customer.wait_until(lambda: list_names() == [file.name for file in files])
