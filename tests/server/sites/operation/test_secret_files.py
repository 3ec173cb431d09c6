"""Starts Frontdesk with settings and secrets as Notepad and PowerShell save them."""

import subprocess

import pytest
from launcher import BINARY, ENVIRONMENT
from servers import Frontdesk

FORMS = {"mark": "utf-8-sig", "powershell": "utf-16"}


@pytest.mark.parametrize("form", FORMS)
def test_saved_form_gives_the_same_secrets(own_server: Frontdesk, form: str) -> None:
    def save(name: str, text: str) -> str:
        (own_server.folder / name).write_bytes(f"{text} \r\n".encode(FORMS[form]))
        return str(own_server.folder / name)

    api_key = own_server.create_key("configure")
    own_server.kill()
    key = (own_server.folder / "data/encryption-key").read_text().strip()
    settings = f"[encryption]\r\nsecret_file = '{save('key', key)}'"
    own_server.start(FRONTDESK_CONFIG=save("frontdesk.toml", settings))

    password = save("password", own_server.passwords["administrator"])
    document = save("desk.yaml", "title: Zoë's shop")
    ctl = [BINARY, "ctl", "--target", own_server.url]
    login = ["--email", "supervisor@demo.example", "--password-file", password]
    subprocess.check_call([*ctl, *login, "apply", "-f", document], env=ENVIRONMENT)
    reading = [*ctl, "--api-key-file", save("api-key", api_key), "config", "get"]
    assert "Zoë's shop" in subprocess.check_output(reading, env=ENVIRONMENT, text=True)
