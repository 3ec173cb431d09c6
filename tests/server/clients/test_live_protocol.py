"""Speaks the protocol with the frames of the page "Write your own client", without a package."""

import json
import re
import shutil
import time
from contextlib import contextmanager
from urllib.request import Request, urlopen

from servers import REPOSITORY
from websockets.sync.client import connect

PAGE = (REPOSITORY / "services/docs/api/live-protocol.md").read_text()
NOW = f"{time.time_ns() // 1_000_000:012x}"
CHAT = f"{NOW[:8]}-{NOW[8:]}-7000-8000-000000000001"
APP = "capacitor://localhost"


def printed_frame(kind, event=None):
    """The cursor of the frame stands at `event`, or at 0."""
    line = re.search(rf'^{{"id":\d+,"{kind}".*', PAGE, re.MULTILINE)[0]
    line = line.replace("CHAT", CHAT).replace('"seq":5', f'"seq":{event["seq"] if event else 0}')
    return re.sub(r"2026-.*Z", event["at"], line) if event else line


def issue_token(frontdesk):
    body = json.dumps({"siteKey": frontdesk.site_key}).encode()
    headers = {"content-type": "application/json", "origin": APP}
    with urlopen(Request(f"{frontdesk.url}/v1/auth:issueVisitorToken", body, headers)) as answer:
        assert answer.headers["access-control-allow-origin"] in ("*", APP)
        return json.load(answer)["token"]


@contextmanager
def open_chat(frontdesk, token, event=None):
    """Yields a function that sends a frame, and returns the first frame that contains `awaited`."""
    url = frontdesk.url.replace("http", "ws") + "/v1/ws"
    deadline = time.monotonic() + 60
    with connect(url, subprotocols=["frontdesk.v1.json"], origin=APP) as socket:
        batches = iter(lambda: json.loads(socket.recv(timeout=deadline - time.monotonic())), None)
        frames = (frame for batch in batches for frame in batch["frames"])

        def exchange(frame, awaited):
            socket.send(f'{{"frames":[{frame}]}}')
            while awaited not in json.dumps(answer := next(frames)):
                print(answer)
            return answer

        exchange(printed_frame("hello", event).replace("TOKEN", token), "welcome")
        yield exchange


def restart_after_copy(frontdesk, source, target):
    frontdesk.kill()
    shutil.rmtree(frontdesk.folder / target, ignore_errors=True)
    shutil.copytree(frontdesk.folder / source, frontdesk.folder / target)
    frontdesk.start()


def test_app_reads_again_after_the_server_has_lost_events(own_server):
    token = issue_token(own_server)
    with open_chat(own_server, token) as exchange:
        exchange(printed_frame("start"), "headSeq")
    restart_after_copy(own_server, "data", "replica")
    with open_chat(own_server, token) as exchange:
        lost = exchange(printed_frame("send"), '"text": "Where')["event"]["event"]
        exchange(printed_frame("markRead", lost), "done")

    restart_after_copy(own_server, "replica", "data")
    with open_chat(own_server, token) as exchange:
        exchange(printed_frame("send").replace("Where", "When"), '"sent"')
    with open_chat(own_server, token, lost) as exchange:
        push = exchange("", '"error"')
        reply = exchange(printed_frame("subscribe", lost), '"error"')
        found = exchange(printed_frame("subscribe"), '"text": "When')["event"]["event"]

    assert found["seq"] == lost["seq"]
    for frame in push, reply:
        assert frame["error"]["conversationId"] == CHAT
        assert f"| `{frame['error']['code']}`, with a cursor above 0 |" in PAGE
