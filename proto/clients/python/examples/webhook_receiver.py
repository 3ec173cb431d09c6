"""Receives a webhook, and prints the text of each message."""

import os
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

from frontdesk import verify_webhook


class Receiver(BaseHTTPRequestHandler):
    def do_POST(self) -> None:
        length = int(self.headers.get("content-length", 0))
        body = self.rfile.read(length) if 0 <= length <= 1_000_000 else b""
        payload = verify_webhook(os.environ["WEBHOOK_SECRET"], self.headers, body)
        if payload and payload.data and payload.data.message:
            print(f"{payload.conversation_id}: {payload.data.message.text}", flush=True)
        self.send_response(204 if payload else 401)
        self.end_headers()


server = ThreadingHTTPServer(("127.0.0.1", int(os.environ.get("PORT", "3000"))), Receiver)
print(f"Listening on http://127.0.0.1:{server.server_port}", flush=True)
server.serve_forever()
