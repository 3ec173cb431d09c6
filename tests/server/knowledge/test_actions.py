"""The assistant cancels an order on every channel: once, and only after the customer confirms."""

import json
import os
import re
import signal
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from urllib.request import urlopen

import pytest
from fake_platform import Incoming, Platform, Response, next_number
from harness import CLUSTER, Channel, Frontdesk, wait_until
from platforms import list_platforms
from platforms.twilio import Twilio
from shop_fixtures import Visitor, connected
from standardwebhooks import Webhook

SUPPORT = "support@shop.example"
QUESTION = "Please cancel my order"
LINK = re.compile(r"/v1/actions/[\w-]+/\w+")
ACTION = {
    "name": "cancel-order",
    "webhook": "shop",
    "examples": ["Cancel my order"],
    "arguments": [{"name": "order", "schema": '{"type": "integer"}'}],
    "confirmation": {"en": "Shall I cancel it?"},
    "answer": {"en": "Order {order} is cancelled."},
}


class Shop(Platform):
    """`surprises` has, by order, the functions that answer its next requests."""

    def __init__(self):
        super().__init__()
        self.requests, self.surprises = [], {}

    def answer(self, request):
        body = Webhook(self.secret).verify(request.body, request.headers)
        self.requests.append(body | {"key": request.headers["idempotency-key"]})
        surprises = self.surprises.get(body["arguments"]["order"])
        return surprises.pop()() if surprises else Response(body["arguments"])

    def requests_for(self, order):
        return [one for one in self.requests if one["arguments"] == {"order": order}]


@contextmanager
def open_shop(frontdesk):
    email = {"sender_address": SUPPORT, "addresses": [{"address": SUPPORT}]}
    assistant = {"enabled": True, "answers_email": True, "answers_without_proof": True}
    sections = {"actions": [ACTION], "assistant": assistant, "email": email}
    webhook = {"name": "shop", "only_from_rules": True}
    texts = [{"language": "en", "title": "Cancel my order", "body": "Use your account."}]
    with frontdesk, connected(frontdesk, Shop(), webhook, **sections) as shop:
        frontdesk.call("POST", "/v1/articles", {"article": {"texts": texts}})
        shop.frontdesk = frontdesk
        yield shop
    assert "fd0link0" not in frontdesk.log.read_text()


@pytest.fixture(scope="module")
def shop(tmp_path_factory):
    folder = tmp_path_factory.mktemp("actions")
    with open_shop(Frontdesk(folder, COURIER__TRUST_AUTHENTICATION_RESULTS="true")) as shop:
        yield shop


def read_newest_email(shop):
    return urlopen(shop.frontdesk.ready["mailbox"]).read().decode()


def double_click_link(shop, link, order):
    assert b"Shall I cancel it?" in shop.frontdesk.send("GET", link).body
    form = f"order={order}".encode()
    assert shop.frontdesk.send("POST", link[:-1] + "x", form).status == 410
    assert not shop.requests_for(order)

    with ThreadPoolExecutor() as pool:
        answers = pool.map(lambda _: shop.frontdesk.send("POST", link, form), range(2))
    assert sorted(answer.status for answer in answers) == [200, 410]


def ask_in_messenger(channel):
    sender = channel.platform.new_sender()
    channel.deliver(channel.platform.build_request(Incoming(sender, QUESTION)))
    return channel.find_customer(sender, QUESTION)


def ask_in_widget(shop, order):
    visitor = Visitor(shop.frontdesk, QUESTION, f"{order}@customer.example", f"id-{order}")
    visitor.wait_for("Please enter")
    visitor.choose(str(order))
    return visitor


@pytest.mark.parametrize("platform", list_platforms(), ids=lambda one: one.kind)
def test_double_click_in_a_messenger_writes_once(shop, platform):
    order = next_number()
    with Channel(shop.frontdesk, platform) as channel:
        customer = ask_in_messenger(channel)

        def wait_for(pattern):
            customer.wait_until(lambda: re.search(pattern, customer.sent_text()))
            return next(one for one in customer.sent() if re.search(pattern, one.text))

        if "Please enter" in wait_for("Please enter|Shall I").text:
            customer.write(str(order))
        question = wait_for("Shall I")
        assert bool(question.buttons) == platform.has_buttons
        if question.buttons:
            for _ in range(2):
                customer.write(button=question.buttons[0], question=question)
        else:
            double_click_link(shop, LINK.search(wait_for(LINK).text)[0], order)

        wait_for(f"Order {order} is cancelled")
        [request] = shop.requests_for(order)
        assert request["customer"]["channel"] == channel.name
        assert "fd0link0" not in str(customer.events())


def test_action_loses_the_arguments_of_a_removed_message(shop):
    order = 987_654_321
    visitor = Visitor(shop.frontdesk, QUESTION, "remover@customer.example", "remover")
    visitor.wait_for("Please enter")
    visitor.choose(str(order))
    typed = visitor.wait_for('"answer": {')["seq"]
    visitor.wait_for("Shall I cancel it?")
    visitor.choose("confirm")
    visitor.wait_for(f"Order {order} is cancelled")

    shop.frontdesk.call("DELETE", f"/v1/conversations/{visitor.chat}/messages/{typed}")

    # The assistant's answer is a message of its own.
    [answer] = [event for event in visitor.events() if str(order) in json.dumps(event)]
    assert answer["message"]["text"] == f"Order {order} is cancelled."
    ended = visitor.wait_for("actionEnded")["actionEnded"]
    assert ended == {"action": "cancel-order", "end": "ACTION_END_DONE"}


