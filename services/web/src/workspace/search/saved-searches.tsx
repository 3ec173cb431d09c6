// Searches that an agent has saved under a name. The browser keeps them for each account.

import { decodeString, listDecoder, messageDecoder } from "@frontdesk/client/decode";
import { useState } from "preact/hooks";
import { readStoredJson, writeStoredJson } from "../../ui/browser-storage";
import { CloseIcon } from "../../ui/icons";
import { Dialog } from "../dialog";
import type { ConsoleStore } from "../inbox/console-store";
import { type ChatFilter, filterFromQuery, filterToQuery } from "./chat-filter";
import { t } from "./texts";

const MAX_SAVED_SEARCHES = 20;
const MAX_NAME_LENGTH = 40;
const decodeSearches = listDecoder(messageDecoder({ name: decodeString, query: decodeString }));

interface SavedSearchesProps {
  store: ConsoleStore;
  filter: ChatFilter;
  onChange(filter: ChatFilter): void;
}

export function SavedSearches({ store, filter, onChange }: SavedSearchesProps) {
  const key = `frontdesk:console:saved-searches:${store.me.id}`;
  const [searches, setSearches] = useState(
    () => readStoredJson("localStorage", key, decodeSearches) ?? [],
  );
  const [isNaming, setNaming] = useState(false);
  const currentQuery = filterToQuery(filter);
  const replaceSearches = (changed: typeof searches) => {
    writeStoredJson("localStorage", key, changed);
    setSearches(changed);
  };
  const without = (name: string) => searches.filter((search) => search.name !== name);
  const save = (name: string) => replaceSearches([...without(name), { name, query: currentQuery }]);
  const canSave =
    searches.length < MAX_SAVED_SEARCHES && !searches.some(({ query }) => query === currentQuery);
  if (searches.length === 0 && !currentQuery) return null;
  return (
    <div class="history-saved">
      {searches.length > 0 && (
        <ul aria-label={t("savedSearches")}>
          {searches.map(({ name = "", query = "" }) => (
            <li key={name}>
              <button
                type="button"
                aria-pressed={query === currentQuery}
                onClick={() => onChange(query === currentQuery ? {} : filterFromQuery(query))}
              >
                {name}
              </button>
              <button
                type="button"
                aria-label={t("removeSearch", { name })}
                onClick={() => replaceSearches(without(name))}
              >
                <CloseIcon />
              </button>
            </li>
          ))}
        </ul>
      )}
      {currentQuery && canSave && (
        <button type="button" class="history-text-button" onClick={() => setNaming(true)}>
          {t("saveSearch")}
        </button>
      )}
      {currentQuery && (
        <button type="button" class="history-text-button" onClick={() => onChange({})}>
          {t("clear")}
        </button>
      )}
      {isNaming && <NameDialog save={save} close={() => setNaming(false)} />}
    </div>
  );
}

function NameDialog({ save, close }: { save(name: string): void; close(): void }) {
  const [name, setName] = useState("");
  const submit = (event: SubmitEvent) => {
    event.preventDefault();
    save(name.trim());
    close();
  };
  return (
    <Dialog title={t("saveSearch")} close={close}>
      <form class="history-name-form" onSubmit={submit}>
        <label>
          {t("searchName")}
          <input
            autofocus
            maxLength={MAX_NAME_LENGTH}
            value={name}
            onInput={(event) => setName(event.currentTarget.value)}
          />
        </label>
        <div class="actions">
          <button type="submit" class="primary" disabled={!name.trim()}>
            {t("save")}
          </button>
        </div>
      </form>
    </Dialog>
  );
}
