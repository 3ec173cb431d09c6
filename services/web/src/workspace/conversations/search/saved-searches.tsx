// Searches that an agent has saved under a name. The browser keeps them for each account.

import { decodeString, listDecoder, messageDecoder } from "@frontdesk/client/decode";
import { BookmarkIcon, PencilIcon, Trash2Icon } from "lucide-preact";
import { useState } from "preact/hooks";
import { readStoredJson, writeStoredJson } from "../../../ui/browser-storage";
import { bindText, FormDialog, Labeled, Menu } from "../../kit";
import { useStaffStore } from "../../store/use-workspace";
import type { FilterProps } from "./filter-fields";
import { filterFromQuery, filterToQuery } from "./search-filter";
import { t } from "./texts";

const MAX_SAVED_SEARCHES = 20;
const MAX_NAME_LENGTH = 40;
const decodeSearches = listDecoder(messageDecoder({ name: decodeString, query: decodeString }));

export function SavedSearches({ filter, onChange }: FilterProps) {
  const key = `frontdesk:saved-searches:${useStaffStore().me.id}`;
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
  const save = (name: string) => {
    const others = without(name).filter(({ query }) => query !== currentQuery);
    replaceSearches([...others, { name, query: currentQuery }]);
  };
  const current = searches.find(({ query }) => query === currentQuery)?.name;
  const canSave = currentQuery !== "" && searches.length < MAX_SAVED_SEARCHES;
  const saved = searches.map(({ name = "", query = "" }) => ({
    label: name,
    checked: name === current,
    run: () => onChange(filterFromQuery(query)),
  }));
  const rename = { label: t("renameSearch"), Icon: PencilIcon, run: () => setNaming(true) };
  const action = current
    ? {
        label: t("removeSearch", { name: current }),
        Icon: Trash2Icon,
        run: () => replaceSearches(without(current)),
      }
    : {
        label: t("saveSearch"),
        Icon: BookmarkIcon,
        disabled: !canSave,
        run: () => setNaming(true),
      };
  return (
    <>
      <Menu
        label={t("savedSearches")}
        Icon={BookmarkIcon}
        items={[...saved, "separator", ...(current ? [rename] : []), action]}
      />
      {isNaming && <NameDialog savedName={current} save={save} close={() => setNaming(false)} />}
    </>
  );
}

function NameDialog(props: { savedName?: string; save(name: string): void; close(): void }) {
  const { savedName = "", save, close } = props;
  const [name, setName] = useState(savedName);
  return (
    <FormDialog
      title={t(savedName ? "renameSearch" : "saveSearch")}
      submitLabel={t("save")}
      canSubmit={name.trim() !== ""}
      submit={() => save(name.trim())}
      close={close}
    >
      <Labeled label={t("searchName")}>
        <input autofocus maxLength={MAX_NAME_LENGTH} {...bindText(name, setName)} />
      </Labeled>
    </FormDialog>
  );
}
