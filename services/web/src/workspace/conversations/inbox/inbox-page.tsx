// The inbox at `#/inbox/VIEW/CONVERSATION?FILTERS`: the views, one list, and the open conversation.

// First, because the styles of email cards override these.
import "../../../ui/thread/messages.css";
import "./inbox.css";
import { BookmarkXIcon } from "lucide-preact";
import { useEffect, useState } from "preact/hooks";
import { EmptyState, Loading } from "../../kit";
import { lazyComponent } from "../../navigation/lazy";
import { routeHref, usePageTitle, useRoute } from "../../navigation/router";
import { useWorkspace } from "../../store/use-workspace";
import { ListHeader } from "./list-header";
import { applyAddress } from "./list-query";
import { ListRows } from "./list-rows";
import { OpenConversation } from "./open-conversation";
import { t } from "./texts";
import { useConversationList } from "./use-conversation-list";
import { useRowSteps } from "./use-row-steps";
import { useSelection } from "./use-selection";
import { ViewLinks } from "./view-links";
import { type InboxView, listViews, recallOrder } from "./views";

const BulkPanel = lazyComponent(() => import("./bulk-panel"));

export default function InboxPage() {
  const views = listViews(useWorkspace());
  const [wantedId = "mine", currentId] = useRoute().path;
  // Nothing is ever assigned to a collaborator.
  const viewId = !useWorkspace().mayEdit && wantedId === "mine" ? "mentions" : wantedId;
  // A colleague's link to a conversation may name a view that only the colleague has.
  const view =
    views.find(({ id }) => id === viewId) ?? views.find(({ id }) => currentId && id === "all");
  usePageTitle(view?.title);
  useEffect(() => void BulkPanel.preload(), []);
  return view?.query ? <ShownView view={view} /> : <MissingView key={viewId} viewId={viewId} />;
}

function ShownView({ view }: { view: InboxView }) {
  const { path, query: address } = useRoute();
  const openId = path[1];
  const query = applyAddress({ ...view.query, order: recallOrder(view) }, address);
  const isFiltered = [...address.keys()].some((name) => name !== "order");
  const list = useConversationList(query, view.id === "mine" && !isFiltered);
  // The row of a merged conversation may stand for the open one.
  const mergedIds = useWorkspace().chats.get(openId ?? "")?.ticket.mergedIds ?? [];
  const hasRow = (id?: string) => list.rows.some((row) => row.conversationId === id);
  const currentId = [openId, ...mergedIds].find(hasRow) ?? openId;
  const selection = useSelection(list, currentId);
  const steps = useRowSteps(list.rows, currentId, (id) =>
    routeHref(["inbox", view.id, id], address),
  );
  const isSelecting = selection.rows.length > 0;
  const countsAsView = !isFiltered && query.state && query.state !== "LISTED_STATE_RESOLVED";
  return (
    <div class="inbox" data-shows={isSelecting ? "selection" : currentId ? "conversation" : "list"}>
      <ViewLinks current={view.id} count={countsAsView ? list.count : undefined} />
      <section class="inbox-list" aria-label={t("list")} onKeyDown={steps.onListKeyDown}>
        <ListHeader view={view} query={query} list={list} />
        <ListRows key={list.key} {...{ view, query, isFiltered, list, selection, currentId }} />
      </section>
      {isSelecting ? (
        <BulkPanel list={list} selection={selection} closeConversation={steps.close} />
      ) : (
        <OpenConversation id={openId} rows={list.rows} steps={steps} />
      )}
    </div>
  );
}

/** The views have not arrived yet, or somebody has just saved or deleted this one. */
function MissingView({ viewId }: { viewId: string }) {
  const { views } = useWorkspace();
  const haveArrived = views.all.length > 0;
  const [hasAsked, setAsked] = useState(false);
  useEffect(() => void (haveArrived && views.reload().then(() => setAsked(true))), [haveArrived]);
  return (
    <div class="inbox" data-shows="list">
      <ViewLinks current={viewId} />
      <div class="inbox-list">
        {!hasAsked && <Loading rows={4} />}
        {hasAsked && (
          <EmptyState Icon={BookmarkXIcon} title={t("unknownView")}>
            {t("unknownViewHint")}
          </EmptyState>
        )}
      </div>
    </div>
  );
}
