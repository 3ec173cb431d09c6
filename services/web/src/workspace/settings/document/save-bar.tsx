// The bar that appears with the first edit: it saves or discards the draft, and shows what prevents
// saving.

import { useEffect, useState } from "preact/hooks";
import { pageOfRule } from "../conversations/rules/rule-document";
import { Button, Dialog, FormDialog, ProblemText } from "../kit";
import { focusField } from "../kit/page";
import { pageOfSetting } from "../page-list";
import { settingsHref, useSettingsRoute } from "../routing";
import { useDocument, useSettings } from "../settings-store";
import { t } from "../texts";
import { ChangeList } from "./change-list";
import { describePlace, toNamedPath } from "./change-texts";
import { ConflictDialog } from "./conflict-dialog";
import { ConsequenceList } from "./consequence-list";
import { itemName } from "./document-changes";
import { type DocumentPath, getAtPath, parsePath } from "./document-path";
import type { SiteDocument } from "./site-document";
import { settingName } from "./site-schema";

export function SaveBar() {
  const settings = useSettings();
  const { isSaving } = settings;
  const { saved, draft, conflict, destruction } = settings.document;
  const page = useSettingsRoute().name;
  const [dialog, setDialog] = useState<"changes" | "conflict" | "destruction">();
  const [rejectionCount, setRejectionCount] = useState(0);
  useEffect(() => {
    if (rejectionCount > 0) focusField();
  }, [rejectionCount]);
  const count = settings.staff.unsavedSettingsCount;
  useEffect(() => {
    if (count === 0) setDialog(undefined);
  }, [count]);
  if (count === 0) return null;
  const save = async (confirm = false) => {
    if (isSaving || (await settings.saveDraft({ confirm }))) return;
    if (settings.document.conflict) setDialog("conflict");
    else if (settings.document.destruction) setDialog("destruction");
    else setRejectionCount(rejectionCount + 1);
  };
  const close = () => setDialog(undefined);
  const changesAssistant =
    JSON.stringify([saved.assistant, saved.actions]) !==
    JSON.stringify([draft.assistant, draft.actions]);
  const authorName = conflict?.author.name || t("operator");
  return (
    <section class="save-bar" aria-label={t("unsavedChanges")}>
      <div role="alert">
        {conflict && <ProblemText>{t("conflictNotice", { name: authorName })}</ProblemText>}
        <ProblemList />
      </div>
      <div class="save-bar-actions">
        <Button class="link-button" onClick={() => setDialog("changes")}>
          {t("unsavedCount", { count })}
        </Button>
        <Button onClick={() => settings.discardDraft()}>{t("discard")}</Button>
        {changesAssistant && page !== "tests" && (
          <a class="secondary" href={settingsHref("tests")}>
            {t("testFirst")}
          </a>
        )}
        <Button class="primary" onClick={() => save()}>
          {isSaving && <span class="spinner" />}
          {conflict ? t("compare") : t("save")}
        </Button>
      </div>
      {dialog === "changes" && (
        <Dialog layout="wide" title={t("unsavedChanges")} close={close}>
          <ChangeList before={saved} after={draft} />
        </Dialog>
      )}
      {dialog === "destruction" && destruction && (
        <FormDialog
          danger
          title={t("destructionTitle")}
          submitLabel={t("saveAndDelete")}
          submit={() => void save(true)}
          close={close}
        >
          <ConsequenceList consequences={destruction.consequences} document={saved} />
        </FormDialog>
      )}
      {dialog === "conflict" && conflict && (
        <ConflictDialog places={conflict.places} {...{ authorName, close }} />
      )}
    </section>
  );
}

/** The path of the page that has the field for a place of the document. */
function pageOfPlace(path: DocumentPath, draft: SiteDocument): string {
  const [section, index] = path;
  const rule = section === "rules" ? draft.rules?.[Number(index)] : undefined;
  const name = itemName(getAtPath(draft, path.slice(0, 2))) ?? "";
  return `${rule ? pageOfRule(rule) : pageOfSetting(settingName(path))}/${name}`;
}

/** Lists all problems, because their fields may be on other pages. */
function ProblemList() {
  const { problems, draft } = useDocument();
  if (problems.length === 0) return null;
  return (
    <div class="save-bar-problems">
      <ProblemText>{t("nothingSaved")}</ProblemText>
      <ul>
        {problems.map(({ field, reason }) => {
          const path = parsePath(field);
          const place = describePlace(toNamedPath(path, draft), draft);
          return (
            <li key={field + reason}>
              {field && (
                <a onClick={() => focusField()} href={settingsHref(pageOfPlace(path, draft))}>
                  {place}
                </a>
              )}{" "}
              {reason}
            </li>
          );
        })}
      </ul>
    </div>
  );
}
