// The composer's menu of help for agents, and the panels and dialogs that it opens. These load later.

import { BookOpenIcon, LanguagesIcon, SparklesIcon, TextIcon } from "lucide-preact";
import { useMemo, useState } from "preact/hooks";
import { Button, Menu } from "../kit";
import { keysLabel, useCommands } from "../navigation/commands";
import { lazyComponent } from "../navigation/lazy";
import { languageName } from "../page-language";
import type { ChatProps } from "../store/chat-props";
import { useQuery } from "../store/use-workspace";
import { findHandOver, offeredLanguage, translatedLanguage } from "./chat-facts";
import { t } from "./texts";
import "./copilot.css";

export interface CopilotProps extends ChatProps {
  hasModel: boolean;
  insert(markdown: string): void;
  close(): void;
}

const Summary = lazyComponent(async () => ({ default: (await import("./panels")).Summary }));
const PARTS = {
  suggest: lazyComponent(async () => ({ default: (await import("./panels")).SuggestedReply })),
  summary: Summary,
  article: lazyComponent(() => import("./article-picker")),
  translate: lazyComponent(async () => ({
    default: (await import("./translation")).LanguageDialog,
  })),
  review: lazyComponent(async () => ({ default: (await import("./translation")).ReviewDialog })),
};
const TOOLS = [
  ["suggest", SparklesIcon, "alt+r"],
  ["article", BookOpenIcon, "alt+k"],
  ["summary", TextIcon, "alt+u"],
  ["translate", LanguagesIcon, "alt+l"],
] as const;

export function useCopilot(props: ChatProps, insert: CopilotProps["insert"]) {
  const { store, chat } = props;
  const [shown, show] = useState<keyof typeof PARTS>();
  const [closedHandOver, closeHandOver] = useState<number>();
  const handOver = useMemo(() => findHandOver(chat, store.me.id), [chat.events.length, chat.phase]);
  const [language, offered] = [translatedLanguage(chat), offeredLanguage(chat)];
  const needsModel = shown === "summary" || shown === "translate" || handOver || offered;
  const { data, isLoading } = useQuery("GetCopilot", needsModel ? {} : undefined);
  const shared = { ...props, insert, hasModel: data?.hasChatModel ?? false };
  const tools = TOOLS.map(([id, Icon, key]) => ({
    id,
    Icon,
    title: t(`tool.${id}`),
    keys: [key],
    run: () => show(id),
  }));
  useCommands(t("help"), tools);
  const close = () => {
    show(undefined);
    closeHandOver(handOver);
  };
  const Part = shown && PARTS[shown];
  const isOffered = shared.hasModel && offered && chat.chosenLanguage === undefined;
  const items = tools.map((tool) => ({
    ...tool,
    label: tool.title,
    keys: keysLabel(tool.keys.join()),
  }));
  return {
    /** Shows the translation of a reply in place of sending it. Returns whether it does. */
    reviewsDraft() {
      const isTranslated =
        language && chat.activeMode === "reply" && chat.draft.trim() && chat.canSendDraft;
      if (isTranslated) show("review");
      return Boolean(isTranslated);
    },
    menu: <Menu label={t("help")} Icon={SparklesIcon} placement="top-start" items={items} />,
    panels: (
      <>
        {!isLoading && Part && <Part {...shared} close={close} />}
        {!isLoading && !Part && handOver && handOver !== closedHandOver && (
          <Summary {...shared} upToSeq={handOver} close={close} />
        )}
        {(language || isOffered) && (
          <Button
            class="ghost small translation-switch"
            onClick={() => (language ? show("translate") : chooseLanguage(props, offered))}
          >
            <LanguagesIcon />
            {t(language ? "isTranslating" : "offerTranslation", {
              language: languageName(language || offered),
            })}
          </Button>
        )}
      </>
    ),
  };
}

export function chooseLanguage({ store, chat }: ChatProps, language: string): void {
  chat.chosenLanguage = language;
  store.notifyChange();
}
