"""Answers the questions that are in its table, and hands all others over to a person."""

import asyncio
import os

from frontdesk import Agent, AgentChat, Rejected

ANSWERS = {
    "open": "We are open from Monday to Friday, 9:00 to 17:00.",
    "shipping": "Shipping is free from 50 euros, and takes two days.",
    "return": "You can return every article within 30 days.",
}


def find_answer(question: str) -> str | None:
    return next((answer for word, answer in ANSWERS.items() if word in question.lower()), None)


async def serve(chat: AgentChat) -> None:
    try:
        async for message in chat.messages():
            if answer := find_answer(message.text):
                await message.reply(answer)
            else:
                await chat.send("I will get a colleague for you.", id=f"sorry-{message.seq}")
                await chat.hand_over("general", note=f"Asked: {message.text}")
    except Rejected as rejection:  # The visitor may have ended the chat meanwhile.
        print(f"Left chat {chat.id}: {rejection}")


async def main() -> None:
    url = os.environ.get("BOT_URL", "http://127.0.0.1:8080")
    async with Agent(url, key=os.environ["BOT_KEY"]) as bot, asyncio.TaskGroup() as group:
        print("The bot is connected.", flush=True)
        async for chat in bot.chats():
            group.create_task(serve(chat))


asyncio.run(main())
