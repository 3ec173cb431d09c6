// Ctrl+K: one field that finds commands, settings, customers, conversations and guides.

import "./search.css";
import { ArrowRightIcon, BookOpenIcon, SearchIcon } from "lucide-preact";
import { useState } from "preact/hooks";
import { addressTitle } from "../../channels/messengers/site-channels";
import { Avatar, PickerDialog, type PickerOption } from "../../kit";
import { type Command, keysLabel, listCommands } from "../../navigation/commands";
import { conversationHref, navigate, routeHref } from "../../navigation/router";
import { useSettingsCommands } from "../../settings/settings-commands";
import { getCustomerName, getRecordName } from "../../store/chat/customer-name";
import { usePagedAnswer } from "../../store/paged-answer";
import { useQuery } from "../../store/use-workspace";
import { findCommands, groupCommands } from "./find-commands";
import { HitExcerpt } from "./hit-excerpt";
import { MAX_FILTER_LENGTH } from "./search-filter";
import { t } from "./texts";
import { useGuides } from "./use-guides";

/** Leaves room for customers and conversations. */
const MAX_FOUND_COMMANDS = 8;

export default function CommandPalette({ close }: { close(): void }) {
  const [text, setText] = useState("");
  const settings = useSettingsCommands();
  const listAll = (): Command[] => [...listCommands(), ...(text ? settings : [])];
  const asksForModel = listCommands().some(({ needsChatModel }) => needsChatModel);
  const copilot = useQuery("GetCopilot", asksForModel ? {} : undefined).data;
  const usable = listAll().filter(({ needsChatModel }) => !needsChatModel || copilot?.hasChatModel);
  const commands = findCommands(usable, text).slice(0, text ? MAX_FOUND_COMMANDS : undefined);
  const guides = useGuides(text).map(({ title, url }) => ({
    value: url,
    label: title,
    group: t("handbook"),
    leading: <BookOpenIcon />,
  }));
  const options = [
    ...groupCommands(commands).flat().map(describeCommand),
    ...useFoundLinks(text),
    ...guides,
  ];
  const pick = (value: string) => {
    if (value.startsWith("#")) return navigate(value);
    if (guides.some((guide) => guide.value === value)) return void open(value);
    // A command may move the focus, which the dialog holds until it is gone.
    queueMicrotask(() =>
      listAll()
        .find(({ id }) => id === value)
        ?.run(),
    );
  };
  return (
    <PickerDialog
      label={t("palette")}
      placeholder={t("paletteHint")}
      options={options}
      onSearch={(typed) => setText(typed.trim().slice(0, MAX_FILTER_LENGTH))}
      onPick={pick}
      close={close}
    />
  );
}

function describeCommand({ id, title, group, keys, Icon = ArrowRightIcon }: Command): PickerOption {
  return {
    value: id,
    label: title,
    group,
    leading: <Icon />,
    keys: keys?.[0] && keysLabel(keys[0]),
  };
}

/** Their values are addresses. Results of an earlier text are hidden, so that Enter cannot open one. */
function useFoundLinks(text: string): PickerOption[] {
  const searches = !/^[a-z]?$/i.test(text);
  const customers = usePagedAnswer(
    "ListCustomers",
    searches ? { query: text, pageSize: 3 } : undefined,
  );
  const found = usePagedAnswer("SearchConversations", searches ? { text, pageSize: 5 } : undefined);
  const person = (label: string) => ({ label, leading: <Avatar name={label} size="xs" /> });
  if (!text) return [];
  return [
    ...((customers.status === "loaded" && customers.pages[0]?.customers) || []).map((customer) => ({
      ...person(getRecordName(customer)),
      value: routeHref(["customers", customer.customerId]),
      hint: customer.name && addressTitle(customer.addresses?.[0]),
      group: t("customers"),
    })),
    ...((found.status === "loaded" && found.pages[0]?.hits) || []).map((hit) => ({
      ...person(getCustomerName(hit.conversation?.visitor)),
      value: conversationHref(hit.conversation?.conversationId ?? ""),
      hint: (
        <span class="palette-excerpt">
          <HitExcerpt hit={hit} />
        </span>
      ),
      group: t("conversations"),
    })),
    {
      value: routeHref(["search"], { q: text }),
      label: t("searchFor", { text }),
      leading: <SearchIcon />,
      group: t("conversations"),
    },
  ];
}
