// The questions that ask customers for a rating or a score.

import { StarIcon } from "lucide-preact";
import { ListPage } from "./list-parts";
import { QuestionForm, QuestionRow, useListedQuestions } from "./questions-page";
import { uniqueName } from "./rule-document";
import { listSurveyTemplates } from "./rule-templates";
import SAMPLES from "./sample-texts.json";
import { t } from "./texts";
import { useAddToDraft, useOpenItem, useRuleContext } from "./use-rule-editing";

export default function CsatPage({ rest }: { rest: string }) {
  const open = useOpenItem("questions", rest);
  return open ? <QuestionForm key={rest} open={open} /> : <SurveyList />;
}

function SurveyList() {
  const site = useRuleContext();
  const listed = useListedQuestions("csat");
  const addToDraft = useAddToDraft();
  const add = () => {
    const name = uniqueName("rating", site.questions, "-");
    addToDraft({ questions: [{ name, kind: "stars", text: SAMPLES.stars }] }, "questions");
  };
  return (
    <ListPage
      page="csat"
      Icon={StarIcon}
      addLabel={t("addQuestion")}
      add={add}
      templates={listSurveyTemplates(site)}
    >
      {listed.map((item) => (
        <QuestionRow key={item.question.name} {...item} />
      ))}
    </ListPage>
  );
}
