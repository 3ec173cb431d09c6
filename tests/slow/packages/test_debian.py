"""Installs the Debian package on an empty Debian with systemd, and chats with the packed wheel."""

import asyncio
import re
from functools import partial

import pytest
from containers import (
    ARCHITECTURE,
    DEADLINE_SECONDS,
    PACKAGES,
    VERSION,
    Container,
    assert_serves_pages,
    run,
    wait_for,
)

from frontdesk import Agent, Api, Visitor, schema

INSTALL = f"dpkg --install /packages/frontdesk_{VERSION}_{ARCHITECTURE}.deb"
CONFIG = "/etc/frontdesk/frontdesk.toml"
# No certificate authority is in reach, but the unit must still allow port 443.
SETTINGS = """
serve = { domain = "support.shop.example", behind_proxy = true }
gateway.listen = "127.0.0.1:443"
"""
URL = "http://127.0.0.1:443"
ACCOUNT = {"email": "kim@shop.example", "password": "seven plums on a tin roof"}
SYSTEMD_CAPABILITIES = (
    "AUDIT_WRITE CHOWN DAC_OVERRIDE FOWNER FSETID KILL MKNOD NET_BIND_SERVICE "
    "SETGID SETPCAP SETUID SYS_ADMIN SYS_CHROOT SYS_PTRACE"
)


@pytest.fixture
def shell(tmp_path):
    """Boots Debian, and runs commands in it."""
    run("runc", "spec", "--bundle", tmp_path)
    debian = Container(tmp_path)
    debian.files.mkdir()
    run("tar", "-xf", "target/tools/debian/debian.tar", "--numeric-owner", "-C", debian.files)
    process = debian.config["process"]
    process["args"] = ["/lib/systemd/systemd"]
    process["env"].append("container=runc")
    capabilities = [f"CAP_{name}" for name in SYSTEMD_CAPABILITIES.split()]
    process["capabilities"] = dict.fromkeys(["bounding", "effective", "permitted"], capabilities)
    debian.config["root"]["readonly"] = False
    [cgroups] = (mount for mount in debian.config["mounts"] if mount["type"] == "cgroup")
    cgroups["options"].remove("ro")
    debian.mount(PACKAGES, "/packages", "ro")
    with debian.start():
        wait_for(lambda: debian.run("systemctl", "is-active", "multi-user.target"))
        yield partial(debian.run, "sh", "-ec")
        print(debian.run("journalctl", "--unit", "frontdesk"))


async def chat_through_an_upgrade(shell, token):
    request = schema.SetUpSiteRequest(token=token, site_name="Shop", name="Kim", **ACCOUNT)
    site = await Api(URL).call(request)
    async with (
        asyncio.timeout(DEADLINE_SECONDS),
        Agent(URL, site=site.site, **ACCOUNT) as kim,
        Visitor(URL, site_key=site.site_key) as visitor,
    ):
        visitor_chat = await visitor.start("Are you open?")
        agent_chat = await anext(kim.chats())
        question = await anext(agent_chat.messages())
        assert question.text == "Are you open?"

        old_process = shell("systemctl show --property MainPID frontdesk")
        await asyncio.to_thread(shell, INSTALL)
        assert shell("systemctl show --property MainPID frontdesk") != old_process
        await question.reply("Until six.")
        assert (await anext(visitor_chat.messages())).text == "Until six."


def test_package_installs_serves_upgrades_and_leaves_the_data(shell):
    shell(INSTALL)
    shell("! systemctl is-enabled frontdesk")
    shell(f"install -D -o frontdesk -m 600 /dev/stdin {CONFIG}", input=SETTINGS)
    shell("systemctl enable --now frontdesk")
    link = wait_for(lambda: shell("journalctl --unit frontdesk | grep '#setup='"))
    assert_serves_pages(URL)
    asyncio.run(chat_through_an_upgrade(shell, re.search(r"#setup=(\w+)", link)[1]))

    shell("dpkg --purge frontdesk")
    shell("! systemctl is-active frontdesk && ! command -v frontdesk")
    owners = shell(f"stat --format %U:%a {CONFIG} /var/lib/frontdesk/encryption-key")
    assert owners.split() == ["frontdesk:600"] * 2
