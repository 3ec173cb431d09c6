// The supervisor's page: the header, the tables on the left, and the watched conversation on the
// right.

import type { BoardPush } from "@frontdesk/client/staff";
import { useEffect } from "preact/hooks";
import { Button } from "../../ui/buttons";
import { formatTimeOfDay } from "../../ui/format";
import { useStore } from "../../ui/observable-store";
import { AgentStatusMenu } from "../agents/agent-status-menu";
import { FrontdeskLogo } from "../frontdesk-logo";
import { LanguageChooser } from "../language-chooser";
import { MissedOffersNotice } from "../offers/missed-offers-notice";
import { OfferCards } from "../offers/offer-cards";
import { SoundHint } from "../offers/sound-hint";
import { PAGE_LANGUAGE } from "../page-language";
import { useTicketList } from "../tickets/ticket-list";
import { Toast } from "../toast";
import { AgentTable } from "./agent-table";
import { calculateSiteTotals } from "./board-data";
import type { BoardStore } from "./board-store";
import { ConversationTable } from "./conversation-table";
import { DueTable } from "./due-table";
import { QueueTable } from "./queue-table";
import { StuckWebhooksNotice } from "./stuck-webhooks-notice";
import { SummaryTiles } from "./summary-tiles";
import { t } from "./texts";
import { WatchedChat } from "./watched-chat";

const TICKET_LIST_INTERVAL_MS = 5_000;

export function BoardView({ store }: { store: BoardStore }) {
  useStore(store);
  const { isAccessDenied, selectedChat, latestBoard } = store;
  const waiting = latestBoard ? calculateSiteTotals(latestBoard).waiting : 0;
  useEffect(() => {
    document.title = `${waiting > 0 ? `(${waiting}) ` : ""}${t("board")} · Frontdesk`;
  }, [waiting]);
  useEffect(() => {
    const onKeyDown = (event: KeyboardEvent) => {
      const isPopupOpen = document.querySelector("dialog[open], .status-menu");
      if (event.key === "Escape" && !event.defaultPrevented && !isPopupOpen)
        store.stopWatchingChat();
    };
    document.addEventListener("keydown", onKeyDown);
    return () => document.removeEventListener("keydown", onKeyDown);
  }, [store]);
  return (
    <div class="board-page">
      <BoardHeader store={store} />
      <div class="board-notices">
        {store.showsConnectionWarning && (
          <p class="connection-warning" role="status">
            <span class="spinner" /> {t("reconnecting")}
          </p>
        )}
        {store.isAdministrator && <StuckWebhooksNotice session={store.session} />}
        <MissedOffersNotice store={store} />
        <OfferCards store={store} />
      </div>
      <main data-watching={selectedChat !== undefined}>
        <div class="board">
          {isAccessDenied ? (
            <AccessDeniedNotice store={store} />
          ) : latestBoard ? (
            <BoardTables store={store} board={latestBoard} />
          ) : (
            <p class="muted empty-message">{t("connecting")}</p>
          )}
        </div>
        {selectedChat && <WatchedChat key={selectedChat.id} store={store} chat={selectedChat} />}
      </main>
      {store.agentState.status === "AGENT_STATUS_ONLINE" && (
        <footer>
          <SoundHint store={store} />
        </footer>
      )}
      <Toast store={store} />
    </div>
  );
}

function BoardTables({ store, board }: { store: BoardStore; board: BoardPush }) {
  const due = useTicketList(store, "due", TICKET_LIST_INTERVAL_MS);
  const snoozed = useTicketList(store, "snoozed", TICKET_LIST_INTERVAL_MS).list;
  return (
    <>
      <SummaryTiles store={store} board={board} due={due.list} snoozed={snoozed} />
      <QueueTable store={store} board={board} snoozed={snoozed} />
      <ConversationTable store={store} board={board} />
      <DueTable store={store} due={due} />
      <AgentTable store={store} board={board} />
    </>
  );
}

function BoardHeader({ store }: { store: BoardStore }) {
  const updatedAt = store.latestBoard?.at;
  return (
    <header class="board-header">
      <h1>
        <FrontdeskLogo /> {t("board")}
      </h1>
      <span class="muted site-name">{store.site}</span>
      {updatedAt && (
        <span class="muted updated-at" title={t("latestUpdate")}>
          {t("asOf", { time: formatTimeOfDay(Date.parse(updatedAt), PAGE_LANGUAGE) })}
        </span>
      )}
      <a class="secondary" href="../console/">
        {t("console")}
      </a>
      {store.isSupervisor && (
        <a class="secondary" href="../admin/#/reports">
          {t("reports")}
        </a>
      )}
      {store.isAdministrator && (
        <a class="secondary" href="../admin/">
          {t("settings")}
        </a>
      )}
      <LanguageChooser />
      <div class="agent-identity">
        <strong class="truncated">{store.me.name}</strong>
        <AgentStatusMenu store={store} />
      </div>
    </header>
  );
}

function AccessDeniedNotice({ store }: { store: BoardStore }) {
  return (
    <section class="empty-message">
      <h2>{t("onlySupervisors")}</h2>
      <p class="muted">{t("signedInAsAgent")}</p>
      <div class="actions">
        <a class="primary" href="../console/">
          {t("toConsole")}
        </a>
        <Button onClick={() => store.signOut()}>{t("signOut")}</Button>
      </div>
    </section>
  );
}
