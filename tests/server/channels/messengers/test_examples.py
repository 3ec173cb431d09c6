"""Runs the example adapters for X and Weibo between Frontdesk and a fake of their platform."""

import base64
import hmac
import json
import subprocess
import sys
import time
from contextlib import contextmanager
from pathlib import Path

from fake_platform import Platform, Request, Response, Sent, new_secret, send_request
from oauthlib.oauth1 import Client
from oauthlib.oauth1.rfc5849.utils import parse_authorization_header
from wechatpy.utils import WeChatSigner

EXAMPLES = Path(__file__).parents[4] / "proto/clients/python/examples/channels"
# Weibo's documents have a signature for this secret.
APP_SECRET, CHANNEL_SECRET = "xyz123xyz", new_secret()


class ExamplePlatform(Platform):
    kind = "generic"

    def settings(self):
        return {"url": self.url, "secret": CHANNEL_SECRET, "max_text_chars": self.max_text}

    def answer(self, request):
        # The channel exists before its adapter does.
        return Response({} if request.path == "/" else self.answer_adapter(request))


class X(ExamplePlatform):
    max_text = 10_000

    def answer_adapter(self, request):
        given = dict(parse_authorization_header(request.headers["authorization"]))
        self.check_token(given["oauth_token"])
        unique = {"nonce": given["oauth_nonce"], "timestamp": given["oauth_timestamp"]}
        client = Client("key", APP_SECRET, self.token, "access", **unique)
        _, headers, _ = client.sign(self.url + request.path, request.method)
        assert given == dict(parse_authorization_header(headers["Authorization"]))
        if request.path != "/2/users/me":
            assert request.path == "/2/dm_conversations/with/42/messages"
            self.accept(Sent("42", **request.json()))
        return {"data": {}}

    def reject(self, reason):
        return Response({"detail": reason}, {"token": 401, "rate": 429, "unreachable": 403}[reason])


class Weibo(ExamplePlatform):
    max_text = 299

    def answer_adapter(self, request):
        form = request.form()
        self.check_token(form["access_token"])
        if request.path != "/oauth2/get_token_info":
            assert (request.path, form["type"]) == ("/2/messages/reply/biz.json", "text")
            self.accept(Sent(form["receiver_id"], **json.loads(form["data"])))
        return {"result": True}

    def reject(self, reason):
        code = {"token": 21332, "rate": 10023, "unreachable": 20003}[reason]
        quoted = self.calls[-1].form()["access_token"]
        return Response({"error_code": code, "error": f"{reason}: {quoted}"}, 400)


@contextmanager
def run_example(name, channel):
    """Yields a function that sends a request to the adapter."""
    platform = channel.platform
    variables = {"PORT": "0", "API_URL": platform.url, "API_KEY": "key", "APP_SECRET": APP_SECRET}
    variables |= {"ACCESS_TOKEN": platform.token, "ACCESS_SECRET": "access"}
    variables["CHANNEL_URL"] = platform.behind_proxy(platform.webhook_url)
    variables["CHANNEL_SECRET"] = CHANNEL_SECRET
    command = [sys.executable, "-B", EXAMPLES / name]
    with subprocess.Popen(command, env=variables, stdout=subprocess.PIPE, text=True) as adapter:
        try:
            url = adapter.stdout.readline().split()[-1]
            assert not channel.save(url=f"{url}/frontdesk").get("error")
            assert send_request(f"{url}/frontdesk", Request(b'{"type":"test"}')).status == 403
            yield lambda *parts, **named: send_request(f"{url}/events", Request(*parts, **named))
        finally:
            adapter.kill()


def check_conversation(channel):
    customer = channel.find_customer("42", "你好")
    assert customer.texts() == ["你好 & hello"]
    channel.platform.faults["42"] = ["unreachable", "rate"]
    customer.wait_for_delivery(customer.reply("Refused"), "failed")
    customer.wait_for_delivery(customer.reply("好的 100%"), "sent")
    assert customer.sent_text() == "好的 100%"
    channel.platform.revoke_token()
    assert (
        customer.wait_for_delivery(customer.reply("No"), "delayed")["problem"] == "channel_broken"
    )


def test_x_example_carries_direct_messages(connect):
    def sign(content):
        digest = hmac.digest(APP_SECRET.encode(), content, "sha256")
        return f"sha256={base64.b64encode(digest).decode()}"

    message = {"sender_id": "42", "message_data": {"text": "你好 &amp; hello"}}
    payload = {"direct_message_events": [{"id": "1", "message_create": message}]}
    body = json.dumps({"data": {"event_type": "dm.received", "payload": payload}}).encode()
    with run_example("x.py", channel := connect(X)) as send:
        assert send(query={"crc_token": "a"}, method="GET").json() == {"response_token": sign(b"a")}
        assert send(query={"crc_token": "{}"}, method="GET").status == 403
        for signed, status in [(b"a", 403), (body, 200), (body, 200)]:
            assert send(body, {"X-Twitter-Webhooks-Signature": sign(signed)}).status == status
        check_conversation(channel)


def test_weibo_example_carries_private_messages(connect):
    old = {"timestamp": "1397022061823", "nonce": "57155157"}
    old["signature"] = "90e4c22c90a58f26526c2dd5b6c56c8822edeaa1"
    # Weibo signs as WeChat does.
    signer, now = WeChatSigner(), str(int(time.time() * 1000))
    signer.add_data(APP_SECRET, now, "7")
    fresh = {"timestamp": now, "nonce": "7", "signature": signer.signature}
    body = json.dumps({"type": "text", "sender_id": 42, "text": "你好 & hello"}).encode()
    with run_example("weibo.py", channel := connect(Weibo)) as send:
        assert send(query=old | {"echostr": "dnPdpTZz85"}, method="GET").body == b"dnPdpTZz85"
        forged = fresh | {"nonce": "8"}
        for query, status in [(old, 403), (forged, 403), (fresh, 200), (fresh, 200)]:
            assert send(body, query=query).status == status
        check_conversation(channel)
