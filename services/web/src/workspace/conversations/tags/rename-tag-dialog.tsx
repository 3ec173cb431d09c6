// Renames a tag in all conversations, or merges it into another one.

import type { RenameTagResponse } from "@frontdesk/client/api";
import { useState } from "preact/hooks";
import { FormDialog, Labeled, Notice } from "../../kit";
import { describeFailure } from "../../problems/problem-texts";
import { useKnownTags } from "../../store/known-tags";
import { useStaffStore } from "../../store/use-workspace";
import { t } from "./texts";

export default function RenameTagDialog({ close }: { close(): void }) {
  const store = useStaffStore();
  const knownTags = useKnownTags([]);
  const [tag, setTag] = useState("");
  const [newTag, setNewTag] = useState("");
  const [progress, setProgress] = useState("");
  const [skipped, setSkipped] = useState("");

  const submit = async () => {
    let count = 0;
    const unchanged: string[] = [];
    let pageToken: string | undefined;
    do {
      const page: RenameTagResponse = await store.call("RenameTag", { tag, newTag, pageToken });
      count += page.changedCount ?? 0;
      unchanged.push(...(page.skippedRules ?? []), ...(page.skippedReferences ?? []));
      pageToken = page.nextPageToken;
      setProgress(t("changed", { count }));
    } while (pageToken);
    store.showToast(t("changed", { count }));
    setSkipped(unchanged.join(", "));
    return unchanged.length === 0;
  };

  return (
    <FormDialog
      title={t("rename")}
      canSubmit={tag !== "" && newTag !== "" && tag !== newTag}
      submit={submit}
      describeError={describeFailure}
      close={close}
    >
      <Labeled label={t("tag")}>
        <input list="known-tags" onInput={(event) => setTag(event.currentTarget.value)} />
      </Labeled>
      <Labeled label={t("newName")}>
        <input list="known-tags" onInput={(event) => setNewTag(event.currentTarget.value.trim())} />
      </Labeled>
      <datalist id="known-tags">
        {knownTags.map((known) => (
          <option key={known} value={known} />
        ))}
      </datalist>
      <p class="muted" role="status">
        {progress || t("help")}
      </p>
      {skipped && <Notice tone="bad">{t("skipped", { names: skipped })}</Notice>}
    </FormDialog>
  );
}
