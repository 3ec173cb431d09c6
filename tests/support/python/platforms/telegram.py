"""Telegram's Bot API. aiogram checks every update and call against its models."""

import json
import threading
from dataclasses import replace

from aiogram import methods, types
from fake_platform import REJECTION_TEXT, File, Platform, Request, Response, Sent, next_number
from pydantic import BaseModel

SECRET_HEADER = "X-Telegram-Bot-Api-Secret-Token"


def assert_fields_are_known(value):
    """aiogram itself accepts a misspelt field."""
    if isinstance(value, BaseModel):
        assert not value.model_extra, value.model_extra
        value = list(vars(value).values())
    for item in value if isinstance(value, list) else []:
        assert_fields_are_known(item)


def build_message(sender, number=None, at=1, **content):
    user = {"id": int(sender), "is_bot": False, "first_name": "Ada", "last_name": "Löw"}
    head = {"message_id": number or next_number(), "date": at, "from": user}
    return head | {"chat": {"id": int(sender), "type": "private"}} | content


class Telegram(Platform):
    kind, max_text, has_buttons = "telegram", 4_096, True
    webhook = None

    def settings(self):
        return {"api_url": self.url, "bot_token": f"42:{self.token}"}

    def build_request(self, message):
        content, file = {"text": message.text}, message.file
        if message.button:
            keyboard = message.question.raw["reply_markup"]
            question = build_message(message.sender, text="?", reply_markup=keyboard)
            press = {"id": str(message.number), "from": question["from"], "chat_instance": "1"}
            press |= {"message": question, "data": message.button[1]}
            return self.build_update(callback_query=press)
        if message.is_unknown:
            content = {"dice": {"emoji": "🎲", "value": 6}}
        elif file:
            size = {"file_unique_id": "u", "width": 1, "height": 1}
            content = {"photo": [size | {"file_id": "thumbnail"}, size | {"file_id": file.id}]}
            content |= {"caption": message.text} if message.text else {}
        head = (message.sender, message.number, message.at)
        return self.build_update(message=build_message(*head, **content))

    def build_update(self, **fields):
        update = {"update_id": next_number()} | fields
        assert_fields_are_known(types.Update(**update))
        return self.offer_update(update)

    def offer_update(self, update):
        assert self.webhook.url == self.webhook_url
        assert update.keys() & set(self.webhook.allowed_updates)
        return Request(json.dumps(update).encode(), {SECRET_HEADER: self.webhook.secret_token})

    def forge(self, request):
        headers = [{}, {SECRET_HEADER: ""}, {SECRET_HEADER: self.webhook.secret_token[:-1]}]
        return [replace(request, headers=forged) for forged in headers]

    def answer(self, request):
        token, _, name = request.path.partition("/bot42:")[2].partition("/")
        self.check_token(token)
        if request.path.startswith("/file/"):
            return self.answer_file(request, name.removeprefix("photos/"))
        fields = request.json() if "json" in request.headers["content-type"] else request.form()
        uploads = {key: self.add_file(one).id for key, one in fields.items() if type(one) is File}
        call = getattr(methods, name[0].upper() + name[1:])(**(fields | uploads))
        assert_fields_are_known(call)
        return Response({"ok": True, "result": self.carry_out(call, fields)})

    def carry_out(self, call, fields):
        match call:
            case methods.GetMe():
                return {"id": 42, "is_bot": True, "first_name": "Shop", "username": "shop_bot"}
            case methods.SetWebhook() | methods.DeleteWebhook():
                assert not call.drop_pending_updates
                self.webhook = call if "url" in fields else None
            case methods.GetFile(file_id=id):
                return {"file_id": id, "file_unique_id": "u", "file_path": f"photos/{id}"}
            case methods.SendMessage() | methods.SendPhoto() | methods.SendDocument():
                rows = call.reply_markup.inline_keyboard if call.reply_markup else []
                buttons = [(key.text, key.callback_data) for row in rows for key in row]
                assert all(0 < len(data.encode()) <= 64 for _, data in buttons)
                file = fields.get("photo") or fields.get("document")
                sent = Sent(call.chat_id, fields.get("text", ""), buttons, file, raw=fields)
                return build_message(call.chat_id, self.accept(sent))
        return True

    def reject(self, reason):
        code = {"token": 401, "rate": 429, "unreachable": 403, "photo": 400}[reason]
        body = {"ok": False, "error_code": code, "description": REJECTION_TEXT}
        return Response(body | ({"parameters": {"retry_after": 1}} if code == 429 else {}), code)


class TelegramPolling(Telegram):
    """Offers each update twice, and keeps it until a call confirms it with a higher offset."""

    forge = None

    def __init__(self):
        self.updates, self.changed = [], threading.Condition()
        super().__init__()

    def settings(self):
        return super().settings() | {"polling": True}

    def build_update(self, **fields):
        with self.changed:
            return super().build_update(**fields)

    def offer_update(self, update):
        self.updates += [update, update]
        self.changed.notify_all()

    def carry_out(self, call, fields):
        if not isinstance(call, methods.GetUpdates):
            return super().carry_out(call, fields)
        with self.changed:
            self.updates = [one for one in self.updates if one["update_id"] >= call.offset]
            self.changed.wait_for(lambda: self.updates, min(call.timeout, 2))
            return [one for one in self.updates if one["update_id"] >= call.offset]
