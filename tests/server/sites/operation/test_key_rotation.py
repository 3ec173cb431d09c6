"""Rotates and revokes the encryption key while a channel, 2FA and links are in use."""

import re
import secrets
import shutil
import time
import tomllib
from base64 import b32decode
from pathlib import Path

from cryptography.hazmat.primitives.hashes import SHA1
from cryptography.hazmat.primitives.twofactor.totp import TOTP
from fake_platform import File, Request
from harness import CLUSTER, PICTURE, Channel, Frontdesk, wait_until
from operator_commands import operate, restart_role
from platforms.generic import Generic


def send_file_link(customer):
    customer.wait_for_delivery(customer.reply("", File(PICTURE)), "sent")
    return customer.sent()[-1].raw["file"]["url"]


def link_status(channel, link):
    return channel.post(Request(None, method="GET"), link).status


def set_up_two_factor(server):
    """Returns a function that signs in once with a code."""
    path, password = "/v1/profile/twoFactor:setUp", {"password": server.login["password"]}
    uri = server.send("POST", path, password).json()["details"]["uri"]
    app = TOTP(b32decode(re.search(r"secret=(\w+)", uri)[1]), 6, SHA1(), 30)

    def code(seconds_ahead):
        return {"code": app.generate(time.time() + seconds_ahead).decode()}

    server.token = server.call("POST", path, password | code(0))["token"]
    return lambda: server.call("POST", "/v1/auth:signIn", server.login | code(30))


def find_key(server, state):
    return re.search(rf"(\w{{16}}) +{state}", operate(server, "encryption", "status"))[1]


def test_rotation_keeps_links_until_the_revocation_and_secrets_for_good(tmp_path):
    with Frontdesk(tmp_path) as server, Channel(server, Generic) as channel:
        customer, key_file = channel.new_customer(), tmp_path / "data/encryption-key"
        sign_in = set_up_two_factor(server)
        old_key, old_link = key_file.read_text().strip(), send_file_link(customer)
        old_id = find_key(server, "active")
        assert "is active" in operate(server, "encryption", "revoke", old_id, fails=True)

        printed = operate(server, "encryption", "rotate")
        links = [old_link, send_file_link(customer)]
        assert [link_status(channel, link) for link in links] == [200, 200]

        printed += operate(server, "encryption", "revoke", old_id)
        assert [link_status(channel, link) for link in links] == [404, 200]
        old_line, new_key = key_file.read_text().splitlines()
        assert old_line == f"revoked {old_key}"
        key_file.write_text(new_key)
        assert new_key not in printed + server.log.read_text()

        server.restart()
        sign_in()
        send_file_link(customer)
        assert "encryption." not in server.log.read_text()


def test_restored_backup_keeps_its_secrets_and_revives_no_revoked_key(tmp_path):
    with Frontdesk(tmp_path) as server, Channel(server, Generic) as channel:
        customer = channel.new_customer()
        old_id, old_link = find_key(server, "active"), send_file_link(customer)
        operate(server, "ctl", "backup", tmp_path / "before")
        operate(server, "encryption", "rotate")
        operate(server, "ctl", "backup", tmp_path / "after")
        operate(server, "encryption", "revoke", old_id)

        for backup in ["before", "after"]:
            server.folder = tmp_path / f"restored-{backup}"
            server.folder.mkdir()
            operate(server, "ctl", "restore", tmp_path / backup)
            shutil.copy(tmp_path / "data/encryption-key", server.folder / "data")
            server.restart()
            customer.wait_for_delivery(customer.reply(backup), "sent")
            assert (find_key(server, "revoked"), link_status(channel, old_link)) == (old_id, 404)


def give_own_key_file(server, role, key):
    settings, file = Path(server.ready["settings"]), server.folder / f"{role}-keys"
    file.write_text(key)
    section = f'[encryption]\nsecret_file = "{file}"'
    settings.write_text(re.sub(r"\[encryption\]\n.*", section, settings.read_text()))
    restart_role(server, role)
    return file


def test_cluster_rotates_only_when_every_process_has_the_key(cluster_folder):
    with Frontdesk(cluster_folder, CLUSTER) as server, Channel(server, Generic) as channel:
        customer, sign_in = channel.new_customer(), set_up_two_factor(server)
        old = tomllib.loads(Path(server.ready["settings"]).read_text())["encryption"]["secret"]
        new = secrets.token_hex(32)
        of_courier, of_desk = (give_own_key_file(server, role, old) for role in ["courier", "desk"])
        assert "no new key" in operate(server, "encryption", "rotate", fails=True)

        of_desk.write_text(f"{new}\n{old}\n")
        assert "courier-1" in operate(
            server, "encryption", "rotate", "--wait-seconds=3", fails=True
        )

        of_courier.write_text(new)
        log = cluster_folder / "data/logs/courier-1.log"
        wait_until(lambda: "encryption.reload_failed" in log.read_text())
        old_link = send_file_link(customer)

        of_courier.write_text(f"{old}\n{new}\n")
        operate(server, "encryption", "rotate")
        assert link_status(channel, old_link) == 200
        operate(server, "encryption", "revoke", find_key(server, "previous"))
        assert link_status(channel, old_link) == 404

        for role in ["desk", "courier"]:
            give_own_key_file(server, role, new)
        assert link_status(channel, send_file_link(customer)) == 200
        sign_in()
