// Saves, publishes and deletes an article, and brings an earlier version back into the editor.

import type { Article } from "@frontdesk/client/api";
import { useState } from "preact/hooks";
import { Button, Dialog, FormDialog, LoadFailure, Menu, OptionList } from "../../kit";
import { describeTime } from "../../language/dates";
import { useCommands } from "../../navigation/commands";
import { navigate, routeHref } from "../../navigation/router";
import { useQuery, useStaffStore } from "../../store/use-workspace";
import { restoreArticle } from "./restored-article";
import { t } from "./texts";
import type { ArticleEdit } from "./use-article-edit";

export function ArticleActions(edit: ArticleEdit) {
  const store = useStaffStore();
  const { stored, unsaved, texts, text, save } = edit;
  const [dialog, setDialog] = useState<"versions" | "delete">();
  const close = () => setDialog(undefined);
  const saveAsItIs = () => save(text.draft ?? false);
  const removeText = () => edit.change({ texts: texts.filter((other) => other !== text) });
  const discard = () => {
    edit.discard();
    store.showToast(t("discarded"), { label: t("undo"), run: () => edit.setUnsaved(unsaved) });
  };
  const remove = async () => {
    await store.call("DeleteArticle", { articleId: stored.articleId ?? "" });
    edit.setUnsaved();
    navigate(routeHref(["articles"]));
  };
  const show = () => open(`help/${store.site}/${text.language}/${stored.slug}`);
  const items = [
    !text.draft && !stored.staffOnly && { label: t("showInHelpCentre"), run: show },
    { label: t("versions"), run: () => setDialog("versions") },
    !text.draft && { label: t("unpublish"), run: () => save(true) },
    text !== texts[0] && { label: t("removeTranslation"), run: removeText },
    store.isSupervisor && { label: t("delete"), danger: true, run: () => setDialog("delete") },
  ];
  useCommands(t("articles"), [
    { id: "save-article", title: t("save"), keys: ["mod+s"], run: saveAsItIs },
  ]);
  return (
    <div class="actions grow">
      {unsaved && (
        <Button class="ghost" onClick={discard}>
          {t("discard")}
        </Button>
      )}
      {text.draft && (
        <Button aria-busy={edit.isBusy} onClick={saveAsItIs}>
          {t("saveDraft")}
        </Button>
      )}
      {(store.isSupervisor || edit.article.staffOnly) && (
        <Button class="primary" aria-busy={edit.isBusy} onClick={() => save(false)}>
          {t(text.draft ? "publish" : "save")}
        </Button>
      )}
      {stored.articleId && <Menu label={t("moreActions")} items={items} />}
      {dialog === "versions" && <VersionsDialog {...edit} close={close} />}
      {dialog === "delete" && (
        <FormDialog danger title={t("delete")} submit={() => store.attempt(remove)} close={close}>
          <p>{t("deleteHelp")}</p>
        </FormDialog>
      )}
    </div>
  );
}

function VersionsDialog({ stored, setUnsaved, close }: ArticleEdit & { close(): void }) {
  const store = useStaffStore();
  const { articleId = "" } = stored;
  const { data, isLoading, ...failure } = useQuery("ListArticleVersions", { articleId });
  const options = (data?.versions ?? []).map(({ version = 0, authorName, updatedAt }: Article) => ({
    value: `${version}`,
    label: t("version", { version }),
    hint: `${authorName} · ${describeTime(updatedAt)}`,
  }));
  const open = (chosen: string) =>
    store.attempt(async () => {
      const earlier = await store.call("GetArticle", { articleId, version: Number(chosen) });
      setUnsaved({ ...restoreArticle(earlier, stored), isRestored: true });
      close();
    });
  return (
    <Dialog title={t("versions")} close={close}>
      <p class="muted">{t("versionsHelp")}</p>
      <OptionList label={t("versions")} options={options} isLoading={isLoading} onPick={open} />
      <LoadFailure {...failure} />
    </Dialog>
  );
}
