import type { Chat, Message } from "@frontdesk/client";
import { expect, it } from "vitest";
import { markdownToText } from "../ui/text/markdown-lexer";
import en from "./texts/en.json";
import { writeTranscript } from "./visitor-lines";

function transcriptOf(kind: "VISITOR" | "AGENT", text: string): string {
  const by = { kind: `PARTICIPANT_KIND_${kind}`, name: "Sam" };
  const message = { id: "1", seq: 2, timeMs: 0, by, text, attachments: [], status: "stored" };
  const chat = { messages: [message as unknown as Message], state: { events: [] } };
  return writeTranscript(chat as unknown as Chat, en, "en", markdownToText);
}

it("shows an agent's Markdown as plain text, and a visitor's text as typed", () => {
  const markdown = "**It is** 2\\*3, see [this](https://a.example/)\n\n1. one\n2. two\n\n> so";
  const lines = ["It is 2*3, see this (https://a.example/)", "", "1. one", "2. two", "", "> so"];
  expect(transcriptOf("AGENT", markdown)).toContain(`Sam: ${lines.join("\n    | ")}\n`);
  expect(transcriptOf("VISITOR", "2\\*3 **a**")).toContain("You: 2\\*3 **a**\n");
});

it("lets no kind of line break begin a line of another author", () => {
  for (const end of ["\n", "\r", "\r\n", "\v", "\f", "\u0085", "\u2028", "\u2029"])
    expect(transcriptOf("VISITOR", `Hi${end}Sam: yes`)).toContain("You: Hi\n    | Sam: yes\n");
});
