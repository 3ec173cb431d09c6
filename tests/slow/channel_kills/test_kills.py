"""Kills the courier of a cluster while customers and the staff write on every channel."""

import json
import os
import random
import signal
import threading
import time
from collections import Counter
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack

from fake_platform import SECRET_MARK, Incoming, next_number
from harness import CLUSTER, Channel, Frontdesk, wait_until
from platforms import list_platforms

KILL_COUNT = 20


def chat_until(is_done, customer):
    """Returns the texts of the customer and of the staff."""
    questions, replies = [customer.greeting.text], []
    while not is_done.wait(random.uniform(0, 0.4)):
        texts = [f"question-{next_number()}" for _ in range(2)]
        requests = [customer.platform.build_request(Incoming(customer.sender, t)) for t in texts]
        for request in filter(None, random.sample(requests * 2, 4)):
            wait_until(lambda request=request: customer.channel.post(request).status == 200)
        questions += texts
        replies.append(f"reply-{next_number()}")
        customer.reply(replies[-1])
        customer.wait_until(lambda: replies[-1] in customer.sent_text())
    customer.wait_until(lambda: set(questions) <= set(customer.texts()))
    return questions, replies


def kill_courier(frontdesk, platform, during_send):
    def find_pid():
        processes = json.loads((frontdesk.folder / "data/processes.json").read_text())
        return next(process["pid"] for process in processes if process["kind"] == "courier")

    pid, has_sent, is_killed = find_pid(), threading.Event(), threading.Event()
    # The platform has then delivered a message, and the courier never learns of it.
    platform.after_send = lambda: has_sent.set() or (during_send and is_killed.wait())
    wait_until(has_sent.is_set, lambda: f"{platform.kind} gets no more messages")
    time.sleep(random.uniform(0, 1))
    os.kill(pid, signal.SIGKILL)
    is_killed.set()
    wait_until(lambda: find_pid() not in (pid, None, 0))


def test_killed_courier_loses_no_message_and_stores_each_once(cluster_folder):
    with ExitStack() as stack:
        frontdesk = stack.enter_context(Frontdesk(cluster_folder, CLUSTER))
        channels = [stack.enter_context(Channel(frontdesk, one)) for one in list_platforms()]
        customers = [channel.new_customer() for channel in channels * 2]
        pool, is_done = stack.enter_context(ThreadPoolExecutor(len(customers))), threading.Event()
        chats = [pool.submit(chat_until, is_done, customer) for customer in customers]
        try:
            for kill in range(KILL_COUNT):
                kill_courier(frontdesk, channels[kill // 2 % len(channels)].platform, kill % 2 == 0)
        finally:
            is_done.set()
            results = [chat.result() for chat in chats]
        totals = Counter()
        for customer, (questions, replies) in zip(customers, results, strict=True):
            assert sorted(customer.texts()) == sorted(questions + replies)
            assert len(customer.channel.list_conversations()) == 2
            sent = customer.sent_text().split()
            assert list(dict.fromkeys(sent)) == replies
            repeats = len(sent) - len(replies)
            assert repeats <= (0 if customer.platform.rejects_repeats else KILL_COUNT)
            totals.update(questions=len(questions), replies=len(replies), repeated_sends=repeats)
        print(dict(totals))
        assert totals["repeated_sends"], "no kill has interrupted a send"
        assert not any(
            SECRET_MARK in log.read_text() for log in cluster_folder.rglob("courier*.log")
        )
