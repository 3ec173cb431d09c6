// The supervisor's page: the header, the tables on the left, and the watched conversation on the
// right.

import { useEffect } from "preact/hooks";
import { AgentStatusMenu } from "../staff/agent-status-menu";
import { MissedOffersNotice } from "../staff/missed-offers-notice";
import { OfferCards } from "../staff/offer-cards";
import { PAGE_LANGUAGE } from "../staff/page-language";
import { FrontdeskLogo } from "../staff/sign-in-form";
import { Toast } from "../staff/toast";
import { formatTimeOfDay } from "../ui/format";
import { useStore } from "../ui/observable-store";
import { AgentTable } from "./agent-table";
import { calculateSiteTotals } from "./board-data";
import type { BoardStore } from "./board-store";
import { ConversationTable } from "./conversation-table";
import { QueueTable } from "./queue-table";
import { SummaryTiles } from "./summary-tiles";
import { WatchedChat } from "./watched-chat";

export function BoardView({ store }: { store: BoardStore }) {
  useStore(store);
  const { isAccessDenied, selectedChat, latestBoard } = store;
  const waiting = latestBoard ? calculateSiteTotals(latestBoard).waiting : 0;
  useEffect(() => {
    document.title = `${waiting > 0 ? `(${waiting}) ` : ""}Supervisor board · Frontdesk`;
  }, [waiting]);
  useEffect(() => {
    const onKeyDown = (event: KeyboardEvent) => {
      const isPopupOpen = document.querySelector("dialog[open], .status-menu, .mention-list");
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
            <span class="spinner" /> Reconnecting… the board may be out of date
          </p>
        )}
        <MissedOffersNotice store={store} />
        <OfferCards store={store} />
      </div>
      <main data-watching={selectedChat !== undefined}>
        <div class="board">
          {isAccessDenied ? (
            <AccessDeniedNotice store={store} />
          ) : latestBoard ? (
            <>
              <SummaryTiles store={store} board={latestBoard} />
              <QueueTable store={store} board={latestBoard} />
              <ConversationTable store={store} board={latestBoard} />
              <AgentTable store={store} board={latestBoard} />
            </>
          ) : (
            <p class="muted empty-message">Connecting…</p>
          )}
        </div>
        {selectedChat && <WatchedChat key={selectedChat.id} store={store} chat={selectedChat} />}
      </main>
      <Toast store={store} />
    </div>
  );
}

function BoardHeader({ store }: { store: BoardStore }) {
  const updatedAt = store.latestBoard?.at;
  return (
    <header class="board-header">
      <h1>
        <FrontdeskLogo /> Supervisor board
      </h1>
      <span class="muted site-name">{store.site}</span>
      {updatedAt && (
        <span class="muted updated-at" title="Time of the latest update">
          as of {formatTimeOfDay(Date.parse(updatedAt), PAGE_LANGUAGE)}
        </span>
      )}
      <a class="secondary" href="../console/">
        Console
      </a>
      <div class="agent-identity">
        <strong>{store.me.name}</strong>
        <AgentStatusMenu store={store} />
      </div>
    </header>
  );
}

function AccessDeniedNotice({ store }: { store: BoardStore }) {
  return (
    <section class="empty-message">
      <h2>Only for supervisors</h2>
      <p class="muted">You are signed in as an agent. The console has your chats.</p>
      <div class="actions">
        <a class="primary" href="../console/">
          To the console
        </a>
        <button type="button" class="secondary" onClick={() => store.signOut()}>
          Sign out
        </button>
      </div>
    </section>
  );
}
