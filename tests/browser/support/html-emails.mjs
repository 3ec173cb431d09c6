// Posts HTML emails to a server, as a mail server would.

import assert from "node:assert/strict";

/** The settings of a server on which one customer may write hundreds of replies. */
export const LONG_THREADS = "[gateway.limits]\nconversation_email_replies_per_hour = 100000\n";

/** Returns a function that adds an email to one thread, and resolves to the conversation's id. */
export async function startHtmlThread(frontdesk, name) {
  const key = (await frontdesk.ctl("bots", "create", name, "--scope", "email")).trim();
  const headers = { authorization: `Bearer ${key}`, "content-type": "message/rfc822" };
  let count = 0;
  return async (content, type = "text/html; charset=utf-8") => {
    count += 1;
    const body = `From: ${name} <${name}@customer.example>\nTo: support@demo.example
Subject: Order of ${name}\nMessage-ID: <${count}@${name}>\nIn-Reply-To: <${count - 1}@${name}>
Content-Type: ${type}\n\n${content}`;
    const answer = await fetch(new URL("/v1/email", frontdesk.workspace), { method: "POST", headers, body });
    assert.ok(answer.ok, `email ${count} got status ${answer.status}`);
    return (await answer.json()).conversationId;
  };
}
