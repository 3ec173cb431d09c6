"""Connects the private messages of a verified account on Weibo to a generic channel."""

import hashlib
import json
import os
import time
from urllib.parse import urlencode

from generic_channel import FORBIDDEN, Adapter, Answer, call, is_same, serve, store_items

API_URL = os.environ.get("API_URL")
REPLY_URL = f"{API_URL or 'https://c.api.weibo.com'}/2/messages/reply/biz.json"
TEST_URL = f"{API_URL or 'https://api.weibo.com'}/oauth2/get_token_info"
APP_SECRET, ACCESS_TOKEN = os.environ["APP_SECRET"], os.environ["ACCESS_TOKEN"]
TOKEN_ERRORS = {21314, 21315, 21316, 21317, 21319, 21327, 21332}
PASSING_ERRORS = {10001, 10002, 10009, 10022, 10023, 10024}


def call_weibo(url: str, **fields: str) -> Answer:
    status, text = call(url, {}, urlencode(fields | {"access_token": ACCESS_TOKEN}).encode())
    # Weibo quotes a bad token in its error, and Frontdesk stores the error.
    text = text.replace(ACCESS_TOKEN, "…")
    code = int(json.loads(text).get("error_code", 0)) if text.startswith("{") else 0
    if code:
        status = 401 if code in TOKEN_ERRORS else 429 if code in PASSING_ERRORS else 422
    return status, text


class Weibo(Adapter):
    def receive(self, query: dict[str, str], body: bytes) -> Answer:
        signed = "".join(sorted([APP_SECRET, query.get("timestamp", ""), query.get("nonce", "")]))
        if not is_same(query.get("signature", ""), hashlib.sha1(signed.encode()).hexdigest()):
            return FORBIDDEN
        if "echostr" in query:
            return 200, query["echostr"]
        # The signature does not cover the body, so it must not stay valid.
        if abs(time.time() - int(query["timestamp"]) / 1000) > 300:
            return FORBIDDEN
        event = json.loads(body)
        if event["type"] in ("event", "mention"):
            return 200, ""
        # An event has no id. Its body has the sender and the time.
        item = {"id": hashlib.sha256(body).hexdigest(), "sender": str(event["sender_id"])}
        kind = "message" if event["type"] in ("text", "position") else event["type"]
        return store_items([item | {"type": kind, "text": event.get("text", "")}])

    def send(self, recipient: str, text: str) -> Answer:
        data = json.dumps({"text": text}, ensure_ascii=False)
        return call_weibo(REPLY_URL, receiver_id=recipient, type="text", data=data)

    def test(self) -> Answer:
        return call_weibo(TEST_URL)


serve(Weibo)
