"""The signature, token and errors that Meta's platforms share. `pywa` checks each signature."""

import hmac
import json
from dataclasses import replace

from fake_platform import REJECTION_TEXT, Platform, Rejection, Request, Response, new_secret
from pywa.utils import webhook_updates_validator

DAY = 86_400
SIGNATURE = "X-Hub-Signature-256"


class Meta(Platform):
    window_seconds = DAY
    has_buttons = True
    app_secret = new_secret()
    token_expires_at = 0

    def settings(self):
        return {"api_url": self.url, "access_token": self.token, "app_secret": self.app_secret}

    def sign(self, update):
        body = json.dumps(update).encode()
        signature = "sha256=" + hmac.digest(self.app_secret.encode(), body, "sha256").hex()
        assert webhook_updates_validator(self.app_secret, body, signature)
        return Request(body, {"Content-Type": "application/json", SIGNATURE: signature})

    def forge(self, request):
        wrong = "sha256=" + hmac.digest(b"", request.body, "sha256").hex()
        return [
            replace(request, headers={}),
            replace(request, headers={SIGNATURE: wrong}),
            replace(request, body=request.body + b" "),
        ]

    def check_bearer(self, request):
        token = request.headers["authorization"].removeprefix("Bearer ")
        self.check_token(token)
        self.check_proof(request, token)

    def check_proof(self, request, token):
        """As for an app with "Require App Secret"."""
        proof = hmac.digest(self.app_secret.encode(), token.encode(), "sha256").hex()
        if request.query.get("appsecret_proof") != proof:
            raise Rejection("proof")

    def describe_token(self, request, **facts):
        self.check_token(request.query["input_token"])
        return Response({"data": {"is_valid": True, "expires_at": self.token_expires_at} | facts})

    def reject(self, reason):
        code, subcode = (self.error_codes() | {"proof": (100, 0)})[reason]
        error = {"message": REJECTION_TEXT, "code": code, "error_subcode": subcode}
        if reason == "proof":
            error["message"] += ": Invalid appsecret_proof provided in the API argument"
        return Response({"error": error}, 400)
