"""Tests `verify_webhook`, and runs the example receiver against real deliveries."""

import subprocess
import sys

import pytest
from servers import REPOSITORY, run_program

from frontdesk import verify_webhook

RECEIVER = REPOSITORY / "proto/clients/python/examples/webhook_receiver.py"
# The example of the Standard Webhooks specification.
SECRET = "whsec_MfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw"
BODY = b'{"test": 2432232314}'
SENT_AT = 1614265330
HEADERS = {
    "webhook-id": "msg_p5jXN8AQM9LWM0D4loKWxJek",
    "webhook-timestamp": str(SENT_AT),
    "webhook-signature": "v1,ä v1,g0hM9SsE+OTPJTGt/tmIKtSyZlE3uFJELVlNIOLJ1OE=",
}


def test_signed_request_is_accepted_only_fresh_and_unchanged(monkeypatch):
    monkeypatch.setattr("time.time", lambda: SENT_AT + 300)
    assert verify_webhook(SECRET, HEADERS, BODY) is not None
    assert verify_webhook(SECRET, HEADERS, b"{}") is None
    assert verify_webhook(SECRET, {}, BODY) is None
    monkeypatch.setattr("time.time", lambda: SENT_AT + 301)
    assert verify_webhook(SECRET, HEADERS, BODY) is None
    with pytest.raises(ValueError):
        verify_webhook("", HEADERS, BODY)


async def test_receiver_prints_signed_messages_and_rejects_others(frontdesk):
    def set_url(url):
        frontdesk.apply(f"queues: [{{name: general}}]\nwebhooks: [{{name: crm, url: '{url}'}}]")

    set_url("https://crm.invalid")
    variables = {"WEBHOOK_SECRET": frontdesk.ctl("webhooks", "create-secret", "crm"), "PORT": "0"}
    async with run_program(sys.executable, RECEIVER, PYTHONUTF8="1", **variables) as receiver:
        set_url((await receiver.stdout.readline()).decode().split()[-1])
        async with frontdesk.visitor() as visitor:
            chat = await visitor.start("Größe 42?")
            await receiver.stdout.readuntil(f"{chat.id}: Größe 42?\n".encode())
        frontdesk.ctl("webhooks", "create-secret", "crm", "--expire-previous-in", "0s")
        with pytest.raises(subprocess.CalledProcessError):
            frontdesk.ctl("webhooks", "test", "crm")
        await receiver.stdout.readuntil(b" 401 ")