def test_action_link_reaches_only_the_verified_sender(shop):
    frontdesk, order = shop.frontdesk, next_number()

    def ask(sender, header):
        lines = [header, f"From: {sender}", f"To: {SUPPORT}", "Cc: eve@other.example"]
        receipt = frontdesk.post_email("\n".join([*lines, f"Subject: {QUESTION}", "", QUESTION]))
        return f"/v1/conversations/{receipt['conversationId']}/events"

    ask("bob@customer.example", "X-Checked: no")
    wait_until(lambda: "Use your account" in read_newest_email(shop))
    assert not LINK.search(read_newest_email(shop))

    events = ask("ada@customer.example", "Authentication-Results: mx; dmarc=pass")
    link = wait_until(lambda: LINK.search(read_newest_email(shop)))[0]
    assert "automatic answer" in read_newest_email(shop)
    assert "new answer" not in read_newest_email(shop)
    assert frontdesk.send("POST", link, b"order=seven").status == 400
    double_click_link(shop, link, order)

    wait_until(lambda: f"Order {order} is cancelled" in read_newest_email(shop))
    [request] = shop.requests_for(order)
    assert request["customer"]["email"] == "ada@customer.example"
    assert "eve@other.example" not in read_newest_email(shop)
    assert "fd0link0" not in str(frontdesk.call("GET", events))


@pytest.mark.parametrize(
    ("words", "reply"), [("It's #10528.", "order: 10528"), ("human please", "on to our team")]
)
def test_form_understands_words(shop, words, reply):
    visitor = Visitor(shop.frontdesk, QUESTION, "", f"id-{next_number()}")
    visitor.wait_for("Please enter")
    visitor.choose(words)
    visitor.wait_for(reply)


def test_released_address_never_reaches_the_shop(shop):
    order = next_number()
    visitor = ask_in_widget(shop, order)
    address = {"channel": "email", "address": f"{order}@customer.example"}
    release = {"removeAddresses": [address], "releaseRemovedAddresses": True}
    shop.frontdesk.call("PATCH", f"/v1/customers/{visitor.id}", release)

    visitor.choose("confirm")
    visitor.wait_for("assistantHandedOver")
    assert not shop.requests_for(order)


@pytest.mark.parametrize("cause", ["staff", "jwt"])
def test_release_reaches_the_second_account_of_an_address(shop, cause):
    frontdesk, order = shop.frontdesk, next_number()
    email = f"{order}@customer.example"
    holder = f"/v1/customers/{Visitor(frontdesk, 'Hi', email, f'first-{order}').id}"
    frontdesk.call("GET", holder)
    second = ask_in_widget(shop, order)
    frontdesk.call("GET", f"/v1/customers/{second.id}")

    def recipient():
        state = frontdesk.call("GET", f"/v1/conversations/{second.chat}")["conversation"]
        return state.get("emailAddress")

    assert recipient() == email
    if cause == "staff":
        release = {"removeAddresses": [{"address": email}], "releaseRemovedAddresses": True}
        frontdesk.call("PATCH", holder, release)
    else:
        second.request("resolve")
        Visitor(frontdesk, "Hi", f"new-{email}", f"id-{order}")

    wait_until(lambda: not recipient())


def test_action_link_ends_with_the_release_of_its_number(shop):
    with Channel(shop.frontdesk, Twilio) as channel:
        customer = ask_in_messenger(channel)
        link = customer.wait_until(lambda: LINK.search(customer.sent_text()))[0]
        record = f"/v1/customers/{customer.events()[0]['by']['id']}"
        address = {"channel": channel.name, "address": customer.sender}
        release = {"removeAddresses": [address], "releaseRemovedAddresses": True}
        shop.frontdesk.call("PATCH", record, release)

        assert shop.frontdesk.send("POST", link, b"order=1").status == 410


def test_link_to_the_portal_confirms_no_action(shop):
    order = next_number()
    visitor = ask_in_widget(shop, order)
    visitor.request("emailTranscript", email=f"{order}@customer.example")
    wait_until(lambda: f"{order}@" in read_newest_email(shop))
    link = {"secret": re.search(r"/portal/#(\w+)", read_newest_email(shop))[1]}
    opened = shop.frontdesk.call("POST", "/v1/conversationLinks:open", link)
    visitor.token = opened["token"]["token"]

    with pytest.raises(AssertionError, match="sign in to the website"):
        visitor.choose("confirm")


@pytest.mark.parametrize(
    ("response", "attempts", "text"),
    [
        (Response({}, 503), 2, "is cancelled"),
        (Response({"error": "It has left."}, 422), 1, "That was not possible. It has left."),
        (Response({"error": "It has left."}), 1, "I cannot tell whether that worked"),
        (Response(b""), 1, "I cannot tell whether that worked"),
    ],
)
def test_customer_learns_what_the_shop_has_answered(shop, response, attempts, text):
    order = next_number()
    shop.surprises[order] = [lambda: response]

    visitor = ask_in_widget(shop, order)
    visitor.choose("confirm")
    visitor.wait_for(text)

    requests = shop.requests_for(order)
    assert requests == requests[:1] * attempts
    assert requests[0]["customer"]["externalId"] == f"id-{order}"


def test_killed_courier_repeats_a_write_with_its_key(cluster_folder):
    def kill_courier():
        processes = json.loads((cluster_folder / "data/processes.json").read_text())
        os.kill(next(one["pid"] for one in processes if one["kind"] == "courier"), signal.SIGKILL)
        return Response({}, 503)

    with open_shop(Frontdesk(cluster_folder, [*CLUSTER, "--assistants=1"])) as shop:
        shop.surprises[7] = [kill_courier]
        visitor = ask_in_widget(shop, 7)
        visitor.choose("confirm")
        visitor.wait_for("is cancelled")

        first, second = shop.requests
        assert first == second
        assert str(visitor.events()).count("is cancelled") == 1
