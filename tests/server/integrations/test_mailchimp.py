"""Mailchimp as the format of a webhook. Its official client shows what the requests must be."""

from contextlib import closing
from hashlib import md5

import pytest
from fake_platform import Platform, Response, new_secret
from harness import wait_until
from mailchimp_marketing import Client
from shop_fixtures import ADA, Visitor, connected

API_KEY = f"{new_secret()}-us6"
CHOICES = [{"name": name, "label": {"en": name}} for name in ["yes", "no"]]
QUESTION = {"name": "offers", "kind": "choice", "text": {"en": "Offers?"}, "choices": CHOICES}


class Mailchimp(Platform):
    response = None

    def answer(self, request):
        status = request.json()["status_if_new"] if request.method == "PUT" else None
        return self.response or Response({"id": "a1", "status": status})

    def describe_calls(self):
        return [
            (call.method, call.path, call.headers["authorization"], call.query, call.json())
            for call in self.calls
        ]


@pytest.fixture(scope="module")
def audience(frontdesk):
    fake = Mailchimp()
    webhook = {"name": "news", "url": f"{fake.url}/3.0/lists/a1"}
    webhook |= {"format": "mailchimp", "agreed": "offers"}
    rules = [
        {"name": word, "on": "message", "when": {"text": [word]}, "do": [action]}
        for word, action in [("newsletter", {"ask": "offers"}), ("tea", {"webhook": "news"})]
    ]
    with connected(frontdesk, fake, webhook, API_KEY, questions=[QUESTION], rules=rules):
        assert "error" not in frontdesk.call("POST", "/v1/webhooks/news:test", {})
        yield fake


@pytest.fixture
def mailchimp(audience):
    audience.response, audience.calls = None, []
    return audience


def answer_question(frontdesk, choice, **identity):
    visitor = Visitor(frontdesk, "newsletter", **identity)
    visitor.choose(choice)
    return visitor


@pytest.mark.parametrize(("sub", "status"), [("4711", "subscribed"), (None, "pending")])
def test_requests_are_those_of_the_official_client(frontdesk, mailchimp, sub, status):
    visitor = answer_question(frontdesk, "yes", sub=sub)
    visitor.wait_for(f"Mailing list news: {status}")
    visitor.request("send", clientMsgId="tea", text="tea")
    wait_until(lambda: mailchimp.calls[-1].method == "POST")
    with closing(Mailchimp()) as reference:
        client, member = Client({"api_key": API_KEY}), md5(ADA.lower().encode()).hexdigest()
        client.api_client.host = f"{reference.url}/3.0"
        body = {"email_address": ADA, "status_if_new": status}
        client.lists.set_list_member("a1", member, body, skip_merge_validation="true")
        tags = {"tags": [{"name": "tea", "status": "active"}]}
        client.lists.update_list_member_tags("a1", member, tags)
        put, post = reference.describe_calls()
    # The agreement and the rule cause one PUT each. The sign-in causes a third if the courier
    # reads it only after the customer has agreed.
    put_counts = [2, 3] if sub else [2]
    assert mailchimp.describe_calls() in [[put] * count + [post] for count in put_counts]
    assert b"mailing_list" in frontdesk.send("POST", f"/v1/customers/{visitor.id}:export", {}).body


def test_nothing_is_sent_without_consent_and_one_address(frontdesk, mailchimp):
    Visitor(frontdesk, "tea", sub="4711")
    answer_question(frontdesk, "no").request("send", clientMsgId="tea", text="tea")
    eve = Visitor(frontdesk, "hello")
    for number in range(6):
        eve.request("provideContact", email=f"{number}@stranger.example")
    eve.request("send", clientMsgId="news", text="newsletter")
    eve.choose("yes")
    bob = answer_question(frontdesk, "yes", email="")
    bob.wait_for("Mailing list news: no address")
    bob.request("provideContact", email="bob@customer.example")
    bob.wait_for("Mailing list news: pending")
    assert [call.json()["email_address"] for call in mailchimp.calls] == ["bob@customer.example"]


def test_no_of_a_verified_customer_unsubscribes_her(frontdesk, mailchimp):
    answer_question(frontdesk, "no", sub="member").wait_for("Mailing list news: unsubscribed")

    with closing(Mailchimp()) as reference:
        client, member = Client({"api_key": API_KEY}), md5(ADA.lower().encode()).hexdigest()
        client.api_client.host = f"{reference.url}/3.0"
        body = {"status": "unsubscribed"}
        client.lists.update_list_member("a1", member, body, skip_merge_validation="true")
        assert mailchimp.describe_calls() == reference.describe_calls()


def test_no_of_a_customer_who_is_no_member_is_no_failure(frontdesk, mailchimp):
    mailchimp.response = Response({"title": "Resource Not Found"}, 404)
    visitor = answer_question(frontdesk, "no", sub="no-member")
    wait_until(lambda: mailchimp.calls)
    mailchimp.response = None

    answer_question(frontdesk, "yes").wait_for("Mailing list news: pending")

    assert [call.method for call in mailchimp.calls] == ["PATCH", "PUT"]
    assert "mailing_list" not in str(visitor.events())


def test_outage_is_retried_but_the_rejection_of_a_former_member_is_final(frontdesk, mailchimp):
    def read_state():
        return frontdesk.call("GET", "/v1/webhooks")["webhooks"][0]["state"]

    mailchimp.response = Response(b"", 503)
    visitor = answer_question(frontdesk, "yes")
    wait_until(lambda: read_state() == "WEBHOOK_STATE_FAILING")
    mailchimp.response = Response({"title": "Member In Compliance State"}, 400)
    frontdesk.call("POST", "/v1/webhooks/news:retry", {})
    visitor.wait_for("Mailing list news: rejected")
    wait_until(lambda: read_state() == "WEBHOOK_STATE_WORKING")
