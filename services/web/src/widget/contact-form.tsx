// Asks for the visitor's contact details when nobody can take the chat in time.

import { parseTimestampMs, type UnservedReason } from "@frontdesk/client";
import { useState } from "preact/hooks";
import { formatFutureTime } from "../ui/format";
import type { VisitorChat } from "./visitor-chat";
import { fillPlaceholders, type WidgetTexts } from "./widget-texts";

interface ContactFormProps {
  chat: VisitorChat;
  texts: WidgetTexts;
  language: string;
}

const UNSERVED_REASON_TEXT_KEYS = {
  UNSERVED_REASON_OUT_OF_HOURS: "contactOutOfHours",
  UNSERVED_REASON_QUEUE_FULL: "contactQueueFull",
  UNSERVED_REASON_WAITED_TOO_LONG: "contactWaitedTooLong",
} as const satisfies Record<UnservedReason, keyof WidgetTexts>;

export function ContactForm({ chat, texts, language }: ContactFormProps) {
  const [email, setEmail] = useState("");
  const [phone, setPhone] = useState("");
  const [text, setText] = useState("");
  const contactRequest = chat.contactRequest;
  if (!contactRequest) return null;
  const opensAt = parseTimestampMs(contactRequest.opensAt, -1);
  const submit = (event: SubmitEvent) => {
    event.preventDefault();
    chat.sendContactDetails(email.trim(), phone.trim(), text.trim());
  };
  return (
    <form class="contact-form" aria-label={texts.contactTitle} onSubmit={submit}>
      <p>
        <strong>
          {texts[UNSERVED_REASON_TEXT_KEYS[contactRequest.reason ?? "UNSERVED_REASON_QUEUE_FULL"]]}
        </strong>{" "}
        {opensAt > Date.now() &&
          `${fillPlaceholders(texts.openingTime, { when: formatFutureTime(opensAt, language) })} `}
        {chat.isClosed ? texts.contactAfterChatText : texts.contactWhileWaitingText}
      </p>
      <div class="field-pair">
        <label>
          <span class="field-label">{texts.yourEmail}</span>
          <input
            type="email"
            autocomplete="email"
            maxLength={254}
            required={!phone.trim()}
            data-autofocus
            value={email}
            onInput={(event) => setEmail(event.currentTarget.value)}
          />
        </label>
        <label>
          <span class="field-label">
            {texts.yourPhone} <span class="optional-hint">{texts.optional}</span>
          </span>
          <input
            type="tel"
            autocomplete="tel"
            maxLength={32}
            pattern="[0-9+\-().\/ ]*[0-9][0-9+\-().\/ ]*"
            value={phone}
            onInput={(event) => setPhone(event.currentTarget.value)}
          />
        </label>
      </div>
      {chat.isClosed && (
        <label>
          <span class="field-label">
            {texts.contactMessage} <span class="optional-hint">{texts.optional}</span>
          </span>
          <textarea
            rows={2}
            maxLength={1000}
            value={text}
            onInput={(event) => setText(event.currentTarget.value)}
          />
        </label>
      )}
      <button type="submit" class="primary" disabled={!email.trim() && !phone.trim()}>
        {texts.sendContactDetails}
      </button>
    </form>
  );
}
