// Saves, changes and deletes views.

import { HttpError } from "@frontdesk/client/api";
import { createRandomId } from "@frontdesk/client/staff";
import { PencilIcon, Trash2Icon } from "lucide-preact";
import { useState } from "preact/hooks";
import { Button, bindText, FormDialog, Labeled, Menu, Switch } from "../kit";
import { currentRoute, navigate, routeHref } from "../navigation/router";
import { requestErrorText } from "../problems/request-error-texts";
import type { StaffStore } from "../store/staff-store";
import { useStaffStore } from "../store/use-workspace";
import type { ListQuery } from "./list-query";
import { t } from "./texts";
import type { InboxView } from "./views";

const mayChange = (store: StaffStore, view: InboxView) =>
  view.name && (!view.shared || store.isSupervisor);

async function showSavedView(store: StaffStore, viewId: string | undefined): Promise<void> {
  await store.views.reload();
  navigate(routeHref(["inbox", viewId, currentRoute().path[1]]));
}

export function SaveViewButtons({ view, query }: { view: InboxView; query: ListQuery }) {
  const store = useStaffStore();
  const [isNaming, setNaming] = useState(false);
  const update = async () => {
    await store.call("UpdateView", { viewId: view.id, query });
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
  const items = [
    { label: t("renameView"), Icon: PencilIcon, run: () => setDialog("rename") },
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
  const [requestId] = useState(createRandomId);
  const submit = async () => {
    const saved = await (view
      ? store.call("UpdateView", { viewId: view.id, name })
      : store.call("CreateView", { name, query, shared, requestId }));
    await showSavedView(store, saved.viewId);
  };
  const describeError = (error: unknown) => {
    const isFull = error instanceof HttpError && error.status === 409;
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
      {!view && store.isSupervisor && (
        <Switch label={t("shareView")} checked={shared} onChange={setShared} />
      )}
    </FormDialog>
  );
}
