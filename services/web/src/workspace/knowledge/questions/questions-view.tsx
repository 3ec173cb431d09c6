// The sections of Articles that show the customers' questions.

import { useEffect, useState } from "preact/hooks";
import { Loading } from "../../kit";
import { PAGE_LANGUAGE } from "../../language/page-language";
import { useRoute } from "../../navigation/router";
import { useStaffStore } from "../../store/use-workspace";
import { FrequentView, WriteNextView } from "./frequent-views";
import { SortView } from "./sort-view";
import { TrialView } from "./trial-view";

const VIEWS = { sort: SortView, frequent: FrequentView, next: WriteNextView, assistant: TrialView };

export default function QuestionsView() {
  const View = VIEWS[useRoute().path[0] as keyof typeof VIEWS];
  const titles = usePublicTitles();
  return titles && View ? <View titles={titles} /> : <Loading />;
}

function usePublicTitles() {
  const store = useStaffStore();
  const [titles, setTitles] = useState<Map<string, string>>();
  const load = async () => {
    const found = new Map<string, string>();
    let pageToken: string | undefined;
    do {
      const page = await store.call("ListArticles", { pageToken, includeSources: true });
      for (const { articleId = "", texts = [], staffOnly } of page.articles ?? []) {
        const shown = texts.filter(({ draft }) => !draft && !staffOnly);
        const text =
          shown.find(({ language = "" }) => PAGE_LANGUAGE.startsWith(language)) ?? shown[0];
        if (text?.title) found.set(articleId, text.title);
      }
      pageToken = page.nextPageToken;
    } while (pageToken);
    setTitles(found);
  };
  useEffect(() => void store.attempt(load), [store]);
  return titles;
}
