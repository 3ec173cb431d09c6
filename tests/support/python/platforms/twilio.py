"""Twilio. Its own library signs each request, and must build the same calls as we do."""

from base64 import b64decode
from dataclasses import replace
from datetime import datetime
from email.utils import formatdate
from unittest.mock import Mock
from urllib.parse import parse_qsl, urldefrag, urlencode, urlsplit

from fake_platform import REJECTION_TEXT, Platform, Request, Response, Sent, next_number
from twilio.http.response import Response as LibraryResponse
from twilio.request_validator import SIGNATURE_HEADER, RequestValidator
from twilio.rest import Client

ACCOUNT, OWN_NUMBER = "AC1000", "+15550100"
ERRORS = {"token": (401, 20003), "rate": (429, 20429), "unreachable": (400, 21610)}


def assert_same_call(request, values, make_call):
    http = Mock(is_async=False)
    http.request.return_value = LibraryResponse(200, '{"messages": []}')
    make_call(Client(ACCOUNT, "token", http_client=http).messages)
    (method, url), options = http.request.call_args
    assert (method, urlsplit(url).path) == (request.method, request.path)
    expected = options["data"] or options["params"]
    assert urlencode(sorted(expected.items()), doseq=True) == urlencode(sorted(values.items()))


class Twilio(Platform):
    kind = "twilio"
    max_text = 1600
    # The messages in Twilio's list, from the newest.
    listed = ()

    def settings(self):
        account = {"account_sid": ACCOUNT, "auth_token": self.token, "phone_number": OWN_NUMBER}
        return account | {"api_url": self.url, "sends_mms": "true"}

    def new_sender(self):
        return f"+{next_number()}"

    def sign(self, fields, url=None, key=None, algorithm=None):
        url = urldefrag(url or self.webhook_url).url
        signature = RequestValidator(key or self.token).compute_signature(url, fields, algorithm)
        headers = {"Content-Type": "application/x-www-form-urlencoded", SIGNATURE_HEADER: signature}
        return Request(urlencode(fields).encode(), headers, dict(parse_qsl(urlsplit(url).query)))

    def build_request(self, message, **signing):
        fields = {"MessageSid": f"SM{message.number}", "From": message.sender, "To": OWN_NUMBER}
        fields["Body"] = "" if message.is_unknown else message.text
        if message.file:
            fields |= {"NumMedia": "1", "MediaUrl0": message.file.url}
        return self.sign(fields, **signing)

    def forge(self, request):
        return [
            replace(request, headers={}),
            replace(request, headers=self.sign({}).headers),
            replace(request, body=b"From=%2B1&" + request.body),
            replace(request, query={"part": "1"}),
        ]

    def check_basic(self, request):
        credentials = b64decode(request.headers["authorization"].removeprefix("Basic ")).decode()
        self.check_token(credentials.removeprefix(f"{ACCOUNT}:"))

    def answer_file(self, request, file_id):
        """Twilio redirects to a store that must not get the token."""
        if request.query:
            assert "authorization" not in request.headers
            return super().answer_file(request, file_id.removesuffix(".mp3"))
        self.check_basic(request)
        return Response(status=307, headers={"Location": f"{self.url}/files/{file_id}?signed=1"})

    def answer(self, request):
        self.check_basic(request)
        path = request.path.removeprefix(f"/2010-04-01/Accounts/{ACCOUNT}/")
        match request.method, *path.split("/"):
            case "POST", "Messages.json":
                return Response({"sid": f"SM{self.accept(self.read_send(request))}"}, 201)
            case "GET", "Messages.json":
                return self.list_messages(request)
            case "GET", "Messages", sid, "Media.json":
                files = [message.file for message in self.listed if sid == f"SM{message.number}"]
                return Response({"media_list": [{"sid": file.id} for file in files]})
            case "GET", "Messages", _, "Media", file_id:
                return self.answer_file(request, file_id)
            case "GET", "IncomingPhoneNumbers.json":
                return Response({"incoming_phone_numbers": [{"phone_number": OWN_NUMBER}]})
        raise AssertionError("unknown call")

    def read_send(self, request):
        form = request.form()
        url = form.get("MediaUrl")
        options = {"media_url": [url]} if url else {"body": form["Body"]}
        options |= {"from_": OWN_NUMBER, "status_callback": form["StatusCallback"]}
        assert_same_call(request, form, lambda messages: messages.create(form["To"], **options))
        return Sent(form["To"], form.get("Body", ""), file=url and self.fetch_file(url), raw=form)

    def list_messages(self, request):
        """A page has two messages. The time is not filtered."""
        start = int(request.query.get("PageToken", 0))
        if not start:
            if request.query["To"] != OWN_NUMBER:
                return Response({"messages": []})
            since = datetime.fromisoformat(request.query["DateSent>"])
            options = {"to": OWN_NUMBER, "date_sent_after": since, "page_size": 200}
            assert_same_call(request, request.query, lambda messages: messages.page(**options))
        page = [
            {"sid": f"SM{it.number}", "from": it.sender, "body": it.text, "direction": "inbound"}
            | {"date_sent": formatdate(it.at), "num_media": "1" if it.file else "0"}
            for it in self.listed[start : start + 2]
        ]
        following = f"{request.path}?PageToken={start + 2}" if page else None
        return Response({"messages": page, "next_page_uri": following})

    def reject(self, reason):
        status, code = ERRORS[reason]
        return Response({"code": code, "message": REJECTION_TEXT, "status": status}, status)
