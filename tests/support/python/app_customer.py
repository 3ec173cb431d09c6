"""A signed-in customer with an app, who speaks the live protocol over a WebSocket."""

import json
import threading
import time
from contextlib import suppress
from itertools import count

import jwt
from fake_platform import next_number
from harness import wait_until
from websockets import ConnectionClosed
from websockets.sync.client import connect


class AppDevice:
    """Devices with the same `customer` share an inbox. `rows` follows the schema's comments."""

    def __init__(self, server, customer=None, request=None, **claims):
        """Without a request for its token, the server's own site signs the customer in."""
        self.server, self.customer = server, customer or f"buyer{next_number()}"
        if not request:
            claims |= {"sub": self.customer, "exp": int(time.time()) + 600}
            request = {"siteKey": server.ready["siteKey"]}
            request["identityToken"] = jwt.encode(claims, server.identity_secret)
        issued = server.call("POST", "/v1/auth:issueVisitorToken", request)
        self.token, self.visitor_id = issued["token"], issued["subject"]["id"]
        self.ids = count(1)
        self.answers, self.events, self.rows, self.badge = {}, [], {}, None

    def __enter__(self):
        url = self.server.url.replace("http", "ws") + "/v1/ws"
        options = {
            "subprotocols": ["frontdesk.v1.json"],
            "proxy": None,
            "ping_interval": None,
        }
        self.connection = connect(url, max_size=None, **options)
        self.socket = self.connection.__enter__()
        threading.Thread(target=self.read_frames, daemon=True).start()
        self.welcome = self.call("hello", token=self.token)
        self.call("watchCustomerInbox", enabled=True)
        return self

    def __exit__(self, *error):
        self.connection.__exit__(*error)

    def read_frames(self):
        with suppress(ConnectionClosed):
            for batch in self.socket:
                for frame in json.loads(batch)["frames"]:
                    if "id" in frame:
                        self.answers[frame.pop("id")] = frame
                    elif "ping" in frame:
                        self.socket.send('{"frames": [{"pong": {}}]}')
                    elif "event" in frame:
                        self.events.append(frame["event"])
                    elif "customerInbox" in frame:
                        self.update_inbox(frame["customerInbox"])

    def update_inbox(self, push):
        rows = {} if push.get("isSnapshot") else dict(self.rows)
        rows |= {row["conversationId"]: row for row in push.get("rows", [])}
        self.rows = {id: rows[id] for id in rows.keys() - push.get("removedIds", [])}
        self.badge = push.get("unreadTotal", 0)

    def begin(self, kind, **fields):
        """Sends a request, and returns the function that waits for its answer."""
        id = next(self.ids)
        self.socket.send(json.dumps({"frames": [{"id": id, kind: fields}]}))
        return lambda: wait_until(lambda: self.answers.get(id), lambda: kind)

    def call(self, kind, **fields):
        answer = self.begin(kind, **fields)()
        assert "error" not in answer, answer
        return next(iter(answer.values()))

    def fail(self, kind, **fields):
        """Returns the error."""
        return self.begin(kind, **fields)()["error"]

    def start(self, text="Hello", **fields):
        first = {"clientMsgId": f"m{next_number()}", "text": text}
        usual = {"key": f"order:{next_number()}", "queue": "app", "firstMessage": first}
        return self.call("start", **usual | fields)["conversationId"]

    def send(self, thread, text="", **fields):
        message = {
            "conversationId": thread,
            "clientMsgId": f"m{next_number()}",
            "text": text,
        }
        return self.call("send", **message | fields)["seq"]

    def history(self, thread):
        history = self.call("getHistory", conversationId=thread, limit=200)
        return [push["event"] for push in history["events"]]

    def messages(self, thread):
        return {
            event["seq"]: event["message"] for event in self.history(thread) if "message" in event
        }

    def wait_for_row(self, thread, text, unread=0):
        def find():
            row = self.rows.get(thread, {})
            shown = (
                row.get("lastMessage", {}).get("text", ""),
                row.get("unreadCount", 0),
            )
            return shown == (text, unread) and row

        return wait_until(find, lambda: self.rows.get(thread))

    def wait_for_badge(self, unread):
        wait_until(lambda: self.badge == unread, lambda: (self.badge, self.rows))
