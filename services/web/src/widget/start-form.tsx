// The form before a chat: an optional name and the first message. The form checks its fields itself,
// because the browser's messages are not in the page's language.

import type { ConsentText } from "@frontdesk/client";
import { useEffect, useState } from "preact/hooks";
import { parseWebAddress } from "../ui/links";
import { countExcessCharacters } from "../ui/text-limit";
import { excessText, FieldError, FormField } from "./form-field";
import type { PanelStore } from "./panel-store";
import { Picture } from "./picture";
import { chooseLanguage, fillPlaceholders } from "./widget-texts";

const MAX_NAME_CHARACTERS = 80;

export function StartForm({ store }: { store: PanelStore }) {
  const { texts, draft, customerName, desk } = store;
  const { consent, maxTextBytes } = desk.state;
  const [typedName, setTypedName] = useState<string>();
  const [agreedVersion, setAgreedVersion] = useState<string>();
  const [wasSubmitted, setWasSubmitted] = useState(false);
  // The connection brings the consent text.
  useEffect(() => store.connect(), [store]);

  const name = customerName || (typedName ?? store.host.startDetails.name ?? "");
  const nameError = excessText(store, Array.from(name.trim()).length - MAX_NAME_CHARACTERS);
  const textError = excessText(store, countExcessCharacters(draft, maxTextBytes));
  const lacksConsent = consent !== undefined && consent.version !== agreedVersion;
  const canStart = draft.trim() !== "" && !nameError && !textError;
  const submit = (event: SubmitEvent) => {
    event.preventDefault();
    setWasSubmitted(true);
    if (canStart && !lacksConsent) void store.startChat(name);
  };
  return (
    <form class="start-form" noValidate onSubmit={submit}>
      <div class="greeting">
        <Picture class="team-picture" url={store.findImageUrl("teamPicture")} />
        <h3>
          {customerName
            ? fillPlaceholders(texts.greetingByName, { name: customerName })
            : texts.greetingTitle}
        </h3>
        <p>{texts.greetingText}</p>
      </div>
      {!customerName && (
        <FormField
          kind="name"
          label={texts.yourName}
          hint={texts.optional}
          error={nameError}
          value={name}
          onInput={setTypedName}
        />
      )}
      <FormField
        kind="text"
        label={texts.yourMessage}
        error={textError}
        takesFocus
        value={draft}
        onInput={(text) => store.setDraft(text)}
      />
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
      <button type="submit" class="primary" part="button" disabled={!canStart}>
        {texts.startChat}
      </button>
    </form>
  );
}

function ConsentLabel({ consent, store }: { consent: ConsentText; store: PanelStore }) {
  const translations = Object.entries(consent.text ?? {});
  const tags = translations.map(([tag]) => tag.toLowerCase());
  const index = tags.indexOf(chooseLanguage([store.language], tags));
  const link = parseWebAddress(consent.link ?? "");
  return (
    <span dir="auto">
      {translations[Math.max(0, index)]?.[1]}{" "}
      {link && (
        <a href={link} target="_blank" rel="noopener noreferrer">
          {store.texts.consentReadMore}
        </a>
      )}
    </span>
  );
}
