// Finds an article, and inserts its answer with a link. An article for staff is only opened.

import { BookOpenIcon, LockIcon } from "lucide-preact";
import { useState } from "preact/hooks";
import { LoadFailure, PickerDialog } from "../../kit";
import { routeHref } from "../../navigation/router";
import { useQuery } from "../../store/use-workspace";
import { draftLanguage, foreignLanguage } from "./chat-facts";
import { t } from "./texts";
import type { CopilotProps } from "./use-copilot";

export default function ArticlePicker({ chat, insert, close }: CopilotProps) {
  const [query, onSearch] = useState("");
  const search = useQuery("SearchArticles", { query, language: draftLanguage(chat) });
  const hits = search.data?.hits ?? [];
  const options = hits.map(({ articleId = "", title = "", staffOnly, language, slug }) => ({
    value: articleId,
    label: title,
    leading: staffOnly ? <LockIcon /> : <BookOpenIcon />,
    hint: staffOnly ? t("staffOnly") : foreignLanguage(language) && slug,
  }));
  const onPick = (id: string) => {
    const {
      answer = "",
      title = "",
      url = "",
      staffOnly,
    } = hits.find((hit) => hit.articleId === id) ?? {};
    const link = `[${title.replace(/[[\]\\*_`]/g, "\\$&")}](${new URL(url, location.origin)})`;
    if (staffOnly) window.open(routeHref(["articles", "edit", id]));
    // The composer cannot take the focus until the dialog is gone.
    else setTimeout(() => insert(`${answer}\n\n${link}`));
  };
  const list = { label: t("searchArticles"), options, onSearch, onPick, close };
  return (
    <PickerDialog title={t("tool.article")} isLoading={search.isLoading} {...list}>
      <LoadFailure {...search} />
    </PickerDialog>
  );
}
