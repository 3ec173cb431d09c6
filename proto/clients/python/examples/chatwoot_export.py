"""Prints the conversations of a Chatwoot account as JSON Lines for `frontdesk ctl import`.

CHATWOOT_TOKEN=… python3 chatwoot_export.py https://app.chatwoot.com ACCOUNT_ID > history.jsonl
"""

import itertools
import json
import os
import sys
import time
from typing import Any
from urllib.request import Request, urlopen

INCOMING, OUTGOING = 0, 1
# So many characters always fit into the 32 KiB of a message.
PART_LENGTH = 8192


def fetch(path: str) -> Any:
    url = f"{sys.argv[1]}/api/v1/accounts/{sys.argv[2]}/{path}"
    headers = {"api-access-token": os.environ["CHATWOOT_TOKEN"]}
    with urlopen(Request(url, headers=headers), timeout=60) as answer:
        return json.load(answer)


def fetch_messages(conversation_id: int) -> list[Any]:
    messages: list[Any] = []
    query = ""
    while page := fetch(f"conversations/{conversation_id}/messages{query}")["payload"]:
        messages += page
        query = f"?before={min(message['id'] for message in page)}"
    return sorted(messages, key=lambda message: (message["created_at"], message["id"]))


def format_time(seconds: float) -> str:
    return time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(seconds))


def convert_message(message: Any, emails: dict[int, str]) -> list[Any]:
    """Leaves out Chatwoot's own activities and templates. A file becomes its address."""
    fields: Any = {"at": format_time(message["created_at"])}
    if message["message_type"] == OUTGOING or message["private"]:
        sender = message.get("sender") or {"name": "Chatwoot"}
        email = emails.get(sender["id"]) if sender.get("type") == "user" else None
        fields |= {"agent": {"name": sender["name"], "email": email}, "note": message["private"]}
    elif message["message_type"] != INCOMING:
        return []
    files = [file.get("data_url") for file in message.get("attachments", [])]
    text = "\n".join(filter(None, [message["content"], *files]))
    return [fields | {"text": text[n : n + PART_LENGTH]} for n in range(0, len(text), PART_LENGTH)]


def convert_conversation(conversation: Any, emails: dict[int, str]) -> Any:
    meta, messages = conversation["meta"], fetch_messages(conversation["id"])
    contact, channel = meta["sender"], (meta["channel"] or "").removeprefix("Channel::").lower()
    line = {
        "externalId": f"chatwoot-{sys.argv[2]}-{conversation['id']}",
        "customer": {"name": contact["name"], "email": contact["email"]},
        "channel": "web" if channel == "webwidget" else channel,
        "subject": conversation["additional_attributes"].get("mail_subject"),
        "tags": conversation["labels"],
        "messages": [part for message in messages for part in convert_message(message, emails)],
    }
    # Outside an email, a visitor may only have typed the address.
    if channel != "email":
        line["customer"]["emailVerified"] = False
    if meta.get("hmac_verified"):
        line["customer"]["externalId"] = contact["identifier"]
    if assignee := meta.get("assignee"):
        line["assignee"] = {"name": assignee["name"], "email": assignee.get("email")}
    if conversation["status"] == "resolved" and messages:
        line["resolvedAt"] = format_time(messages[-1]["created_at"])
    elif conversation["status"] == "snoozed":
        line["snoozedUntil"] = conversation["snoozed_until"]
    for survey in (message for message in messages if message["content_type"] == "input_csat"):
        values = survey["content_attributes"].get("submitted_values") or {}
        if csat := values.get("csat_survey_response"):
            line |= {"rating": csat.get("rating"), "ratingComment": csat.get("feedback_message")}
    return line


if __name__ == "__main__":
    agent_emails = {agent["id"]: agent["email"] for agent in fetch("agents")}
    for number in itertools.count(1):
        listed = fetch(f"conversations?status=all&sort_by=created_at_asc&page={number}")["data"]
        if not listed["payload"]:
            break
        for found in listed["payload"]:
            if (converted := convert_conversation(found, agent_emails))["messages"]:
                print(json.dumps(converted))
