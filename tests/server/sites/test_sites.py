"""Deletes a busy site beside another one, and then searches all storage for its data."""

import asyncio
import json

import aiohttp
from canaries import SETTINGS, Person, check_export, read_all_storage
from fake_platform import Incoming
from harness import Channel, Frontdesk
from operator_commands import on_both_databases, operate
from platforms.generic import Generic
from second_site import (
    KEPT_TABLES,
    NAME,
    OWN_PASSWORD,
    create_site,
    list_tables_with,
    replace_generated_password,
)
from shop_fixtures import new_conversation_id, send_frame


def fill_site(site, name, channel):
    person = Person(site, name)
    person.chat()
    person.write_emails()
    person.enter_by_api()
    person.write_in_messenger(channel)
    return person


def configure_with_agent(site):
    email = "sam@tea.example"
    document = SETTINGS | {"email": {"sender_address": "support@tea.example"}}
    document["agents"] = [{"email": email, "name": "Sam"}]
    site.call("POST", "/v1/configuration:apply", {"document": json.dumps(document)})
    return email


async def expect_disconnects(url, tokens, action):
    async with aiohttp.ClientSession() as http, asyncio.timeout(120):
        sockets = [
            await http.ws_connect(f"{url}/v1/ws", protocols=["frontdesk.v1.json"]) for _ in tokens
        ]
        for socket, token in zip(sockets, tokens, strict=True):
            await socket.send_json({"frames": [{"id": 1, "hello": {"token": token}}]})
            assert "welcome" in await socket.receive_str()

        acting = asyncio.create_task(asyncio.to_thread(action))
        for socket in sockets:
            while (message := await socket.receive()).type == aiohttp.WSMsgType.TEXT:
                pass
            # `close_code` becomes 1006 if the server has left before the client's own close frame.
            assert message.type == aiohttp.WSMsgType.CLOSE and message.data in (4200, 4205), message
        await acting


@on_both_databases
def test_deleted_site_leaves_nothing_and_spares_its_neighbour(cluster_folder, command):
    domains = [(NAME, "tea"), (f"{NAME}-2", "tea"), ("demo", "demo"), ("demo", "shop")]
    tables = ",".join(f'{{site="{site}",domain="{domain}.example"}}' for site, domain in domains)
    grants = f"[{tables}]"
    with (
        Frontdesk(
            cluster_folder, command, SESSIONS__SNAPSHOT_EVENTS="3", DESK__DOMAIN_GRANTS=grants
        ) as server,
        server.configured(SETTINGS),
        Channel(server, Generic) as kept_channel,
    ):
        site = create_site(server)
        email = configure_with_agent(site)
        password = operate(server, "recover", "account", email, "--password").split()[-1]
        replace_generated_password(site, site.login | {"email": email, "password": password})
        site.ready["agents"] = [{"role": "agent", "email": email, "password": OWN_PASSWORD}]
        channel = Channel(site, Generic).__enter__()
        ada, ben = fill_site(site, "ada", channel), fill_site(server, "ben", kept_channel)
        old_key = {"siteKey": site.ready["siteKey"]}
        visitor = site.call("POST", "/v1/auth:issueVisitorToken", old_key)["token"]
        send_frame(site, visitor, "start", {"conversationId": (chat := new_conversation_id())})
        listed = site.call("GET", "/v1/conversations")["conversations"]
        traces = [NAME, chat, *(one["conversationId"] for one in listed)]
        tokens = [visitor, site.token, site.api_key]

        def delete_site():
            operate(server, "sites", "delete", NAME, typed=f"{NAME}\n")

        asyncio.run(expect_disconnects(server.url, tokens[:2], delete_site))

        # Only an installation with a place for the erasure log records the deletion there.
        assert list_tables_with(server, traces) - {"logged_erasures"} == KEPT_TABLES
        assert not ada.words.find_places(b"".join(read_all_storage(server).values()))
        check_export(ben, ada)

        successor = create_site(server)
        assert successor.ready["site"] == f"{NAME}-2"
        configure_with_agent(successor)
        for token in tokens:
            headers = {"Authorization": f"Bearer {token}"}
            assert site.send("GET", f"/v1/conversations/{chat}", None, headers).status == 401
        assert site.send("POST", "/v1/auth:issueVisitorToken", old_key).status == 401
        assert channel.post(channel.platform.build_request(Incoming("a", "Hi"))).status == 404
        channel.platform.close()
