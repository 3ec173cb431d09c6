// Saves, changes and deletes views.

import { PencilIcon, Trash2Icon, UsersRoundIcon } from "lucide-preact";
import { useState } from "preact/hooks";
import { Button, bindText, FormDialog, Labeled, Menu, Switch, useSeenVersion } from "../../kit";
import { currentRoute, navigate, routeHref } from "../../navigation/router";
import { causeOfError, hasCode } from "../../problems/problem-cause";
import { requestErrorText } from "../../problems/request-error-texts";
import type { StaffStore } from "../../store/staff-store";
import { useCreation } from "../../store/use-creation";
import { useStaffStore } from "../../store/use-workspace";
import type { ListQuery } from "./list-query";
import { t } from "./texts";
import type { InboxView } from "./views";

const mayChange = (store: StaffStore, view: InboxView) =>
  view.name && (!view.shared || store.isSupervisor || view.authorId === store.me.id);

async function showSavedView(store: StaffStore, viewId: string | undefined): Promise<void> {
  await store.views.reload();
  navigate(routeHref(["inbox", viewId, currentRoute().path[1]]));
}

function useViewEdit(store: StaffStore, view: InboxView | undefined) {
  return useSeenVersion(view?.version, async () => {
    await store.views.reload();
    const current = store.views.all.find(({ viewId }) => viewId === view?.id);
    return { version: current?.version, text: current?.name ?? "" };
  });
}

export function SaveViewButtons({ view, query }: { view: InboxView; query: ListQuery }) {
  const store = useStaffStore();
  const [isNaming, setNaming] = useState(false);
  const edit = useViewEdit(store, view);
  const update = async () => {
    await edit.save((expectedVersion) =>
      store.call("UpdateView", { viewId: view.id, query, expectedVersion }),
    );
    await showSavedView(store, view.id);
  };
  return (
    <>
      {mayChange(store, view) && (
        <Button class="ghost small" onClick={() => store.attempt(update)}>
          {t("updateView")}
        </Button>
      )}
      <Button class="ghost small" onClick={() => setNaming(true)}>
        {t("saveView")}
      </Button>
      {isNaming && <ViewNameDialog query={query} close={() => setNaming(false)} />}
    </>
  );
}

export function SavedViewMenu({ view }: { view: InboxView }) {
  const store = useStaffStore();
  const [dialog, setDialog] = useState<"rename" | "delete">();
  if (!mayChange(store, view)) return null;
  const close = () => setDialog(undefined);
  const remove = async () => {
    await store.call("DeleteView", { viewId: view.id });
    navigate(routeHref(["inbox", "mine"]), { replace: true });
    await store.views.reload();
  };
  const toggleSharing = async () => {
    const request = { viewId: view.id, shared: !view.shared, expectedVersion: view.version };
    const { authorId } = await store.call("UpdateView", request);
    // A colleague's view goes back to that colleague.
    if (view.shared && authorId && authorId !== store.me.id)
      navigate(routeHref(["inbox", "mine"]), { replace: true });
    await store.views.reload();
  };
  const sharing = {
    label: t(view.shared ? "stopSharingView" : "shareView"),
    Icon: UsersRoundIcon,
    run: () => store.attempt(toggleSharing),
  };
  const items = [
    { label: t("renameView"), Icon: PencilIcon, run: () => setDialog("rename") },
    ...(store.mayEdit ? [sharing] : []),
    { label: t("deleteView"), Icon: Trash2Icon, danger: true, run: () => setDialog("delete") },
  ];
  return (
    <>
      <Menu label={t("editView")} items={items} />
      {dialog === "rename" && <ViewNameDialog view={view} close={close} />}
      {dialog === "delete" && (
        <FormDialog
          title={t("deleteView")}
          danger
          submit={() => store.attempt(remove)}
          close={close}
        >
          <p>{t(view.shared ? "deleteSharedViewHint" : "deleteViewHint", { name: view.title })}</p>
        </FormDialog>
      )}
    </>
  );
}

/** Renames `view`, or else creates one from `query`. */
function ViewNameDialog({
  view,
  query,
  close,
}: {
  view?: InboxView;
  query?: ListQuery;
  close(): void;
}) {
  const store = useStaffStore();
  const [name, setName] = useState(view?.name ?? "");
  const [shared, setShared] = useState(false);
  const creation = useCreation("CreateView");
  const edit = useViewEdit(store, view);
  const submit = async () => {
    const saved = await (view
      ? edit.save((expectedVersion) =>
          store.call("UpdateView", { viewId: view.id, name, expectedVersion }),
        )
      : creation.create({ name, query, shared }, ({ viewId, version }) =>
          store.call("UpdateView", { viewId, name, shared, expectedVersion: version }),
        ));
    await showSavedView(store, saved.viewId);
  };
  const describeError = (error: unknown) => {
    const isFull = hasCode(causeOfError(error), "limit_reached");
    return isFull ? t("tooManyViews") : requestErrorText(error);
  };
  return (
    <FormDialog
      title={t(view ? "renameView" : "saveView")}
      submitLabel={t("save")}
      canSubmit={name.trim() !== ""}
      {...{ submit, describeError, close }}
    >
      <Labeled label={t("viewName")}>
        <input autofocus maxLength={80} {...bindText(name, setName)} />
      </Labeled>
      {edit.conflict}
      {!view && store.mayEdit && (
        <Switch label={t("shareView")} checked={shared} onChange={setShared} />
      )}
    </FormDialog>
  );
}
