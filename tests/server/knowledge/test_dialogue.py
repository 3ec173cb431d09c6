"""Without a chat model, the assistant follows a conversation in every messenger, and by email."""

from urllib.request import urlopen

import pytest
from fake_platform import Incoming
from harness import Channel, Frontdesk, wait_until
from platforms import list_platforms

SUPPORT = "support@shop.example"
ARTICLES = {
    "Do you ship abroad?": "We ship abroad. Parcels need seven days.",
    "Where is my invoice?": "Your invoice is in your account.",
}


@pytest.fixture(scope="module")
def desk(tmp_path_factory):
    email = {"sender_address": SUPPORT, "addresses": [{"address": SUPPORT}]}
    assistant = {"enabled": True, "answers_email": True, "answers_without_proof": True}
    sections = {"assistant": assistant, "email": email}
    with Frontdesk(tmp_path_factory.mktemp("dialogue")) as desk, desk.configured(sections):
        for title, body in ARTICLES.items():
            texts = [{"language": "en", "title": title, "body": body}]
            desk.call("POST", "/v1/articles", {"article": {"texts": texts}})
        yield desk


@pytest.mark.parametrize("platform", list_platforms(), ids=lambda one: one.kind)
def test_messenger_goes_from_the_greeting_to_the_thanks(desk, platform):
    with Channel(desk, platform) as channel:
        sender, hello = channel.platform.new_sender(), "Hi, I have a question"
        channel.deliver(channel.platform.build_request(Incoming(sender, hello)))
        customer = channel.find_customer(sender, hello)

        def wait_for(text, count=1):
            customer.wait_until(lambda: customer.sent_text().count(text) >= count)

        wait_for("What is your question?")
        customer.write("Do you ship abroad?")
        wait_for("Did that help?")
        customer.write("how long does it take?")
        wait_for("Parcels need seven days.", 2)
        customer.write("That did the trick, cheers")
        wait_for("Glad I could help.")


def test_email_gets_an_answer_for_each_question(desk):
    body = "Hello,\n\nDo you ship abroad? And where is my invoice?\n\nThanks,\nAda"
    desk.post_email(f"From: ada@customer.example\nTo: {SUPPORT}\nSubject: Question\n\n{body}")

    def has_both_answers():
        email = urlopen(desk.ready["mailbox"]).read().decode()
        return all(text in email for text in [*ARTICLES.values(), "automatic answer"])

    wait_until(has_both_answers)
