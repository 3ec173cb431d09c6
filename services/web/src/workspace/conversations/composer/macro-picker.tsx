// Suggests canned replies and macros after a slash. A canned reply goes into the text field. A macro
// changes the chat, so the agent confirms it first.

import type { CannedReply } from "@frontdesk/client/api";
import { createRandomId, type Macro } from "@frontdesk/client/staff";
import { useEffect, useState } from "preact/hooks";
import { MessageText } from "../../../ui/text/markdown-text";
import { Badge, FormDialog } from "../../kit";
import { usePinyin } from "../../kit/typed-match";
import type { ChatProps } from "../../store/chat-props";
import type { StaffStore } from "../../store/staff-store";
import { ruleActionsText } from "../tickets/ticket-texts";
import type { CompletedField } from "./composer-field";
import { findMacroQuery, isCannedReply, searchMacros } from "./macros";
import { SuggestionList, type Suggestions, useSuggestions } from "./suggestion-list";
import { t } from "./texts";

/** The team's canned replies must work while the desk is away. */
const DESK_TIMEOUT_MS = 5_000;
const SEARCH_DELAY_MS = 100;
const MAX_FAVOURITES = 50;

function answerInTime<Answer>(call: Promise<Answer>): Promise<Answer | undefined> {
  const timeout = new Promise<undefined>((resolve) => setTimeout(resolve, DESK_TIMEOUT_MS));
  return Promise.race([call.catch(() => undefined), timeout]);
}

function toMacro(reply: CannedReply): Macro {
  return { ...reply, name: reply.name ?? "", actions: ["message"] };
}

export interface MacroPicker extends Suggestions<Macro> {
  /** The agent asks for the list, but the site has no canned replies. */
  isEmpty: boolean;
  macroToConfirm: Macro | undefined;
  closeDialog(): void;
}

export function useMacroPicker({ store, chat }: ChatProps, field: CompletedField): MacroPicker {
  const query = chat.activeMode === "reply" ? findMacroQuery(field.typedText) : undefined;
  const loaded = useMacros({ store, chat }, query);
  const [macroToConfirm, setMacroToConfirm] = useState<Macro>();
  const mayRun = chat.isOwn || (chat.isOpen && !chat.isLive);
  const allowed = (loaded?.macros ?? []).filter((macro) => mayRun || isCannedReply(macro));
  usePinyin(allowed.map(({ name }) => name));
  const suggestions = useSuggestions({
    items: loaded && query !== undefined ? searchMacros(allowed, loaded.uses, query) : [],
    query,
    close: field.closeLists,
    choose(macro) {
      const text = (isCannedReply(macro) && macro.text) || "";
      field.insert(text, { replacedLength: `/${query}`.length, isMarkdown: text !== "" });
      field.closeLists();
      if (isCannedReply(macro)) countUse(store, macro);
      else setMacroToConfirm(macro);
    },
  });
  return {
    ...suggestions,
    isEmpty: query === "" && loaded !== undefined && allowed.length === 0,
    macroToConfirm,
    closeDialog: () => setMacroToConfirm(undefined),
    onKeyDown(event) {
      // An agent who is faster than the list must not send "/refund" to the visitor.
      if (event.key !== "Enter" || query === undefined || loaded?.isCurrent)
        return suggestions.onKeyDown(event);
      event.preventDefault();
      return true;
    },
  };
}

interface LoadedMacros {
  own: Macro[];
  team: Macro[];
  uses: Record<string, number>;
  /** Set if the site has more than one list holds: the query for which the server chose these. */
  partialFor: string | undefined;
}

