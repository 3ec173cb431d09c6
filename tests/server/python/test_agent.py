"""Tests agents against the real server."""

import asyncio

import pytest
from servers import CuttingProxy, read_texts_until, wait_for_event

from frontdesk import Agent, ConnectionEnded, Rejected
from frontdesk.schema import AgentStatus, ConversationPhase, CustomerState

TWO_QUEUES = """
queues: [{ name: general }, { name: sales }]
agents: [{ email: agent@demo.example, name: Alex, queues: [general] }]
"""


async def test_agent_serves_a_chat_although_each_kind_of_answer_is_lost(frontdesk):
    frontdesk.apply(TWO_QUEUES)
    lost_answers = [b'"offer":', b'"conversation":', b'"sent":', b'"transferred":']
    async with (
        CuttingProxy(frontdesk.url, lost_answers) as proxy,
        frontdesk.agent(proxy.url) as alex,
        frontdesk.visitor() as visitor,
    ):
        visitor_chat = await visitor.start("one")
        await visitor_chat.send("two")
        chats = alex.chats()
        chat = await anext(chats)
        async for message in chat.messages():
            await message.reply(f"re {message.text}")
            if message.text == "two":
                await chat.hand_over("sales", note="é" * 4000)
        visitor_chat.send("end")
        texts = await read_texts_until(visitor_chat, "end")
        assert texts == ["one", "two", "re one", "re two", "end"]
        assert visitor_chat.state.queue == "sales"
        next_id = (await visitor.start("another")).id
        assert (await anext(chats)).id == next_id


async def test_snoozed_chat_comes_again_when_the_visitor_writes(frontdesk):
    async with frontdesk.agent() as alex, frontdesk.visitor() as visitor:
        visitor_chat = await visitor.start("Hello")
        chats = alex.chats()
        chat = await anext(chats)
        await chat.snooze()
        assert [event async for event in chat.events()][-1].snoozed
        await wait_for_event(visitor_chat, "snoozed")
        state = visitor_chat.state
        assert state.phase == ConversationPhase.SNOOZED
        assert state.customer_state == CustomerState.YOUR_TURN
        await visitor_chat.send("Here I am")
        again = await anext(chats)
        assert (again.id, again.state.snoozed) == (chat.id, None)


async def test_messages_leaves_out_what_is_answered(frontdesk):
    async with frontdesk.visitor() as visitor:
        visitor_chat = await visitor.start("old")
        password = frontdesk.passwords["administrator"]
        async with Agent(
            frontdesk.url, site="demo", email="supervisor@demo.example", password=password
        ) as colleague:
            chat = await anext(colleague.chats())
            await colleague.set_status(AgentStatus.AWAY)
            chat.send("A colleague's answer")
            await chat.hand_over("general")
        await asyncio.gather(visitor_chat.send("skipped"), visitor_chat.send("answered"))
        async with frontdesk.agent() as alex:
            chat = await anext(alex.chats())
            await chat.send("A greeting")
            messages = chat.messages()
            skipped, answered = await anext(messages), await anext(messages)
            assert (skipped.text, answered.text) == ("skipped", "answered")
            assert not (await answered.reply("first")).duplicate
            assert (await answered.reply("second")).duplicate
        await visitor_chat.send("new")
        async with frontdesk.agent() as restarted:
            messages = (await anext(restarted.chats())).messages()
            assert [(await anext(messages)).text for _ in range(2)] == ["skipped", "new"]
            await visitor_chat.resolve()
            assert [message async for message in messages] == []


async def test_reopened_chat_comes_again_after_a_restart_of_the_server(frontdesk):
    pushes = asyncio.Queue()
    async with frontdesk.agent() as alex, frontdesk.visitor(on_push=pushes.put_nowait) as visitor:
        visitor_chat = await visitor.start("Hello")
        chats = alex.chats()
        chat = await anext(chats)
        chat.set_typing()
        while not (await pushes.get()).typing:
            pass
        await asyncio.gather(chat.add_note("secret"), chat.set_tags(["vip"]), chat.mark_read(2))
        await chat.resolve()
        assert [event async for event in chat.events()][-1].resolved
        with pytest.raises(Rejected, match="FAILED_PRECONDITION"):
            await visitor_chat.send("too late")
        frontdesk.kill()
        frontdesk.start()
        await visitor_chat.reopen()
        again = await anext(chats)
        assert (again.id, list(again.state.tags)) == (chat.id, ["vip"])
        assert (await wait_for_event(again, "note")).text == "secret"


async def test_wrong_password_is_not_repeated(frontdesk):
    agent = Agent(frontdesk.url, site="demo", email="agent@demo.example", password="wrong")
    with pytest.raises(ConnectionEnded, match="UNAUTHENTICATED"):
        await agent.connect()
    with pytest.raises(ConnectionEnded):
        await anext(agent.chats())
