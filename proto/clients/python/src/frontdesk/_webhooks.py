"""Verifies the requests of a webhook."""

import base64
import hmac
import time
from typing import Protocol

from ._json import decode_message
from .schema import WebhookPayload

# An older request may be one that somebody has recorded.
MAX_AGE_SECONDS = 300


class _Headers(Protocol):
    def get(self, name: str, /) -> str | None: ...


def verify_webhook(secret: str, headers: _Headers, body: bytes) -> WebhookPayload | None:
    """Returns the content of a webhook's request, or None if it must be rejected.

    A request is rejected if it has no signature of `secret`, or if its time is more than five
    minutes from this machine's. `headers` must find names in lower case, as those of web frameworks
    do. `body` must be the bytes as they arrived. A repeated request has the same `webhook-id`.

    Raises ValueError if the secret is not `whsec_` followed by Base64.
    """
    key = base64.b64decode(secret.removeprefix("whsec_"), validate=True)
    if not key or not secret.startswith("whsec_"):
        raise ValueError("a webhook's secret is whsec_ followed by Base64")
    id, sent_at, signatures = (
        (headers.get(f"webhook-{name}") or "").encode(errors="replace")
        for name in ("id", "timestamp", "signature")
    )
    expected = b"v1," + base64.b64encode(hmac.digest(key, b".".join([id, sent_at, body]), "sha256"))
    is_signed = any(hmac.compare_digest(expected, entry) for entry in signatures.split())
    if not is_signed or abs(time.time() - int(sent_at)) > MAX_AGE_SECONDS:
        return None
    return decode_message(WebhookPayload, body)
