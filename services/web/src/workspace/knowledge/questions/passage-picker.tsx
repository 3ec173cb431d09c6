// Lets a supervisor choose the passage that answers a question, among those of a few articles.

import type { AnswerPassage } from "@frontdesk/client/api";
import { useEffect, useState } from "preact/hooks";
import { Dialog, OptionList } from "../../kit";
import { useStaffStore } from "../../store/use-workspace";
import { passageWords, type ViewProps } from "./question-parts";
import { t } from "./texts";

export type AnswerChoice = Pick<AnswerPassage, "articleId" | "passageId">;

interface PassagePickerProps extends ViewProps {
  /** An article with a shown passage is listed in the language of that passage. */
  articles: AnswerChoice[];
  choose(choice: AnswerChoice): void;
  close(): void;
}

export function PassagePicker({ articles, titles, choose, close }: PassagePickerProps) {
  const store = useStaffStore();
  const [passages, setPassages] = useState<AnswerPassage[]>();
  const load = async () => {
    const lists = await Promise.all(
      articles.map(({ articleId, passageId }) =>
        store.call("ListAnswerPassages", { articleId, passageId }),
      ),
    );
    setPassages(lists.flatMap((list) => list.passages ?? []));
    return true;
  };
  useEffect(() => void store.attempt(load).then((isLoaded) => isLoaded || close()), []);

  const options = (passages ?? []).map((passage, place) => ({
    value: `${place}`,
    label: [passage.heading, passageWords(passage)].filter(Boolean).join(" – "),
    group: titles.get(passage.articleId ?? ""),
  }));
  const pick = (place: string) => {
    const passage = passages?.[Number(place)];
    if (passage) choose(passage);
  };
  return (
    <Dialog title={t("whichPassage")} layout="palette" close={close}>
      <div class="passage-options">
        <OptionList
          label={t("whichPassage")}
          placeholder={t("whichPassage")}
          options={options}
          isLoading={!passages}
          onPick={pick}
          close={close}
        />
      </div>
    </Dialog>
  );
}
