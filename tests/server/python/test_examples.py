"""Runs the README's programs and commands, and the example bot."""

import json
import re
import sys
import textwrap

from launcher import BINARY
from servers import REPOSITORY, read_texts_until, run_program, wait_for_event

from frontdesk import FolderStorage, Visitor

CLIENTS = REPOSITORY / "proto/clients"
README = (CLIENTS / "python/README.md").read_text()
BOT = CLIENTS / "python/examples/bot.py"
HOURS = "We are open from Monday to Friday, 9:00 to 17:00."
RETURNS = "You can return every article within 30 days."


def find_block(text):
    """The README's only code block that contains this text."""
    blocks = re.findall(r"```\w+\n(.*?) *```", README, re.DOTALL)
    [block] = [textwrap.dedent(block) for block in blocks if text in block]
    return block


def create_bot(frontdesk):
    frontdesk.apply(find_block("default_queue"))
    return json.loads(frontdesk.ctl("bots", "create", "Robin", "--queue", "bot", "-o", "json"))


def run_bot(frontdesk, key):
    return run_program(sys.executable, BOT, BOT_URL=frontdesk.url, BOT_KEY=key)


def test_examples_are_short():
    assert len(BOT.read_text().splitlines()) <= 40
    assert len(find_block("SITE_KEY").splitlines()) <= 10


async def test_readme_leads_to_a_bot_that_answers_the_first_program(frontdesk, tmp_path):
    (tmp_path / "desk.yaml").write_text(find_block("default_queue"))
    bot_program = find_block("bot.chats()").replace("http://127.0.0.1:8080", frontdesk.url)
    (tmp_path / "bot.py").write_text(bot_program)
    commands = (
        find_block("BOT_KEY=")
        .replace("frontdesk ctl", f"{BINARY} ctl --target {frontdesk.url}")
        .replace("python bot.py", f"{sys.executable} bot.py")
    )
    variables = {"FRONTDESK_PASSWORD": frontdesk.passwords["administrator"]}
    program = find_block("SITE_KEY").replace("http://127.0.0.1:8080", frontdesk.url)
    async with run_program("bash", "-ec", commands, cwd=tmp_path, **variables) as bot:
        await bot.stdout.readuntil(b"The bot is connected.")
        async with run_program(sys.executable, "-c", program, SITE_KEY=frontdesk.site_key) as user:
            assert (await user.stdout.readline()).decode() == f"Robin: {HOURS}\n"


async def test_readme_program_with_storage_continues_its_chat(frontdesk, tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    names = {"Visitor": Visitor, "FolderStorage": FolderStorage}
    names |= {"url": frontdesk.url, "site_key": frontdesk.site_key}
    exec("async def run():\n" + textwrap.indent(find_block("chat-state"), "  "), names)
    await names["run"]()
    await names["run"]()
    async with frontdesk.visitor(storage=FolderStorage("chat-state")) as visitor:
        [state] = await visitor.list_conversations()
        chat = visitor.chat(state.conversation_id)
        chat.send("end")
        late = "My parcel is late."
        assert await read_texts_until(chat, "end") == [late, "It is order 4711.", late, "end"]


async def test_bot_answers_once_across_a_restart_and_hands_over(frontdesk):
    key = create_bot(frontdesk)["apiKey"]
    async with frontdesk.visitor() as visitor, frontdesk.agent() as alex:
        chat = await visitor.start("When are you open?")
        async with run_bot(frontdesk, key):
            await read_texts_until(chat, HOURS)
        await chat.send("Can I return shoes?")
        async with run_bot(frontdesk, key):
            await read_texts_until(chat, RETURNS)
            await chat.send("Is it raining?")
            handed_over = await anext(alex.chats())
        assert (await wait_for_event(handed_over, "transferred")).note == "Asked: Is it raining?"
        handed_over.send("It is.")
        assert await read_texts_until(chat, "It is.") == [
            *("When are you open?", HOURS, "Can I return shoes?", RETURNS),
            *("Is it raining?", "I will get a colleague for you.", "It is."),
        ]


async def test_revoked_key_ends_the_bot_and_keeps_it_out(frontdesk):
    created = create_bot(frontdesk)
    async with frontdesk.visitor() as visitor, run_bot(frontdesk, created["apiKey"]) as bot:
        await read_texts_until(await visitor.start("When are you open?"), HOURS)
        frontdesk.ctl("bots", "revoke", created["key"]["id"])
        assert b"(close code 4205)" in await bot.stdout.read()
        assert await bot.wait() == 1
    async with run_bot(frontdesk, created["apiKey"]) as bot:
        assert b"ConnectionEnded: cannot sign in: UNAUTHENTICATED" in await bot.stdout.read()
