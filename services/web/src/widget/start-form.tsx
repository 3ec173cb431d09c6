// The form before a chat: an optional name and the first message.

import type { ConsentText } from "@frontdesk/client";
import { useEffect, useState } from "preact/hooks";
import { parseWebAddress } from "../ui/links";
import type { VisitorChat } from "./visitor-chat";
import { chooseLanguage, type WidgetTexts } from "./widget-texts";

interface StartFormProps {
  chat: VisitorChat;
  texts: WidgetTexts;
  language: string;
}

export function StartForm({ chat, texts, language }: StartFormProps) {
  const [name, setName] = useState(chat.config.visitorName ?? "");
  const [text, setText] = useState(chat.draft);
  useEffect(() => chat.connect(), [chat]);
  const submit = (event: SubmitEvent) => {
    event.preventDefault();
    if (!text.trim()) return;
    chat.saveDraft("");
    chat.startConversation(name, text.trim());
  };
  return (
    <form class="start-form" onSubmit={submit}>
      <div class="greeting">
        <h3>{texts.greetingTitle}</h3>
        <p>{texts.greetingText}</p>
      </div>
      <label>
        <span class="field-label">
          {texts.yourName} <span class="optional-hint">{texts.optional}</span>
        </span>
        <input
          type="text"
          autocomplete="name"
          maxLength={80}
          value={name}
          onInput={(event) => setName(event.currentTarget.value)}
        />
      </label>
      <label>
        <span class="field-label">{texts.yourMessage}</span>
        <textarea
          rows={4}
          required
          maxLength={8000}
          data-autofocus
          value={text}
          onInput={(event) => {
            setText(event.currentTarget.value);
            chat.saveDraft(event.currentTarget.value);
          }}
        />
      </label>
      {chat.consent && <ConsentCheckbox consent={chat.consent} texts={texts} language={language} />}
      <button type="submit" class="primary" disabled={!text.trim()}>
        {texts.startChat}
      </button>
    </form>
  );
}

/** The browser checks that the box is ticked. */
function ConsentCheckbox({
  consent,
  texts,
  language,
}: Omit<StartFormProps, "chat"> & { consent: ConsentText }) {
  const textsByLanguage = consent.text ?? {};
  const tags = Object.keys(textsByLanguage).map((tag) => tag.toLowerCase());
  const tag = chooseLanguage([language], tags);
  const consentText =
    Object.entries(textsByLanguage).find(([textLanguage]) => textLanguage.toLowerCase() === tag) ??
    Object.entries(textsByLanguage)[0];
  const link = parseWebAddress(consent.link ?? "");
  return (
    <label class="consent-checkbox">
      <input type="checkbox" required />
      <span>
        {consentText?.[1]}{" "}
        {link && (
          <a href={link} target="_blank" rel="noopener noreferrer">
            {texts.consentReadMore}
          </a>
        )}
      </span>
    </label>
  );
}
