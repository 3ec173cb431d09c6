// The bar that appears with the first edit: it saves or discards the draft, and shows what prevents
// saving.

import { useEffect, useState } from "preact/hooks";
import { useAdmin } from "../admin-store";
import { Button, Dialog, ProblemText } from "../kit";
import type { AdminPage } from "../page-list";
import { pageHref } from "../routing";
import { t } from "../texts";
import { ChangeList } from "./change-list";
import { describePlace, toNamedPath } from "./change-texts";
import { ConflictDialog } from "./conflict-dialog";
import { listChanges } from "./document-changes";
import { parsePath } from "./document-path";

export function focusFirstProblem(): void {
  document.querySelector<HTMLElement>("main [aria-invalid=true]")?.focus();
}

export function SaveBar({ pages }: { pages: readonly AdminPage[] }) {
  const admin = useAdmin();
  const { saved, draft, conflict, isSaving } = admin.document;
  const [dialog, setDialog] = useState<"changes" | "conflict">();
  const [refusalCount, setRefusalCount] = useState(0);
  useEffect(() => {
    if (refusalCount > 0) focusFirstProblem();
  }, [refusalCount]);
  const count = listChanges(saved, draft).length;
  useEffect(() => {
    if (count === 0) setDialog(undefined);
  }, [count]);
  if (count === 0) return null;
  const save = async () => {
    if (isSaving) return;
    admin.showToast(undefined);
    // Saving may come across a colleague's change, whose notice must stay.
    if (await admin.document.save()) admin.showToast(`${t("saved")} ${admin.toastText ?? ""}`);
    else if (admin.document.conflict) setDialog("conflict");
    else setRefusalCount(refusalCount + 1);
  };
  const close = () => setDialog(undefined);
  const authorName = conflict?.author.name || t("operator");
  return (
    <section class="save-bar" aria-label={t("unsavedChanges")}>
      <div role="alert">
        {conflict && <ProblemText>{t("conflictNotice", { name: authorName })}</ProblemText>}
        <ProblemList pages={pages} />
      </div>
      <div class="save-bar-actions">
        <Button class="link-button" onClick={() => setDialog("changes")}>
          {t("unsavedCount", { count })}
        </Button>
        <Button onClick={() => admin.document.discard()}>{t("discard")}</Button>
        <Button class="primary" onClick={save}>
          {isSaving && <span class="spinner" />}
          {conflict ? t("compare") : t("save")}
        </Button>
      </div>
      {dialog === "changes" && (
        <Dialog title={t("unsavedChanges")} close={close}>
          <ChangeList before={saved} after={draft} />
        </Dialog>
      )}
      {dialog === "conflict" && conflict && (
        <ConflictDialog places={conflict.places} {...{ authorName, close }} />
      )}
    </section>
  );
}

/** Lists all problems, because their fields may be on other pages. */
function ProblemList({ pages }: { pages: readonly AdminPage[] }) {
  const { problems, draft } = useAdmin().document;
  if (problems.length === 0) return null;
  return (
    <div class="save-bar-problems">
      <ProblemText>{t("nothingSaved")}</ProblemText>
      <ul>
        {problems.map(({ field, reason }) => {
          const path = parsePath(field);
          const place = describePlace(toNamedPath(path, draft), draft);
          const page = pages.find(({ path: name, sections = [name] }) =>
            sections.includes(`${path[0]}`),
          );
          const route = page?.routeOfPlace?.(path, draft) ?? page?.path;
          return (
            <li key={field + reason}>
              {route ? (
                <a onClick={focusFirstProblem} href={pageHref(route)}>
                  {place}
                </a>
              ) : (
                <strong>{place}</strong>
              )}{" "}
              {reason}
            </li>
          );
        })}
      </ul>
    </div>
  );
}
