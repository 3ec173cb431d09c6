// Asks for the address to which the site emails the transcript.

import { useLayoutEffect, useRef, useState } from "preact/hooks";
import { Button } from "../../ui/buttons";
import type { ChatViewProps } from "../conversation-view";
import { EMAIL_PATTERN, FieldError, FormField } from "../form-field";
import { rejectionText, useDelivery } from "../use-delivery";
import { fillPlaceholders } from "../widget-texts";

export function TranscriptForm({ store, chat, onDone }: ChatViewProps & { onDone(): void }) {
  const { texts } = store;
  const [typed, setTyped] = useState(chat.state.contact?.email ?? store.customerEmail);
  const [submitted, setSubmitted] = useState<string>();
  const [delivery, watchDelivery] = useDelivery();
  const form = useRef<HTMLFormElement>(null);
  const address = typed.trim();
  const isValid = EMAIL_PATTERN.test(address);
  const isSent = isValid && submitted === address && !delivery.isSending && !delivery.rejection;
  useLayoutEffect(
    () => form.current?.querySelector<HTMLElement>("input, button")?.focus(),
    [isSent],
  );
  const submit = (event: SubmitEvent) => {
    event.preventDefault();
    if (isSent) return onDone();
    setSubmitted(address);
    if (isValid && !delivery.isSending) watchDelivery(chat.emailTranscript(address));
  };
  return (
    <form
      ref={form}
      class="panel-dialog"
      aria-label={texts.emailTranscript}
      noValidate
      onSubmit={submit}
    >
      {isSent ? (
        <p role="status">{fillPlaceholders(texts.transcriptOnItsWay, { address })}</p>
      ) : (
        <FormField
          kind="email"
          label={texts.yourEmail}
          error={submitted === address && !isValid ? texts.emailInvalid : ""}
          value={typed}
          onInput={setTyped}
        />
      )}
      <FieldError text={rejectionText(delivery.rejection, texts, texts.emailInvalid)} />
      <div class="row">
        {!isSent && <Button onClick={onDone}>{texts.cancel}</Button>}
        <button type="submit" class="primary">
          {isSent ? texts.done : texts.sendContactDetails}
        </button>
      </div>
    </form>
  );
}
