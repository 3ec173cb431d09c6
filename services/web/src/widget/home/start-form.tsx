// The field of the home screen, with the consent and a name on request. The form checks its fields
// itself, because the browser's messages are not in the page's language.

import type { ConsentText } from "@frontdesk/client";
import type { ComponentChildren } from "preact";
import { useEffect, useLayoutEffect, useRef, useState } from "preact/hooks";
import { parseWebAddress } from "../../ui/text/links";
import { countExcessCharacters } from "../../ui/text-limit";
import { directionOfField, excessText, FieldError, FormField, SendButton } from "../form-field";
import type { PanelStore } from "../panel-store";
import { rejectionText } from "../use-delivery";
import { chooseTranslation } from "../widget-texts";

const MAX_NAME_CHARACTERS = 80;

interface StartFormProps {
  store: PanelStore;
  /** The part above the field. A quick reply needs the same consent as a message. */
  showCards(chooseQuickReply: (label: string) => void): ComponentChildren;
}

export function StartForm({ store, showCards }: StartFormProps) {
  const { texts, customerName, desk } = store;
  const draft = store.draft.text;
  const { consent, maxTextBytes } = desk.state;
  const [typedName, setTypedName] = useState<string>();
  const [agreedVersion, setAgreedVersion] = useState<string>();
  const [wasSubmitted, setWasSubmitted] = useState(false);
  // The connection brings the consent text.
  useEffect(() => store.connect(), [store]);
  const form = useRef<HTMLFormElement>(null);
  const hasAskedForName = typedName !== undefined;
  useLayoutEffect(() => {
    if (hasAskedForName) form.current?.querySelector<HTMLElement>(".composer input")?.focus();
  }, [hasAskedForName]);

  const name = customerName || (typedName ?? store.host.startDetails.name ?? "");
  const showsName = !customerName && (hasAskedForName || name !== "");
  const nameError = excessText(store, Array.from(name.trim()).length - MAX_NAME_CHARACTERS);
  const textError = excessText(store, countExcessCharacters(draft, maxTextBytes));
  const lacksConsent = consent !== undefined && consent.version !== agreedVersion;
  const canStart = draft.trim() !== "" && !nameError && !textError;
  const start = (isAllowed: boolean, quickReply?: string) => {
    setWasSubmitted(true);
    if (isAllowed && !lacksConsent) void store.startChat(name, quickReply);
  };
  const submit = (event: Event) => {
    event.preventDefault();
    start(canStart);
  };
  return (
    <form ref={form} class="start-form" noValidate onSubmit={submit}>
      {showCards((label) => start(!nameError, label))}
      <div class="composer" part="composer">
        {showsName && (
          <FormField
            kind="name"
            label={texts.yourName}
            error={nameError}
            value={name}
            onInput={setTypedName}
          />
        )}
        {consent && (
          <div>
            <label class="consent-checkbox">
              <input
                type="checkbox"
                checked={!lacksConsent}
                onChange={() => setAgreedVersion(lacksConsent ? consent.version : undefined)}
              />
              <ConsentLabel consent={consent} store={store} />
            </label>
            <FieldError text={wasSubmitted && lacksConsent ? texts.consentMissing : ""} />
          </div>
        )}
        <FirstMessageField store={store} isValid={!textError} canStart={canStart} submit={submit} />
        <FieldError text={textError || rejectionText(store.startRejection, texts)} />
        {!customerName && !showsName && (
          <button type="button" class="link-button add-name" onClick={() => setTypedName("")}>
            {texts.addName}
          </button>
        )}
      </div>
    </form>
  );
}

interface FirstMessageProps {
  store: PanelStore;
  isValid: boolean;
  canStart: boolean;
  submit(event: Event): void;
}

function FirstMessageField({ store, isValid, canStart, submit }: FirstMessageProps) {
  const { texts } = store;
  const draft = store.draft.text;
  // The keyboard of a phone would cover the cards.
  const isTouchScreen = globalThis.matchMedia?.("(pointer: coarse)").matches;
  return (
    <div class="row">
      <textarea
        rows={1}
        part="field"
        dir={directionOfField(draft)}
        data-autofocus={isTouchScreen ? undefined : true}
        aria-label={texts.yourMessage}
        aria-invalid={!isValid}
        placeholder={texts.yourMessage}
        value={draft}
        onInput={({ currentTarget }) => store.draft.setText(currentTarget.value)}
        onKeyDown={(event) => event.key === "Enter" && !event.shiftKey && submit(event)}
      />
      <SendButton label={texts.startChat} disabled={!canStart} />
    </div>
  );
}

function ConsentLabel({ consent, store }: { consent: ConsentText; store: PanelStore }) {
  const link = parseWebAddress(consent.link ?? "");
  return (
    <span dir="auto">
      {chooseTranslation(consent.text ?? {}, [store.language])}{" "}
      {link && (
        <a href={link} target="_blank" rel="noopener noreferrer">
          {store.texts.consentReadMore}
        </a>
      )}
    </span>
  );
}
