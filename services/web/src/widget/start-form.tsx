// The form before a chat: an optional name and the first message. The form checks its fields itself,
// because the browser's messages are not in the page's language.

import type { ConsentText } from "@frontdesk/client";
import { useEffect, useState } from "preact/hooks";
import { parseWebAddress } from "../ui/links";
import { countExcessCharacters } from "../ui/text-limit";
import { excessText, FieldError, FormField } from "./form-field";
import type { PanelStore } from "./panel-store";
import { Picture } from "./picture";
import { SiteMessage } from "./questions/open-question";
import { refusalText } from "./use-delivery";
import { chooseTranslation, fillPlaceholders } from "./widget-texts";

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
  const start = (isAllowed: boolean) => {
    setWasSubmitted(true);
    if (isAllowed && !lacksConsent) void store.startChat(name);
  };
  const submit = (event: SubmitEvent) => {
    event.preventDefault();
    start(canStart);
  };
  return (
    <form class="start-form" noValidate onSubmit={submit}>
      <Greeting store={store} />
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
      <FieldError text={refusalText(store.startRefusal, texts)} />
      <button type="submit" class="primary" part="button" disabled={!canStart}>
        {texts.startChat}
      </button>
      {store.host.siteDocument.quick_replies && (
        <button type="button" class="secondary" onClick={() => start(!nameError && !textError)}>
          {texts.commonQuestions}
        </button>
      )}
    </form>
  );
}

function Greeting({ store }: { store: PanelStore }) {
  const { texts, customerName: name } = store;
  const { invitation } = store.host;
  return (
    <div class="greeting">
      <Picture class="team-picture" url={store.findImageUrl("team_picture")} />
      {invitation ? (
        <SiteMessage text={invitation.text} />
      ) : (
        <div>
          <h3>{name ? fillPlaceholders(texts.greetingByName, { name }) : texts.greetingTitle}</h3>
          <p>{texts.greetingText}</p>
        </div>
      )}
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
