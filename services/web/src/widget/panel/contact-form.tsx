// Asks for the visitor's contact details when nobody can take the chat in time, and lets the visitor
// correct them. The form stays until the server has stored them.

import { parseTimestampMs } from "@frontdesk/client";
import { useLayoutEffect, useRef, useState } from "preact/hooks";
import { Button } from "../../ui/buttons";
import { formatFutureTime } from "../../ui/format";
import { countExcessCharacters, MAX_TEXT_BYTES } from "../../ui/text-limit";
import type { ChatViewProps } from "../conversation-view";
import { EMAIL_PATTERN, excessText, FieldError, FormField } from "../form-field";
import { rejectionText, useDelivery } from "../use-delivery";
import type { ContactReason } from "../visitor-lines";
import { fillPlaceholders, type WidgetTexts } from "../widget-texts";

const CONTACT_REASON_TEXT_KEYS = {
  "nobody-online": "contactNobodyOnline",
  UNSERVED_REASON_OUT_OF_HOURS: "contactOutOfHours",
  UNSERVED_REASON_QUEUE_FULL: "contactQueueFull",
  UNSERVED_REASON_WAITED_TOO_LONG: "contactWaitedTooLong",
} as const satisfies Record<ContactReason, keyof WidgetTexts>;

/** As on the server, for the answer to a question. */
const PHONE_PATTERN = /(\p{N}\P{N}*){5}/u;

interface ContactFormProps extends ChatViewProps {
  reason?: ContactReason;
  /** Set if the form is a dialog that corrects the stored details. */
  onDone?(): void;
}

export function ContactForm({ store, chat, reason, onDone }: ContactFormProps) {
  const { texts } = store;
  const form = useRef<HTMLFormElement>(null);
  useLayoutEffect(() => onDone && form.current?.querySelector("input")?.focus(), []);
  const [fields, setFields] = useState(() => {
    const { email = "", phone = "" } = chat.state.contact ?? {};
    return { email, phone, text: "", ...store.readContactDraft(chat) };
  });
  const { email, phone, text } = fields;
  const changeField = (name: keyof typeof fields) => (value: string) => {
    const changed = { ...fields, [name]: value };
    setFields(changed);
    store.saveContactDraft(chat, changed);
  };
  const close = () => {
    store.saveContactDraft(chat);
    onDone?.();
  };
  const [wasSubmitted, setWasSubmitted] = useState(false);
  const [delivery, watchDelivery] = useDelivery();
  const details = { email: email.trim(), phone: phone.trim(), text: text.trim() };
  const isEmailWrong = details.email !== "" && !EMAIL_PATTERN.test(details.email);
  const phoneError = excessText(store, countExcessCharacters(phone, MAX_TEXT_BYTES.phone));
  const textError = excessText(store, countExcessCharacters(text, MAX_TEXT_BYTES.contactText));
  const canSend =
    (details.email || details.phone) && !phoneError && !textError && !delivery.isSending;
  // Without an address, the promise of an answer rests on the number alone.
  const isPhoneWrong = details.email === "" && !PHONE_PATTERN.test(details.phone);
  const submit = (event: SubmitEvent) => {
    event.preventDefault();
    setWasSubmitted(true);
    if (!canSend || isEmailWrong || isPhoneWrong) return;
    const sent = chat.provideContact(details);
    watchDelivery(sent);
    // The form itself shows a rejection.
    sent.stored.then(close, () => {});
  };
  const sendButton = (
    <button type="submit" class="primary" part="button" disabled={!canSend}>
      {texts.sendContactDetails}
    </button>
  );
  return (
    <form
      ref={form}
      class={onDone ? "panel-dialog" : "contact-form"}
      aria-label={texts.contactTitle}
      noValidate
      onSubmit={submit}
    >
      {reason && <ContactExplanation store={store} chat={chat} reason={reason} />}
      <div class="field-pair">
        <FormField
          kind="email"
          label={texts.yourEmail}
          error={wasSubmitted && isEmailWrong ? texts.emailInvalid : ""}
          takesFocus
          value={email}
          onInput={changeField("email")}
        />
        <FormField
          kind="tel"
          label={texts.yourPhone}
          hint={texts.optional}
          error={wasSubmitted && isPhoneWrong && details.phone ? texts.phoneInvalid : phoneError}
          value={phone}
          onInput={changeField("phone")}
        />
      </div>
      {chat.state.phase === "resolved" && (
        <FormField
          kind="text"
          label={texts.contactMessage}
          hint={texts.optional}
          error={textError}
          value={text}
          onInput={changeField("text")}
        />
      )}
      <FieldError text={rejectionText(delivery.rejection, texts, texts.contactRejected)} />
      {onDone ? (
        <div class="row">
          <Button onClick={close}>{texts.cancel}</Button>
          {sendButton}
        </div>
      ) : (
        sendButton
      )}
    </form>
  );
}

function ContactExplanation({ store, chat, reason }: ChatViewProps & { reason: ContactReason }) {
  const { texts, language, nowMs } = store;
  const { contactRequest, queuePosition, phase } = chat.state;
  const opensAt = parseTimestampMs(contactRequest?.opensAt ?? queuePosition?.opensAt, -1);
  const when = opensAt > nowMs && formatFutureTime(opensAt, language, nowMs);
  const isWorthWaiting =
    phase !== "resolved" && phase !== "inbox" && reason !== "nobody-online" && !when;
  return (
    <p role="status">
      <strong>{texts[CONTACT_REASON_TEXT_KEYS[reason]]}</strong>{" "}
      {when && `${fillPlaceholders(texts.openingTime, { when })} `}
      {isWorthWaiting ? texts.contactWhileWaitingText : texts.contactAfterChatText}
    </p>
  );
}
