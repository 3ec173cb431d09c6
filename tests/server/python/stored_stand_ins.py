"""The other systems that a server talks to while a sample is recorded, all on this machine."""

import json
import socketserver
import time
from datetime import UTC, datetime
from hashlib import sha256

import jwt
from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey
from fake_platform import Platform, Response
from jwt.algorithms import OKPAlgorithm
from watched_desk import LineServer, SmtpHandler

CANCEL_TOOL = {
    "name": "cancel_order",
    "description": "Cancels the customer's last order.",
    "inputSchema": {"type": "object", "properties": {"customer_id": {"type": "string"}}},
}
PAGE = b"""<html lang="en"><title>Washing</title><main><h1>Washing a coat</h1>
<p>Wash the coat at thirty degrees, and let it dry on a hanger for two days. Never iron it.</p>
<p>A dry cleaner may clean it once a year, but must use no strong solvents.</p></main></html>"""


class WebServices(Platform):
    """The first part of a path chooses the service."""

    def __init__(self):
        super().__init__()
        self.signing_key = Ed25519PrivateKey.generate()

    def answer(self, request):
        service = request.path.split("/")[1]
        if not hasattr(self, f"answer_{service}"):
            return Response(status=404)
        return getattr(self, f"answer_{service}")(request)

    def answer_push(self, _):
        return Response(status=201)

    def answer_broken(self, _):
        return Response(status=500)

    def answer_manual(self, request):
        if request.path != "/manual/":
            return Response(status=404)
        return Response(PAGE, headers={"Content-Type": "text/html"})

    def answer_model(self, request):
        texts = request.json()["input"]
        vectors = [[byte / 128 - 1 for byte in sha256(text.encode()).digest()] for text in texts]
        data = [{"index": index, "embedding": vector} for index, vector in enumerate(vectors)]
        return Response({"data": data, "usage": {"total_tokens": 7}})

    def answer_mcp(self, request):
        if request.method != "POST":
            return Response(status=405)
        call = request.json()
        if "id" not in call:
            return Response(status=202)
        results = {
            "initialize": {
                "protocolVersion": "2025-06-18",
                "capabilities": {"tools": {}},
                "serverInfo": {"name": "Shop", "version": "1"},
            },
            "tools/list": {"tools": [CANCEL_TOOL]},
            "tools/call": {"content": [{"type": "text", "text": "Cancelled"}]},
        }
        return Response({"jsonrpc": "2.0", "id": call["id"], "result": results[call["method"]]})

    def answer_sso(self, request):
        """The code of a sign-in is its nonce."""
        issuer = f"{self.url}/sso"
        if request.path == "/sso/keys":
            key = json.loads(OKPAlgorithm.to_jwk(self.signing_key.public_key()))
            return Response({"keys": [key | {"alg": "EdDSA"}]})
        if request.path == "/sso/token":
            now = int(time.time())
            claims = {"iss": issuer, "aud": "frontdesk", "iat": now, "exp": now + 60}
            claims |= {"sub": "lee", "email": "lee@shop.example", "email_verified": True}
            token = jwt.encode(
                claims | {"nonce": request.form()["code"]}, self.signing_key, "EdDSA"
            )
            return Response({"id_token": token, "access_token": "sample", "token_type": "Bearer"})
        endpoints = {"authorization_endpoint": f"{issuer}/sign-in", "jwks_uri": f"{issuer}/keys"}
        return Response({"issuer": issuer, "token_endpoint": f"{issuer}/token"} | endpoints)

    def answer_api(self, request):
        """A Chatwoot with one conversation. It has no message, so the import reports it."""
        name = request.path.rpartition("/")[2]
        if name == "conversations":
            conversation = {"id": 7, "status": "resolved", "meta": {"sender": {"id": 1}}}
            return Response({"data": {"meta": {"all_count": 1}, "payload": [conversation]}})
        return Response([] if name in ("agents", "canned_responses") else {"payload": []})


class ImapHandler(socketserver.StreamRequestHandler):
    """An email's UID is its place in the list. The server fails to return an empty email."""

    def handle(self):
        self.wfile.write(b"* OK sample\r\n")
        for line in self.rfile:
            tag, command = line.decode().strip().split(" ", 1)
            self.wfile.write(f"{self.answer(command)}{tag} OK done\r\n".encode())

    def answer(self, command):
        emails = dict(enumerate(self.server.emails, 1))
        if command.startswith("CAPABILITY"):
            return "* CAPABILITY IMAP4rev1\r\n"
        if command.startswith("EXAMINE"):
            return f"* OK [UIDVALIDITY 7] ok\r\n* OK [UIDNEXT {len(emails) + 1}] ok\r\n"
        if command.startswith("UID SEARCH"):
            return "* SEARCH" + "".join(f" {uid}" for uid in emails) + "\r\n"
        if "RFC822.SIZE" in command:
            date = f'INTERNALDATE "{datetime.now(UTC):%d-%b-%Y %H:%M:%S} +0000"'
            return "".join(f"* {n} FETCH (UID {n} RFC822.SIZE 500 {date})\r\n" for n in emails)
        if "BODY.PEEK" in command and (text := emails[uid := int(command.split()[2])]):
            return f"* {uid} FETCH (UID {uid} BODY[]<0> {{{len(text)}}}\r\n{text})\r\n"
        return ""


class StandIns:
    def __init__(self):
        self.web = WebServices()
        self.sent_emails = []
        self.mailbox = []
        self.smtp = LineServer(SmtpHandler, self.sent_emails)
        self.imap = LineServer(ImapHandler, self.mailbox)

    def settings(self):
        purposes = '["channels","webhooks","models","websites","imports","pushes"]'
        return {
            "COURIER__PRIVATE_ENDPOINTS": f'[{{host="127.0.0.1",port=0,purposes={purposes}}}]',
            "COURIER__SMTP_URL": f"smtp://{self.smtp.address}",
            "COURIER__IMAP_URL": f"imap://support:sample@{self.imap.address}/INBOX",
            "COURIER__IMAP_POLL_SECS": "1",
            "COURIER__TRUST_AUTHENTICATION_RESULTS": "true",
            "GATEWAY__OIDC__ISSUER": f"{self.web.url}/sso",
            "GATEWAY__OIDC__CLIENT_ID": "frontdesk",
            "GATEWAY__OIDC__CLIENT_SECRET": "sample",
            "GATEWAY__OIDC__PUBLIC_ADDRESS": "https://desk.shop.example",
            "GATEWAY__OIDC__GRANTS": '[{site="shop"}]',
        }
