"""Calls the gateway's HTTP API, below the path of the base URL."""

import asyncio
import http.client
import logging
import urllib.error
import urllib.request
from collections.abc import Mapping
from contextlib import suppress
from ssl import SSLContext
from typing import TypeVar
from urllib.parse import urlsplit

from ._errors import Refused
from ._json import decode_message, encode_message
from .schema import Error, ErrorCode

T = TypeVar("T")
log = logging.getLogger("frontdesk")
SOCKET_TIMEOUT_SECONDS = 15


class Gateway:
    """The address of a Frontdesk."""

    def __init__(self, url: str, ssl: SSLContext | None) -> None:
        parts = urlsplit(url)
        if parts.scheme not in ("http", "https") or not parts.hostname:
            raise ValueError(f"the URL must begin with http:// or https://, but is {url!r}")
        self.url = f"{parts.scheme}://{parts.netloc}{parts.path.rstrip('/')}"
        self.websocket_url = f"ws{self.url.removeprefix('http')}/v1/ws"
        self.ssl = ssl if parts.scheme == "https" else None

    async def post_message(self, path: str, request: object, answer: type[T]) -> T:
        headers = {"Content-Type": "application/json"}
        body = await self.call(path, headers, encode_message(request).encode())
        try:
            return decode_message(answer, body)
        except ValueError:
            raise self._report_unavailable("the answer is not from Frontdesk") from None

    async def call(self, path: str, headers: Mapping[str, str], body: bytes | None = None) -> bytes:
        """Makes one attempt. Raises Refused, which is retryable if the network has failed."""
        request = urllib.request.Request(self.url + path, body)
        for name, value in headers.items():
            # A redirect must not carry the token to another host.
            request.add_unredirected_header(name, value)
        try:
            return await asyncio.to_thread(self._send_request, request)
        except (OSError, http.client.HTTPException) as error:
            raise self._report_unavailable(str(error)) from error

    def _send_request(self, request: urllib.request.Request) -> bytes:
        try:
            with urllib.request.urlopen(
                request, timeout=SOCKET_TIMEOUT_SECONDS, context=self.ssl
            ) as response:
                return bytes(response.read())
        except urllib.error.HTTPError as response:
            # A proxy's own page has no error code, and counts as a failure of the network.
            with response, suppress(ValueError):
                error = decode_message(Error, response.read())
                if error.code != ErrorCode.UNSPECIFIED:
                    raise Refused(error) from None
            if response.code == http.HTTPStatus.REQUEST_ENTITY_TOO_LARGE:
                raise Refused(Error(code=ErrorCode.INVALID_ARGUMENT, message="too large")) from None
            raise

    def _report_unavailable(self, reason: str) -> Refused:
        log.warning("failed to call %s, retrying: %s", self.url, reason)
        return Refused(Error(code=ErrorCode.UNAVAILABLE, message=reason, retryable=True))
