"""QQ. NoneBot's adapter makes the key, parses the events, and builds Frontdesk's calls again."""

import asyncio
import base64
import json
from dataclasses import replace
from datetime import datetime, timedelta, timezone
from types import SimpleNamespace

from fake_platform import REJECTION_TEXT, File, Platform, Rejection, Request, Response, Sent
from nonebot.adapters.qq import Adapter, Bot, C2CMessageCreateEvent
from nonebot.adapters.qq.models import Media
from yarl import URL

REJECTIONS = {
    "token": (11244, 500),
    "rate": (22009, 429),
    "unreachable": (40054004, 400),
    "window": (40034005, 400),
    "allowance": (40034128, 400),
    "repeat": (40054005, 400),
}


def check_against_library(method, request, **arguments):
    async def compare(expected):
        assert request.path == expected.url.path
        assert request.json().keys() - {"file_name"} == expected.json.keys() - {"timestamp"}
        return {}

    adapter = SimpleNamespace(get_api_base=lambda: URL("http://qq.example"))
    asyncio.run(method(SimpleNamespace(adapter=adapter, _request=compare), **arguments))


class QQ(Platform):
    kind = "qq"
    max_text = 2000
    window_seconds = 3600
    allowance = 4
    rejects_repeats = True
    # Another value lets the access token expire.
    token_suffix = "-1"
    takes_late_messages = False

    def settings(self):
        urls = {"api_url": self.url, "token_url": f"{self.url}/app/getAppAccessToken"}
        return urls | {"app_id": "11111111", "app_secret": self.token}

    def build_request(self, message, **fields):
        data = {
            "id": f"ROBOT1.0_{message.sender}.{'x' * 80}.{message.number}",
            "author": {"id": message.sender, "user_openid": message.sender},
            "content": "" if message.is_unknown else message.text,
            "timestamp": datetime.fromtimestamp(
                message.at, timezone(timedelta(hours=8))
            ).isoformat(),
        } | fields
        if file := message.file:
            attachment = {"content_type": file.media_type, "filename": file.name, "url": file.url}
            data["attachments"] = [attachment]
        assert C2CMessageCreateEvent.model_validate(data).get_user_id() == message.sender
        body = json.dumps({"op": 0, "t": C2CMessageCreateEvent.__type__, "d": data}).encode()
        bot = SimpleNamespace(bot_info=SimpleNamespace(secret=self.token))
        signature = Adapter._get_ed25519_key(None, bot).sign(b"%d" % message.at + body).hex()
        return Request(
            body, {"X-Signature-Timestamp": message.at, "X-Signature-Ed25519": signature}
        )

    def forge(self, request):
        return [
            replace(request, headers={}),
            replace(request, headers=request.headers | {"X-Signature-Ed25519": "0" * 128}),
            replace(request, body=request.body + b" "),
        ]

    def answer(self, request):
        if request.path == "/app/getAppAccessToken":
            if request.json() != {"appId": "11111111", "clientSecret": self.token}:
                return Response({"code": 100016, "message": REJECTION_TEXT})
            return Response({"access_token": self.token + self.token_suffix, "expires_in": "7200"})
        [_, token] = request.headers["authorization"].split("QQBot ")
        self.check_token(token.removesuffix(self.token_suffix))
        if request.path == "/users/@me":
            return Response({"id": "1", "username": "商店"})
        user, body = request.path.split("/")[3], request.json()
        if request.path.endswith("/files"):
            name = body.pop("file_name", "photo.png")
            check_against_library(Bot.post_c2c_files, request, openid=user, **body)
            assert not body["srv_send_msg"]
            file = self.add_file(File(base64.b64decode(body["file_data"]), name))
            return Response({"file_info": file.id})
        media = Media(**body.pop("media")) if body["msg_type"] == 7 else None
        check_against_library(Bot.post_c2c_messages, request, openid=user, media=media, **body)
        if "msg_id" not in body:
            if not self.takes_late_messages:
                raise Rejection("rate")
            return Response({"id": str(self.accept(Sent(user, body["content"])))})
        assert body["msg_id"].startswith(f"ROBOT1.0_{user}.")
        file, key = media and self.files[media.file_info], (body["msg_id"], body["msg_seq"])
        return Response(
            {"id": str(self.accept(Sent(user, body.get("content", ""), [], file, key)))}
        )

    def reject(self, reason):
        code, status = REJECTIONS[reason]
        return Response({"code": code, "message": REJECTION_TEXT}, status)