/** Loads the list each time that it opens, and shows the previous one meanwhile. */
function useMacros({ store, chat }: ChatProps, query: string | undefined) {
  const [loaded, setLoaded] = useState<LoadedMacros>();
  const isOpen = query !== undefined;
  const listTeamMacros = async (wanted: string, uses: Record<string, number>) => {
    const mostUsed = Object.entries(uses).sort(([, a], [, b]) => b - a);
    const favourites = mostUsed.slice(0, MAX_FAVOURITES).map(([name]) => name);
    // A server of version 0.1 rejects these fields, but it never has a partial list.
    const search = loaded?.partialFor === undefined ? {} : { query: wanted, favourites };
    const listMacros = { conversationId: chat.id, ...search };
    return (await store.actions.sendOrShowError({ listMacros }))?.macroList;
  };

  useEffect(() => {
    if (!isOpen) return;
    void Promise.all([
      listTeamMacros("", loaded?.uses ?? {}),
      answerInTime(store.call("GetCannedReplyUses", {})),
      answerInTime(store.call("ListOwnCannedReplies", { conversationId: chat.id })),
    ]).then(([list, counts, own]) =>
      setLoaded((previous) => ({
        own: list ? (own?.replies ?? []).map(toMacro) : (previous?.own ?? []),
        team: list ? (list.macros ?? []) : (previous?.team ?? []),
        // The order stays while the chat is shown, so that no entry moves under the agent's hand.
        uses: previous?.uses ?? counts?.uses ?? {},
        // No query is a slash, so a search follows that knows the most used ones.
        partialFor: list?.partial ? "/" : undefined,
      })),
    );
  }, [store, chat, isOpen]);

  const isCurrent = loaded?.partialFor === undefined || loaded.partialFor === query;
  useEffect(() => {
    if (isCurrent || query === undefined) return;
    let isWanted = true;
    const search = async () => {
      const list = await listTeamMacros(query, loaded.uses);
      if (!isWanted) return;
      setLoaded((old) => old && { ...old, team: list?.macros ?? old.team, partialFor: query });
    };
    const timer = setTimeout(search, SEARCH_DELAY_MS);
    return () => {
      isWanted = false;
      clearTimeout(timer);
    };
  }, [query, isCurrent]);

  return loaded && { macros: [...loaded.own, ...loaded.team], uses: loaded.uses, isCurrent };
}

function countUse(store: StaffStore, macro: Macro): void {
  // An agent's own reply is no rule of the site.
  if ("replyId" in macro) return;
  void store.call("CountCannedReplyUse", { rule: macro.name }).catch(() => undefined);
}

export function MacroList({ picker }: { picker: MacroPicker }) {
  if (picker.isEmpty) {
    return (
      <p class="suggestion-list empty-suggestions muted popover" role="status">
        {t("noCannedReplies")}
      </p>
    );
  }
  return (
    <SuggestionList
      label={t("cannedReplies")}
      suggestions={picker}
      renderItem={(macro) => (
        <>
          <b>/{macro.name}</b>
          {!isCannedReply(macro) && <Badge tone="info">{ruleActionsText(macro.actions)}</Badge>}
          <span class="muted truncated" dir="auto">
            {macro.text}
          </span>
        </>
      )}
    />
  );
}

interface MacroDialogProps extends ChatProps {
  macro: Macro;
  close(): void;
}

export function MacroDialog({ store, chat, macro, close }: MacroDialogProps) {
  // A second attempt has the same id, so the macro runs once.
  const [clientMsgId] = useState(createRandomId);
  // The dialog covers the messages that arrive while it is open.
  const [seen] = useState(chat.seen);
  const submit = async () => {
    const runMacro = { conversationId: chat.id, clientMsgId, name: macro.name, ...seen };
    const hasRun = await store.actions.trySend({ runMacro });
    if (hasRun) countUse(store, macro);
    return (
      hasRun || chat.seenSeq > seen.seenSeq || chat.seen.seenMergedUntil !== seen.seenMergedUntil
    );
  };
  return (
    <FormDialog
      title={t("runMacroQuestion", { name: macro.name })}
      submitLabel={t("runMacro")}
      focusesSubmit
      submit={submit}
      close={close}
    >
      {macro.text && (
        <div class="macro-text">
          <MessageText text={macro.text} by={store.me} />
        </div>
      )}
      <p class="muted macro-actions">{ruleActionsText(macro.actions)}</p>
    </FormDialog>
  );
}
