"""Runs the examples in Go and Java, which chat over plain HTTP."""

import pytest
from servers import REPOSITORY, CuttingProxy, run_program

CLIENTS = REPOSITORY / "proto/clients"
HTTP_EXAMPLES = {
    "go": ["go", "run", CLIENTS / "go/chat.go"],
    "java": ["java", CLIENTS / "java/Chat.java"],
}


@pytest.mark.parametrize("language", HTTP_EXAMPLES)
async def test_http_example_chats_although_answers_are_lost(frontdesk, language):
    question, answer = 'Is "Köln" \\ near?\n🚚', 'Yes, "Köln" is \\ near.\n\x01🚚'
    lost_answers = [b'"conversation":', b"Yes, ", b'"sent":']
    async with frontdesk.agent() as alex, CuttingProxy(frontdesk.url, lost_answers) as proxy:
        command = [*HTTP_EXAMPLES[language], proxy.url, frontdesk.site_key, question]
        async with run_program(*command, LC_ALL="C.UTF-8") as example:
            chat = await anext(alex.chats())
            await chat.send(answer)
            assert (await example.stdout.read()).decode() == f"Alex: {answer}\n"
            assert await example.wait() == 0
        texts = [event.message.text async for event in chat.events() if event.message]
        assert texts == [question, answer, "Thank you!"]
        assert len(await alex.list_conversations(include_resolved=True)) == 1
        assert proxy.markers == []
