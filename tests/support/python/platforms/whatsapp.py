"""WhatsApp's Cloud API. `pywa` must understand each update, and build the same calls as we do."""

import json
import time

import httpx
import pywa
from fake_platform import Response, Sent, next_number
from pywa import errors, types
from pywa.types.templates import BodyText, TemplateLanguage

from platforms.meta import Meta

NUMBER_ID, ACCOUNT_ID = "1000", "2000"


def build_change(sender, number_id=NUMBER_ID, **lists):
    contact = {"profile": {"name": "Ada"}, "user_id" if "." in sender else "wa_id": sender}
    metadata = {"display_phone_number": "15550100", "phone_number_id": number_id}
    value = {"messaging_product": "whatsapp", "metadata": metadata, "contacts": [contact]}
    return {"field": "messages", "value": value | lists}


def build_event(sender, kind, content, number=None, at=None):
    event = {"id": f"wamid.{number or next_number()}", "timestamp": str(at or int(time.time()))}
    sender_field = "from_user_id" if "." in sender else "from"
    return event | {sender_field: sender, "type": kind, kind: content}


class WhatsApp(Meta):
    kind = "whatsapp"
    max_text = 4096
    templates = ()
    subscriptions = ()
    blocked_entities = ()
    number_status = "CONNECTED"

    def error_codes(self):
        return {
            "token": (errors.ExpiredAccessToken.__error_codes__[0], 463),
            "rate": (errors.RateLimitHit.__error_codes__[0], 0),
            "unreachable": (errors.MessageUndeliverable.__error_codes__[0], 0),
            "window": (errors.ReEngagementMessage.__error_codes__[0], 0),
        }

    def settings(self):
        ids = {"phone_number_id": NUMBER_ID, "business_account_id": ACCOUNT_ID}
        return super().settings() | ids

    def new_sender(self):
        return f"US.{next_number()}"

    def sign_changes(self, *changes):
        entries = [{"id": ACCOUNT_ID, "changes": [change]} for change in changes]
        return self.sign({"object": "whatsapp_business_account", "entry": entries})

    def build_request(self, message):
        kind, content, parser = "text", {"body": message.text}, types.Message
        if message.is_unknown:
            kind, content, parser = "hologram", {}, None
        elif file := message.file:
            kind, content = "document", {"id": file.id, "url": file.url, "filename": file.name}
            content |= {"mime_type": file.media_type, "sha256": "", "caption": message.text}
        elif message.button:
            (title, data), style = message.button, message.question.raw["interactive"]["type"]
            content = {"type": f"{style}_reply", f"{style}_reply": {"id": data, "title": title}}
            kind = "interactive"
            parser = types.CallbackSelection if style == "list" else types.CallbackButton
        event = build_event(message.sender, kind, content, message.number, message.at)
        if message.question:
            event["context"] = {"from": "15550100", "id": f"wamid.{message.question.number}"}
        request = self.sign_changes(build_change(message.sender, messages=[event]))
        # pywa no longer reads updates without a user id.
        if parser and "." in message.sender:
            assert parser.from_update(pywa.WhatsApp(), request.json()).id == event["id"]
        return request

    def answer_file(self, request, file_id):
        self.check_bearer(request)
        return super().answer_file(request, file_id)

    def answer(self, request):
        self.check_bearer(request)
        match request.method, *request.path.removeprefix("/v26.0/").split("/"):
            case "POST", _, "messages":
                number = self.accept(self.read_send(request))
                return Response({"messages": [{"id": f"wamid.{number}"}]})
            case "POST", "1000", "media":
                form = request.form()
                assert form["messaging_product"] == "whatsapp"
                assert form["type"] == form["file"].media_type
                return Response({"id": self.add_file(form["file"]).id})
            case "GET", "2000", "subscribed_apps":
                return Response({"data": self.subscriptions})
            case "POST", "2000", "subscribed_apps":
                self.subscriptions = [{"whatsapp_business_api_data": {"id": "3000"}}]
                return Response({"success": True})
            case "GET", "2000", "message_templates":
                index = int(request.query.get("after", 0))
                page = self.templates[index : index + 1]
                paging = {"cursors": {"after": str(index + 1)}, "next": self.url} if page else {}
                return Response({"data": page, "paging": paging})
            case "GET", "1000":
                names = {"verified_name": "Shop", "display_phone_number": "+1 555 0100"}
                health = {
                    "entities": [{"entity_type": "APP", "id": "3000"}, *self.blocked_entities]
                }
                return Response(names | {"status": self.number_status, "health_status": health})
            case "GET", "debug_token":
                return self.describe_token(request)
            case "GET", file_id:
                return Response({"url": self.files[file_id].url})
        raise AssertionError("unknown call")

    def read_send(self, request):
        def compare(expected):
            assert (request.path, body) == (expected.url.path, json.loads(expected.content))
            contact = {"input": sent.recipient, "wa_id": sent.recipient}
            return httpx.Response(200, json={"messages": [{"id": "1"}], "contacts": [contact]})

        body = request.json()
        sent = Sent(body.get("to") or body["recipient"], raw=body)
        session = httpx.Client(transport=httpx.MockTransport(compare))
        client = pywa.WhatsApp(NUMBER_ID, self.token, session=session)
        kind, content = body["type"], body[body["type"]]
        common = {"to": sent.recipient, "tracker": body["biz_opaque_callback_data"]}
        if kind == "text":
            sent.text = content["body"]
            client.send_message(text=sent.text, **common)
        elif kind == "interactive":
            sent.text = content["body"]["text"]
            assert len(sent.text) <= 1024
            sent.buttons, buttons = read_buttons(content["action"])
            client.send_message(text=sent.text, buttons=buttons, **common)
        elif kind == "template":
            language = TemplateLanguage(content["language"]["code"])
            params = [read_parameters(part["parameters"]) for part in content.get("components", [])]
            client.send_template(
                name=content["name"], language=language, params=params or None, **common
            )
        else:
            sent.file = self.files[content["id"]]
            name = {"filename": sent.file.name} if kind == "document" else {}
            getattr(client, f"send_{kind}")(**{kind: sent.file.id}, **name, **common)
        return sent


def read_buttons(action):
    """Returns them as pairs, and as pywa's objects."""
    if "buttons" in action:
        pairs = [(button["reply"]["title"], button["reply"]["id"]) for button in action["buttons"]]
        assert len(pairs) <= 3 and all(len(title) <= 20 for title, _ in pairs)
        return pairs, [types.Button(*pair) for pair in pairs]
    [section] = action["sections"]
    pairs = [(row["title"], row["id"]) for row in section["rows"]]
    assert len(pairs) <= 10 and all(len(title) <= 24 for title, _ in pairs)
    rows = [types.SectionRow(*pair) for pair in pairs]
    return pairs, types.SectionList(action["button"], [types.Section(section["title"], rows)])


def read_parameters(values):
    if "parameter_name" in values[0]:
        return BodyText.params(**{value["parameter_name"]: value["text"] for value in values})
    return BodyText.params(*[value["text"] for value in values])
