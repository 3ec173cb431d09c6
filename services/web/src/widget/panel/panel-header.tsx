// The top of the panel: who is in the chat, the menu, and the one button that closes the panel.

import { ChevronDownIcon, ChevronLeftIcon, EllipsisIcon, MessageCircleIcon } from "lucide-preact";
import { useLayoutEffect, useRef, useState } from "preact/hooks";
import { IconButton } from "../../ui/buttons";
import { saveBlob } from "../../ui/files/save-blob";
import { initials } from "../../ui/format";
import type { ChatViewProps } from "../conversation-view";
import type { PanelStore } from "../panel-store";
import { Picture } from "../picture";
import { mayChangeContact, mayEndChat, writeTranscript } from "../visitor-lines";

export type PanelDialog = "end-chat" | "email-transcript" | "contact";

interface MenuProps {
  store: PanelStore;
  showDialog(dialog: PanelDialog): void;
}

export function PanelHeader({ store, showDialog }: MenuProps) {
  const { shownChat: chat, texts } = store;
  const { portal } = store.host;
  const { agent, phase } = chat?.state ?? {};
  const isBot = agent?.kind === "PARTICIPANT_KIND_BOT";
  return (
    <div class="panel-header" part="header">
      {portal && <h1 class="visually-hidden">{portal.siteTitle || texts.chatTitle}</h1>}
      {chat && !portal && phase !== "starting" && !store.shownArticle && (
        <IconButton
          class="icon-button back-button"
          Icon={ChevronLeftIcon}
          label={texts.backToHome}
          onClick={() => store.showHome()}
        />
      )}
      {agent?.name ? (
        <Picture class="avatar" url={store.findAgentPictureUrl(agent)}>
          <span class="avatar" aria-hidden="true">
            {initials(agent.name)}
          </span>
        </Picture>
      ) : (
        <Picture class="logo" url={store.findImageUrl("logo")}>
          <span class="avatar">
            <MessageCircleIcon />
          </span>
        </Picture>
      )}
      <div class="panel-title">
        <h2 class="truncated">{agent?.name || portal?.siteTitle || texts.chatTitle}</h2>
        {agent && phase === "assigned" && (
          <p class="online-status">{isBot ? texts.botLabel : texts.agentOnline}</p>
        )}
      </div>
      {chat && !store.desk.state.stopReason && !store.shownArticle && (
        <ChatMenu store={store} chat={chat} showDialog={showDialog} />
      )}
      {!portal && (
        <IconButton
          Icon={ChevronDownIcon}
          label={texts.closeChat}
          onClick={() => store.host.close()}
        />
      )}
    </div>
  );
}

function ChatMenu({ store, chat, showDialog }: ChatViewProps & MenuProps) {
  const { texts } = store;
  const [isOpen, setOpen] = useState(false);
  const menu = useRef<HTMLDivElement>(null);
  const toggle = useRef<HTMLButtonElement>(null);
  useLayoutEffect(() => {
    const element = menu.current;
    if (!isOpen || !element) return;
    const listeners = new AbortController();
    const options = { capture: true, signal: listeners.signal };
    const closeIfOutside = (event: Event) =>
      event.composedPath().includes(element) || setOpen(false);
    const closeOnEscape = (event: KeyboardEvent) => {
      if (event.key !== "Escape") return;
      event.stopPropagation();
      choose(() => {});
    };
    addEventListener("pointerdown", closeIfOutside, options);
    element.getRootNode().addEventListener("focusin", closeIfOutside, options);
    addEventListener("keydown", closeOnEscape, options);
    return () => listeners.abort();
  }, [isOpen]);

  function choose(action: () => void) {
    setOpen(false);
    toggle.current?.focus();
    action();
  }
  // The server emails a visitor's words to a typed address only after a person has seen them.
  const mayEmailTranscript =
    store.customerEmail !== "" ||
    chat.state.events.some(
      ({ assigned }) => assigned && assigned.agent?.kind !== "PARTICIPANT_KIND_BOT",
    );
  const saveTranscript = async () => {
    // Without a connection, the file is still better than none.
    const parsers = await import("../../ui/text/markdown-lexer").catch(() => undefined);
    const text = writeTranscript(chat, texts, store.language, parsers?.markdownToText ?? String);
    const day = new Date(store.nowMs).toISOString().slice(0, "2000-01-01".length);
    saveBlob(new Blob([text], { type: "text/plain;charset=utf-8" }), `chat-${day}.txt`);
  };
  return (
    <div ref={menu} class="chat-menu">
      <IconButton
        ref={toggle}
        Icon={EllipsisIcon}
        label={texts.chatOptions}
        aria-expanded={isOpen}
        onClick={() => setOpen(!isOpen)}
      />
      {isOpen && (
        <div class="menu-items popup">
          <button type="button" onClick={() => choose(() => store.toggleMuted())}>
            {store.isMuted ? texts.turnSoundOn : texts.turnSoundOff}
          </button>
          <button type="button" onClick={() => choose(saveTranscript)}>
            {texts.downloadTranscript}
          </button>
          {store.desk.state.welcome?.sendsEmail && mayEmailTranscript && (
            <button type="button" onClick={() => choose(() => showDialog("email-transcript"))}>
              {texts.emailTranscript}
            </button>
          )}
          {!store.host.portal && mayChangeContact(chat.state) && (
            <button type="button" onClick={() => choose(() => showDialog("contact"))}>
              {texts.changeContact}
            </button>
          )}
          {mayEndChat(chat.state) && (
            <button
              type="button"
              class="end-chat"
              onClick={() => choose(() => showDialog("end-chat"))}
            >
              {texts.endChat}
            </button>
          )}
        </div>
      )}
    </div>
  );
}
