"""The engine's promises that do not depend on a platform."""

import os
import subprocess
import threading

from fake_platform import REJECTION_TEXT, File, Request
from harness import ENVIRONMENT, PICTURE, wait_until
from platforms.generic import Generic


def find_record(customer):
    visitor = customer.events()[0]["by"]["id"]
    return customer.frontdesk.call("GET", f"/v1/customers/{visitor}")


def test_slow_file_follows_its_text_and_is_removed_with_it(connect):
    customer, release = connect(Generic).new_customer(), threading.Event()
    serve = customer.platform.answer_file
    customer.platform.answer_file = lambda *request: release.wait() and serve(*request)
    message = customer.write("My sofa", file=File(PICTURE))
    assert customer.texts()[-1] == "My sofa\n[photo.png]"
    release.set()
    [file] = customer.wait_for_files()
    removal = {"type": "removal", "sender": customer.sender, "id": message.number}
    customer.channel.deliver(customer.platform.build_items(removal))
    assert customer.frontdesk.send("GET", f"/v1/attachments/{file['id']}").status == 404


def test_removal_that_overtakes_its_message_keeps_it_out(connect):
    customer = connect(Generic).new_customer()
    item = {"sender": customer.sender, "id": "1", "text": "Oops"}
    items = [item | {"type": kind} for kind in ["removal", "message"]]
    customer.channel.deliver(customer.platform.build_items(*items))
    assert not customer.find_message("Oops")


def test_answer_but_no_note_leaves_after_the_only_message_is_removed(connect, frontdesk):
    customer = connect(Generic).new_customer()
    frontdesk.call("DELETE", f"{customer.path}/messages/2")
    frontdesk.call("POST", f"{customer.path}/notes", {"text": "Careless"})
    customer.wait_for_delivery(customer.reply("Send no passwords"), "sent")
    assert customer.sent_text() == "Send no passwords"


def test_echo_starts_a_conversation_and_leaves_a_resolved_one_resolved(connect, frontdesk):
    channel = connect(Generic, window_minutes="")
    echoes = [{"type": "echo", "sender": "ada", "id": text, "text": text} for text in ["A", "B"]]
    channel.deliver(channel.platform.build_items(echoes[0]))
    customer = channel.find_customer("ada", "A")
    customer.wait_for_delivery(customer.reply("Ours"), "sent")
    frontdesk.call("POST", f"{customer.path}:resolve", {})
    channel.deliver(channel.platform.build_items(*echoes))
    assert (customer.texts(), customer.sent_text()) == (["A", "Ours", "B"], "Ours")
    assert not any("reopened" in event for event in customer.events())


def test_erasure_leaves_no_address_and_a_repeat_brings_nothing_back(connect, frontdesk):
    channel = connect(Generic)
    customer = channel.new_customer("erased-sender")
    customer.wait_for_delivery(customer.reply("Bye"), "sent")
    path = f"/v1/customers/{find_record(customer)['customerId']}"
    assert b"erased-sender" in frontdesk.send("POST", f"{path}:export", {}).body
    frontdesk.call("POST", f"{path}:erase", {})
    channel.deliver(channel.platform.build_request(customer.greeting))
    for file in (frontdesk.folder / "data").rglob("*"):
        assert not file.is_file() or b"erased-sender" not in file.read_bytes(), file
    assert len(channel.new_customer("erased-sender").texts()) == 1


def test_code_joins_two_customers_once(connect, frontdesk):
    owner, same = connect(Generic).new_customer(), connect(Generic).new_customer()
    code = frontdesk.call("POST", f"{owner.path}/customerLink", {})["code"]
    assert frontdesk.send("POST", f"/v1/customerLinks/{code}", {}).status == 403
    assert owner.channel.post(Request(method="GET", query={"file": code})).status == 404
    quoted = {"type": "message", "sender": "kim", "id": "2", "text": f"Not mine: {code}"}
    owner.channel.deliver(owner.platform.build_items(quoted))
    owner.channel.find_customer("kim", "Not mine")
    same.write(code)
    wait_until(lambda: find_record(same)["customerId"] == find_record(owner)["customerId"])
    item = {"type": "message", "sender": "eve", "id": "1", "text": code}
    owner.channel.deliver(owner.platform.build_items(item))
    # A conversation is listed only after its code was tried.
    owner.channel.find_customer("eve", code)
    addresses = {address["address"] for address in find_record(owner)["addresses"]}
    assert addresses == {owner.sender, same.sender}


def test_terminal_shows_the_platforms_error_and_repairs_the_channel(connect, frontdesk):
    def run(*words, typed=""):
        command = [os.environ["FRONTDESK_BIN"], "ctl", "channels", *words]
        command += ["--target", frontdesk.url, "--email", frontdesk.login["email"]]
        variables = ENVIRONMENT | {"FRONTDESK_PASSWORD": frontdesk.login["password"]}
        return subprocess.run(command, input=typed, env=variables, capture_output=True, text=True)

    channel = connect(Generic)
    channel.platform.revoke_token()
    assert REJECTION_TEXT in run("test", channel.name).stderr
    assert run("set", channel.name, "secret", typed=channel.platform.token).returncode == 0
    assert "working" in run("list").stdout and "`bot_token`" in run("kinds").stdout
