"""Posts Telegram's updates at a fixed rate, and times the answers, which follow the commit.

Usage: channel_bench.py BUILD [RATE [SECONDS [cluster]]]
"""

import asyncio
import json
import os
import sys
import time
from pathlib import Path

from bench import CLUSTER, ONE_PROCESS, running_server
from desk_bench import Caller
from help_bench import read_cpu_ms

P99_TARGET_MS = 100
# So many customers write in turns. One of them is new in every 20 messages.
ACTIVE_CUSTOMERS, MESSAGES_PER_CUSTOMER = 200, 20
CONNECTIONS = 90
SECRET = "0123456789abcdef" * 2


def build_request(number):
    turn, place = divmod(number, ACTIVE_CUSTOMERS)
    customer = 1 + place + (turn + place) // MESSAGES_PER_CUSTOMER * ACTIVE_CUSTOMERS
    message = {"message_id": number, "date": int(time.time()), "text": f"Where is my order {number}?"}
    message |= {"chat": {"id": customer, "type": "private"}, "from": {"first_name": "Ada"}}
    body = json.dumps({"update_id": number, "message": message})
    head = f"Host: localhost\r\nX-Telegram-Bot-Api-Secret-Token: {SECRET}\r\nContent-Length: {len(body)}"
    return f"POST /v1/hooks/demo/telegram HTTP/1.1\r\n{head}\r\n\r\n{body}".encode()


async def post_updates(address, numbers, rate):
    """Returns milliseconds since each request was due, so that a stalled server cannot hide its delay."""
    times, waiting, start = [], enumerate(numbers), time.perf_counter() + 0.5

    async def use_connection():
        reader, writer = await asyncio.open_connection(*address.split(":"))
        for index, number in waiting:
            due = start + index / rate
            await asyncio.sleep(due - time.perf_counter())
            writer.write(build_request(number))
            head = await reader.readuntil(b"\r\n\r\n")
            assert head.startswith(b"HTTP/1.1 200"), head + await reader.read(500)
            times.append((time.perf_counter() - due) * 1000)
        writer.close()

    await asyncio.gather(*(use_connection() for _ in range(CONNECTIONS)))
    return sorted(times)


def count_stored_messages(api):
    count, token = 0, ""
    while token is not None:
        page = api.call(f"conversations?channel=telegram&pageSize=100&pageToken={token}")
        for conversation in page.get("conversations", []):
            time.sleep(0.004)
            events = api.call(f"conversations/{conversation['conversationId']}/events")["events"]
            count += sum("origin" in event.get("message", {}) for event in events)
        token = page.get("nextPageToken") or None
    return count


def main(build, rate=500, seconds=30, cluster=None):
    rate, total = int(rate), ACTIVE_CUSTOMERS + int(rate) * int(seconds)
    os.environ["FRONTDESK_COURIER__PUBLIC_URL"] = "https://desk.shop.example"
    # Only the count at the end needs more than the default limits.
    os.environ["FRONTDESK_GATEWAY__LIMITS__PERSON_REQUESTS_PER_SECOND"] = "500"
    with running_server(Path(build), CLUSTER if cluster else ONE_PROCESS, 0, default_limits=True) as server:
        api = Caller(server, next(one for one in server.announcement["agents"] if one["role"] == "administrator"))
        # Nothing is sent, so no platform listens. The server logs a broken channel, which still receives.
        settings = {"bot_token": "1:unused", "secret_token": SECRET, "api_url": "http://127.0.0.1:1"}
        api.call("channels/telegram", kind="telegram", settings=settings)
        asyncio.run(post_updates(api.address, range(ACTIVE_CUSTOMERS), 50))
        cpu_before = read_cpu_ms(server)
        times = asyncio.run(post_updates(api.address, range(ACTIVE_CUSTOMERS, total), rate))
        cpu = "" if cluster else f", {(read_cpu_ms(server) - cpu_before) / len(times):.2f} ms of CPU each"
        p50, p99 = times[len(times) // 2], times[len(times) * 99 // 100]
        print(f"{len(times)} messages at {rate} a second: p50 {p50:.1f} ms, p99 {p99:.1f} ms{cpu}")
        # The list of conversations may be behind.
        deadline = time.monotonic() + 90
        while (stored := count_stored_messages(api)) != total:
            assert time.monotonic() < deadline, f"{stored} of {total} messages are stored"
            time.sleep(3)
        print("each message is stored once")
    return "the target was missed" if p99 > P99_TARGET_MS else None


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
