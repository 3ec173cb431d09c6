"""Channels under an operator's hands: removal, limits, metrics, backups and the encryption key."""

import os
import re
import shutil
import socket
import subprocess
from concurrent.futures import ThreadPoolExecutor

import pytest
from fake_platform import Incoming, Request, send_request
from harness import ENVIRONMENT, Channel, Frontdesk, wait_until
from platforms.generic import Generic
from platforms.qq import QQ


def test_many_channels_are_saved_at_once(connect):
    with ThreadPoolExecutor(20) as pool:
        assert len(list(pool.map(connect, [Generic] * 20))) == 20


def test_answers_of_a_removed_channel_fail(connect, frontdesk):
    channel = connect(Generic)
    late, away = channel.new_customer(at=1), channel.new_customer()
    away.wait_for_delivery(sent := away.reply("Sent"), "sent")
    channel.platform.faults[away.sender] = [None] + ["outage"] * 9
    away.wait_for_delivery(half_sent := away.reply("Long " * 150), "delayed")
    late.wait_for_delivery(waiting := late.reply("Late"), "waiting")
    frontdesk.call("POST", f"{late.path}:resolve", {})
    frontdesk.call("DELETE", f"/v1/channels/{channel.name}")
    late.wait_for_delivery(waiting, "failed")
    away.wait_for_delivery(half_sent, "failed")
    assert away.wait_for_delivery(away.reply("New"), "failed")["problem"] == "channel_removed"
    assert away.delivery(sent) == "sent" and any("reopened" in event for event in late.events())


def test_only_the_same_kind_gets_the_name_of_a_deleted_channel(connect, frontdesk):
    channel, other = connect(Generic), connect(QQ)
    path = f"/v1/channels/{channel.name}"
    frontdesk.call("DELETE", path)
    with frontdesk.configured({"title": "Another title"}):
        assert frontdesk.call("GET", "/v1/channels")["deletedChannels"][channel.name] == "generic"

    answer = frontdesk.send("POST", path, {"kind": "qq", "settings": other.platform.settings()})

    assert answer.status == 400 and b"deleted channel" in answer.body
    assert not channel.save().get("error")


def test_blocked_sender_is_dropped_until_the_block_ends(connect, frontdesk):
    customer = connect(Generic).new_customer()
    block = {"conversationId": customer.conversation_id, "reason": "Spam", "duration": "600s"}
    visitor = frontdesk.call("POST", "/v1/blocks", block)["visitor"]["id"]
    customer.write("Blocked")
    frontdesk.call("DELETE", f"/v1/blocks/{visitor}")
    wait_until(lambda: customer.write("Sorry") and customer.find_message("Sorry"))
    assert not customer.find_message("Blocked")


def test_surplus_messages_wait_and_a_flood_is_cut_off(tmp_path):
    limit = {"GATEWAY__LIMITS__PERSON_CHANNEL_MESSAGES_PER_HOUR": "3"}
    with Frontdesk(tmp_path, **limit) as server, Channel(server, Generic) as channel:
        customer = channel.new_customer()
        for number in range(9):
            channel.deliver(channel.platform.build_request(customer.greeting))
            customer.write(str(number))
        # The last stored message overdraws the budget.
        assert customer.texts()[1:] == ["0", "1", "2"]
        assert "channel_flood" not in str(customer.events())
        assert server.call("GET", "/v1/health")["entries"][0]["kind"] == "flood"

        # A start fills the budget again.
        server.restart()
        customer.wait_for_text("6")
        assert customer.texts()[1:] == list("0123456")

        for _ in range(200):
            customer.write("Flood")
        # One notice for each hour of the clock.
        assert str(customer.events()).count("channel_flood") in (1, 2)
        channel.new_customer()


@pytest.mark.parametrize("body", [b"{}", b'{"op":13,"d":{"event_ts":"1","plain_token":"a"}}'])
def test_only_signed_messages_pass_the_limit_of_a_network(tmp_path, body):
    def post_many(request):
        request.headers["X-Forwarded-For"] = "192.0.2.1"
        return {channel.post(request).status for _ in range(30)}

    settings = {"GATEWAY__LIMITS__NETWORK_HTTP_REQUESTS_PER_SECOND": "1"}
    settings["GATEWAY__TRUSTED_PROXIES"] = '["127.0.0.1"]'
    with Frontdesk(tmp_path, **settings) as server, Channel(server, QQ) as channel:
        assert post_many(channel.platform.build_request(Incoming("ada", "Hello"))) == {200}
        assert post_many(Request(body)) == {403 if body == b"{}" else 200, 429}


def test_failing_answer_shows_only_in_the_metric_of_channels(tmp_path):
    def list_failing_kinds():
        text = send_request(f"http://{address}/metrics", Request(method="GET")).body.decode()
        return re.findall(r'courier_failing_seconds{.*kind="(\w+)".*} [1-9]', text)

    with socket.create_server(("127.0.0.1", 0)) as free:
        address = f"127.0.0.1:{free.getsockname()[1]}"
    settings = {"CLUSTER__HEALTH_LISTEN": address, "COURIER__CHECK_SECS": "1"}
    with Frontdesk(tmp_path, **settings) as server, Channel(server, Generic) as channel:
        customer = channel.new_customer()
        channel.platform.revoke_token()
        customer.reply("Patience")
        assert wait_until(list_failing_kinds) == ["channel"]


def run_on_data(server, *words):
    command = [os.environ["FRONTDESK_BIN"], *words, "--data", server.folder / "data"]
    return subprocess.run(command, env=ENVIRONMENT, stdout=subprocess.PIPE, text=True).stdout


def test_restored_backup_keeps_secrets_senders_and_waiting_answers(tmp_path):
    with Frontdesk(tmp_path) as server, Channel(server, Generic) as channel:
        customer = channel.new_customer(at=1)
        customer.wait_for_delivery(seq := customer.reply("Late"), "waiting")
        run_on_data(server, "ctl", "backup", tmp_path / "backup")
        server.folder = tmp_path / "restored"
        server.folder.mkdir()
        run_on_data(server, "ctl", "restore", tmp_path / "backup")
        shutil.copy(tmp_path / "data/encryption-key", server.folder / "data")
        server.restart()
        channel.deliver(channel.platform.build_request(customer.greeting))
        customer.write("Back")
        customer.wait_for_delivery(seq, "sent")
        assert (customer.texts()[1:], customer.sent_text()) == (["Late", "Back"], "Late")


@pytest.mark.parametrize("is_found", [True, False])
def test_messages_wait_after_the_encryption_key_is_given_up(tmp_path, is_found):
    with Frontdesk(tmp_path) as server, Channel(server, Generic) as channel:
        customer, key = channel.new_customer(), tmp_path / "data/encryption-key"
        server.process.kill()
        server.process.wait()
        lost = key.rename(tmp_path / "lost")
        assert re.search("FAIL +encryption key", run_on_data(server, "doctor"))
        assert channel.name in run_on_data(server, "recover", "secrets", "--key-is-lost")
        server.restart()
        request = channel.platform.build_request(Incoming(customer.sender, "Meanwhile"))
        assert channel.post(request).status == 503
        customer.wait_for_delivery(seq := customer.reply("Patience"), "delayed")
        assert "enter them again" in channel.state()["error"]
        if is_found:
            key.write_text(key.read_text() + lost.read_text())
            server.restart()
        else:
            channel.save()
        customer.wait_for_delivery(seq, "sent")
        channel.deliver(request)
        assert customer.find_message("Meanwhile") and not channel.state().get("error")
