"""Stops Frontdesk, or a part of it, for five real minutes while two agents have a live chat.

Alex's client keeps reconnecting with its real back-off, and his reply waits in its outbox. Kim has
lost her connection just before the stop, and never returns. The scenes mostly wait, so they run
side by side. `SCENES="term|gateways"` selects them by a regular expression.
"""

import asyncio
import json
import os
import re
import signal
from contextlib import AsyncExitStack, asynccontextmanager
from pathlib import Path
from tempfile import TemporaryDirectory

from launcher import ENVIRONMENT, start_frontdesk, stop_frontdesk
from servers import CuttingProxy, read_texts_until, wait_for_event

from frontdesk import Agent, Visitor
from frontdesk.schema import AgentStatus

STOP_SECONDS = 300
# Only a scene that hangs reaches this limit.
RETURN_SECONDS = 400
NODES = ["--nodes", "3"]
ROLES = ["--presence", "1", "--sessions", "1", "--gateways", "1", "--queueing", "1"]
ROLES += ["--routing", "1", "--desks", "1", "--couriers", "0", "--assistants", "0"]

# The arguments of `cluster up`, the signal, and the kinds of process that get it.
SCENES = {
    "one machine, term": (None, signal.SIGTERM, None),
    "one machine, kill": (None, signal.SIGKILL, None),
    "one machine, frozen": (None, signal.SIGSTOP, None),
    "whole cluster, term": (NODES, signal.SIGTERM, ["node"]),
    "whole cluster, kill": (NODES, signal.SIGKILL, ["node", "redis"]),
    "whole cluster, frozen": (NODES, signal.SIGSTOP, ["node"]),
    "only gateways": (ROLES, signal.SIGKILL, ["gateway"]),
    "only gateways and desks": (ROLES, signal.SIGTERM, ["gateway", "desk"]),
    "only presence": (ROLES, signal.SIGKILL, ["presence"]),
    "only the database": (ROLES, signal.SIGINT, ["postgres"]),
}


async def start_for_scene(stack, *arguments):
    """Returns the process and its ready message."""
    command = [*arguments, "--extra-agents", "1"]
    environment = ENVIRONMENT | {"FRONTDESK_DESK__PASSWORD_COST__MEMORY_KIB": "64"}
    process, ready = await asyncio.to_thread(start_frontdesk, command, environment)
    stack.push_async_callback(asyncio.to_thread, stop_frontdesk, process)
    stack.callback(process.send_signal, signal.SIGCONT)
    return process, ready


async def start_one_machine(stack, folder, stop_signal):
    """Returns the address, the ready message, and the outage as a context."""
    command = ["dev", "--empty", "--data", f"{folder}/data", "--listen"]
    process, ready = await start_for_scene(stack, *command, "127.0.0.1:0")

    @asynccontextmanager
    async def outage():
        process.send_signal(stop_signal)
        yield
        if stop_signal == signal.SIGSTOP:
            process.send_signal(signal.SIGCONT)
        else:
            await asyncio.to_thread(process.wait)
            await start_for_scene(stack, *command, ready["listen"].removeprefix("http://"))

    return ready["listen"], ready, outage()


def read_process_ids(folder, kinds):
    processes = json.loads(Path(folder, "processes.json").read_text())
    return [process["pid"] for process in processes if process["kind"] in kinds]


async def start_cluster(stack, folder, shape, stop_signal, kinds):
    """Like `start_one_machine`. `cluster up` itself starts the ended processes again."""
    options = ["--base-port", "0", "--restart-delay-ms", str(STOP_SECONDS * 1_000)]
    _, ready = await start_for_scene(stack, "cluster", "up", "--data", folder, *options, *shape)
    pids = read_process_ids(folder, kinds)
    assert pids

    @asynccontextmanager
    async def outage():
        for pid in pids:
            os.kill(pid, stop_signal)
        yield
        for pid in pids if stop_signal == signal.SIGSTOP else []:
            os.kill(pid, signal.SIGCONT)

    return ready["gateways"][0], ready, outage()


async def start_chat(stack, ready, url, agent_url, account):
    """Returns the visitor's and the agent's side of a new chat."""
    credentials = {"email": account["email"], "password": account["password"]}
    agent = await stack.enter_async_context(Agent(agent_url, site=ready["site"], **credentials))
    visitor = await stack.enter_async_context(Visitor(url, site_key=ready["siteKey"]))
    visitor_chat = await visitor.start("Where is my parcel?")
    agent_chat = await anext(agent.chats())
    await agent.set_status(AgentStatus.BUSY)
    return visitor_chat, agent_chat


async def play_scene(name, start_turn):
    shape, stop_signal, kinds = SCENES[name]
    async with AsyncExitStack() as stack:
        folder = stack.enter_context(TemporaryDirectory())
        async with start_turn, asyncio.timeout(RETURN_SECONDS):
            if shape:
                url, ready, outage = await start_cluster(stack, folder, shape, stop_signal, kinds)
            else:
                url, ready, outage = await start_one_machine(stack, folder, stop_signal)
            alex, kim = [account for account in ready["agents"] if account["role"] == "agent"]
            proxy = await stack.enter_async_context(CuttingProxy(url, []))
            chat_with_kim, _ = await start_chat(stack, ready, url, proxy.url, kim)
            chat_with_alex, chat_of_alex = await start_chat(stack, ready, url, url, alex)

        # The proxy cuts Kim's connection at her next frame, and takes no new one.
        proxy.server.close()
        proxy.markers.append(b"{")
        await chat_with_kim.send("Kim?")

        async with outage:
            await asyncio.sleep(STOP_SECONDS / 2)
            waiting_reply = chat_of_alex.send("It is on its way.")
            await asyncio.sleep(STOP_SECONDS / 2)

        async with asyncio.timeout(RETURN_SECONDS):
            await waiting_reply
            await wait_for_event(chat_with_kim, "released")
            await chat_with_alex.send("Thank you!")
            texts = await read_texts_until(chat_of_alex, "Thank you!")
            assert texts == ["Where is my parcel?", "It is on its way.", "Thank you!"]
            async for event in chat_with_alex.events():
                assert not event.released, "the chat was taken from Alex"
                if event.message and event.message.text == "Thank you!":
                    break


def test_live_chat_goes_on_with_its_agent_and_an_absent_agent_loses_hers():
    names = [name for name in SCENES if re.search(os.environ.get("SCENES", ""), name)]
    assert names

    async def play_scenes():
        start_turn = asyncio.Lock()
        scenes = [play_scene(name, start_turn) for name in names]
        return await asyncio.gather(*scenes, return_exceptions=True)

    results = dict(zip(names, asyncio.run(play_scenes()), strict=True))
    print(results)
    assert {name: error for name, error in results.items() if error} == {}
