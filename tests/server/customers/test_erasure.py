"""An erasure names the data that it leaves, and outlasts a restore."""

import json
import os
import shutil
import subprocess

import pytest
from harness import ENVIRONMENT, Frontdesk, wait_until
from shop_fixtures import Visitor

ADA = "ada@mail.example"


def run_binary(*words, **settings):
    environment = ENVIRONMENT | {f"FRONTDESK_{name}": text for name, text in settings.items()}
    streams = {"stdout": subprocess.PIPE, "stderr": subprocess.STDOUT}
    command = [os.environ["FRONTDESK_BIN"], *words]
    return subprocess.run(command, env=environment, text=True, **streams).stdout


def run_ctl(server, *words):
    account = ["--target", server.url, "--email", server.login["email"]]
    return run_binary("ctl", *account, *words, PASSWORD=server.login["password"])


def send_email(server, text, sender=f"Ada Lovelace <{ADA}>"):
    return server.post_email(f"From: {sender}\nMessage-ID: <{hash(text)}@x>\n\n{text}")


def erase_ada(server, **fields):
    return server.call("POST", f"/v1/customers/email={ADA}:erase", fields)


def is_stored(server, text):
    return subprocess.run(["grep", "-rqF", text, server.folder / "data"]).returncode == 0


def test_claimed_records_are_named_and_go_only_if_included(tmp_path):
    with Frontdesk(tmp_path) as server:
        ada, eve = Visitor(server, "Oolong", ADA.upper()), Visitor(server, "Rooibos", ADA)
        Visitor(server, email=f"x.{ADA}")

        answer = erase_ada(server)
        assert {one["customerId"] for one in answer.pop("relatedCustomers")} == {ada.id, eve.id}
        assert not answer.keys() & {"customerId", "conversationCount"}

        selection = [f"email={ADA}", "--include", ada.id]
        folder = tmp_path / "export"
        assert eve.id in run_ctl(
            server, "customer", "export", *selection, "--output-folder", folder
        )
        export = (folder / "customer.json").read_text()
        assert "Oolong" in export and eve.id not in export

        assert eve.id in run_ctl(server, "customer", "erase", *selection)
        assert not is_stored(server, "Oolong") and is_stored(server, "Rooibos")


def test_free_text_that_names_her_is_listed_and_stays(tmp_path):
    question = "Why is my green tea mouldy?"
    with Frontdesk(tmp_path) as server, server.configured({"title": "Ada Lovelace's shop"}):
        send_email(server, question)
        send_email(server, f"Please ask {ADA}", "ben@mail.example")
        server.post_email(f"From: eve@mail.example\nAuto-Submitted: auto-replied\n\nAsk {ADA}")
        server.call("POST", "/v1/views", {"name": "LOVELACE case", "shared": True})
        article = {"slug": "tea", "texts": [{"language": "en", "title": question, "body": "Oh."}]}
        server.call("POST", "/v1/articles", {"article": article})
        room = server.call("POST", "/v1/rooms", {"name": "Team"})["roomId"]
        server.call("POST", f"/v1/rooms/{room}/messages", {"text": f"Who knows {ADA}?"})
        wait_until(lambda: '"conversation"' in json.dumps(erase_ada(server, dryRun=True)))

        left = {one["place"]: one["name"] for one in erase_ada(server)["leftovers"]}

        assert left.items() >= {"view": "LOVELACE case", "room": "Team", "article": "tea"}.items()
        assert left.keys() >= {"conversation", "settings", "filtered_email"}
        assert is_stored(server, "Who knows")


def test_email_that_waits_for_its_limit_does_not_arrive_after_the_erasure(tmp_path):
    with Frontdesk(tmp_path, GATEWAY__LIMITS__PERSON_EMAIL_STARTS_PER_DAY="1") as server:
        send_email(server, "Oolong")
        assert "outcome" not in send_email(server, "Rooibos")

        erase_ada(server)

        assert send_email(server, "Rooibos")["outcome"] == "duplicate"
        assert not is_stored(server, "Rooibos")


@pytest.mark.parametrize("has_own_place", [True, False])
def test_restore_repeats_erasures_and_audits_both_steps(tmp_path, has_own_place):
    data, old = tmp_path / "data", tmp_path / "old"
    place = {"DESK__ERASURE_LOG__FOLDER": str(tmp_path / "ids")} if has_own_place else {}
    server = Frontdesk(tmp_path, **place)
    with server:
        send_email(server, "Oolong")
        send_email(server, "Matcha", "dan@mail.example")
        whole = send_email(server, "Rooibos", "ben@mail.example")["conversationId"]
        partly = send_email(server, "Sencha", "cleo@mail.example")["conversationId"]
        server.call("GET", f"/v1/customers/email={ADA}")
        (data / "backups").mkdir()
        run_binary("ctl", "backup", data / "backups/first", "--data", data)
        erase_ada(server)
        server.call("DELETE", f"/v1/conversations/{whole}")
        server.call("DELETE", f"/v1/conversations/{partly}/messages/2")

    data.rename(old)
    (old / "desk.db").unlink()
    printed = run_binary("ctl", "restore", old / "backups/first", "--data", data, **place)
    # The fourth entry counts the API key with which the emails were posted.
    assert "has 4 entries" in printed
    shutil.copy(old / "encryption-key", data)

    with server:
        erased = [ADA, "Oolong", "Rooibos", "Sencha"]
        wait_until(lambda: not any(is_stored(server, text) for text in erased))
        assert is_stored(server, "Matcha")
        actions = [entry["action"] for entry in server.call("GET", "/v1/auditEntries")["entries"]]
        assert (actions.count("erase_customer"), actions.count("repeat_erasure")) == (1, 3)


def test_restore_finds_a_log_that_has_no_entry_yet(tmp_path):
    backup = tmp_path / "backups/first"
    with Frontdesk(tmp_path, BACKUP__FOLDER=str(backup.parent)):
        run_binary("ctl", "backup", backup, "--data", tmp_path / "data")

    printed = run_binary("ctl", "restore", backup, "--data", tmp_path / "new")

    assert "has 0 entries" in printed and "Warning" not in printed


def test_doctor_and_restore_warn_without_a_place_for_erasures(frontdesk, tmp_path):
    data = frontdesk.folder / "data"
    run_binary("ctl", "backup", tmp_path / "backup", "--data", data)

    assert "Warning" in run_binary(
        "ctl", "restore", tmp_path / "backup", "--data", tmp_path / "new"
    )
    assert "set desk.erasure_log" in run_binary("doctor", "--data", data)
    assert "has 0 entries" in run_binary("doctor", "--data", data, BACKUP__FOLDER=str(tmp_path))
