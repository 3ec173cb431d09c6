// The list of quick replies and other questions, and the form of one. The CSAT survey shares the form.

import { ListChecksIcon, PlusIcon } from "lucide-preact";
import { Badge, Button, Card, ListEditor, SelectField, SwitchField } from "../../kit";
import { useDocument } from "../../settings-store";
import { ActionFields } from "./action-fields";
import { EditorPage, VisitorTextField } from "./form-parts";
import { ItemRow, ListPage } from "./list-parts";
import {
  ANSWER_ACTIONS,
  type Choice,
  createSurveyRule,
  findQuestionUsers,
  pageOfQuestion,
  pageOfRule,
  QUESTION_KINDS,
  type Question,
  type RuleSections,
  uniqueName,
  withQuestionKind,
} from "./rule-document";
import { describeRule, shorten, textForStaff } from "./rule-sentences";
import { listQuestionTemplates } from "./rule-templates";
import SAMPLES from "./sample-texts.json";
import { t } from "./texts";
import { type OpenItem, useAddToDraft, useOpenItem, useRuleContext } from "./use-rule-editing";
import { VisitorPreview } from "./visitor-preview";

const MAX_CHOICES = 10;
/** The condition `agreed` looks for the choice with this name. */
const AGREEING_CHOICE = "yes";
const KIND_OPTIONS = QUESTION_KINDS.map((value) => ({ value, label: t(`kind.${value}`) }));

const titleOf = (question: Question) => shorten(textForStaff(question.text)) || t("newQuestion");

const isUnused = ({ rules, questions }: RuleSections) => rules.length + questions.length === 0;

export default function QuestionsPage({ rest }: { rest: string }) {
  const open = useOpenItem("questions", rest);
  return open ? <QuestionForm key={rest} open={open} /> : <QuestionList />;
}

function summarize({ kind, choices }: Question): string {
  const labels = choices?.map(({ label }) => textForStaff(label)).join(" · ");
  return labels || (KIND_OPTIONS.find(({ value }) => value === kind)?.label ?? kind);
}

/** The questions of one page, each with its place in the document. */
export function useListedQuestions(page: "questions" | "csat") {
  const all = useRuleContext().questions.map((question, index) => ({ question, index }));
  return all.filter(({ question }) => pageOfQuestion(question) === page);
}

function QuestionList() {
  const site = useRuleContext();
  const listed = useListedQuestions("questions");
  const addToDraft = useAddToDraft();
  const add = () => {
    const name = uniqueName("question", site.questions, "-");
    const text = SAMPLES.question;
    const choices = [{ name: "choice", label: {}, do: [{ message: {} }] }];
    addToDraft({ questions: [{ name, kind: "choice", text, choices }] }, "questions");
  };
  return (
    <ListPage
      page="questions"
      Icon={ListChecksIcon}
      addLabel={t("addQuestion")}
      add={add}
      templates={listQuestionTemplates()}
    >
      {listed.map((item) => (
        <QuestionRow key={item.question.name} {...item} />
      ))}
    </ListPage>
  );
}

export function QuestionRow({ question, index }: { question: Question; index: number }) {
  const users = findQuestionUsers(question.name, useRuleContext());
  return (
    <ItemRow
      route={`${pageOfQuestion(question)}/${question.name}`}
      path={["questions", index]}
      title={titleOf(question)}
      summary={summarize(question)}
    >
      {isUnused(users) && <Badge tone="warning">{t("neverAsked")}</Badge>}
    </ItemRow>
  );
}

export function QuestionForm({ open }: { open: OpenItem<Question> }) {
  const { item: question, path } = open;
  const document = useDocument();
  const users = findQuestionUsers(question.name, useRuleContext());
  const actionPaths = (owner: Choice | Question) => (owner.do ?? []).map((_, at) => ["do", at]);
  const choicePaths = (question.choices ?? []).flatMap((choice, index) =>
    [["label"], ...actionPaths(choice)].map((field) => ["choices", index, ...field]),
  );
  return (
    <EditorPage
      page={pageOfQuestion(question)}
      title={titleOf(question)}
      path={path}
      fieldPaths={[["text"], ["kind"], ...actionPaths(question), ...choicePaths]}
      canDelete={isUnused(users)}
      preview={<VisitorPreview message={question} />}
    >
      <Card>
        <VisitorTextField label={t("question")} textPath={[...path, "text"]} multiline canUseName />
        <SelectField
          label={t("answerKind")}
          path={[...path, "kind"]}
          options={KIND_OPTIONS}
          value={question.kind}
          onChange={(kind = question.kind) => document.set(path, withQuestionKind(question, kind))}
        />
      </Card>
      <QuestionUsersCard question={question} users={users} />
      {question.kind === "choice" ? (
        <ChoicesCard open={open} />
      ) : (
        <Card title={t("afterAnswer")}>
          <ActionFields
            path={[...path, "do"]}
            allowed={ANSWER_ACTIONS}
            askedQuestion={question.name}
          />
        </Card>
      )}
    </EditorPage>
  );
}

function ChoicesCard({ open: { item: question, path } }: { open: OpenItem<Question> }) {
  const document = useDocument();
  const choices = question.choices ?? [];
  const createItem = (): Choice => ({
    name: uniqueName("choice", choices, "-"),
    label: {},
    do: [{ message: {} }],
  });
  // Only a question with two answers can ask for consent.
  const canAgree = choices.length <= 2 && choices.every(({ name }) => name !== AGREEING_CHOICE);
  const choiceLabel = (index: number) => t("choiceNumber", { number: index + 1 });
  return (
    <Card title={t("choices")} description={t("choicesHelp")}>
      <ListEditor
        value={choices}
        onChange={(changed) => document.set([...path, "choices"], changed)}
        sortable
        {...(choices.length < MAX_CHOICES && { createItem })}
        addLabel={t("addChoice")}
        itemLabel={(_, index) => choiceLabel(index)}
        renderItem={(choice, index) => (
          <div class="choice-fields">
            <VisitorTextField
              label={choiceLabel(index)}
              textPath={[...path, "choices", index, "label"]}
            />
            {(choice.name === AGREEING_CHOICE || canAgree) && (
              <SwitchField
                label={t("meansConsent")}
                path={[...path, "choices", index, "name"]}
                value={choice.name === AGREEING_CHOICE}
                onChange={(isOn) =>
                  document.set(
                    [...path, "choices", index, "name"],
                    isOn ? AGREEING_CHOICE : createItem().name,
                  )
                }
              />
            )}
            <ActionFields
              path={[...path, "choices", index, "do"]}
              allowed={ANSWER_ACTIONS}
              askedQuestion={question.name}
            />
          </div>
        )}
      />
    </Card>
  );
}

function QuestionUsersCard({ question, users }: { question: Question; users: RuleSections }) {
  const site = useRuleContext();
  const addToDraft = useAddToDraft();
  const askButton = (on: "started" | "resolved") => {
    const atStart = { on, do: [{ ask: question.name }] };
    const content = on === "started" ? atStart : createSurveyRule(question.name, site.rules);
    const rule = { name: t(`askOn.${on}`), ...content };
    const add = () => addToDraft({ rules: [rule], questions: [question] }, "questions");
    return (
      <Button onClick={add}>
        <PlusIcon /> {rule.name}
      </Button>
    );
  };
  return (
    <Card
      title={t("whenAsked")}
      description={isUnused(users) ? t("neverAskedHelp") : t("inUseHelp")}
    >
      {isUnused(users) ? (
        <div class="ask-buttons">
          {askButton("started")}
          {askButton("resolved")}
        </div>
      ) : (
        <ul class="card-rows">
          {users.rules.map((rule) => (
            <ItemRow
              key={rule.name}
              route={`${pageOfRule(rule)}/${rule.name}`}
              path={["rules", site.rules.indexOf(rule)]}
              title={rule.name}
              summary={describeRule(rule, site)}
            />
          ))}
          {users.questions.map((other) => (
            <ItemRow
              key={`question ${other.name}`}
              route={`${pageOfQuestion(other)}/${other.name}`}
              path={["questions", site.questions.indexOf(other)]}
              title={t("afterQuestion", { question: titleOf(other) })}
              summary={summarize(other)}
            />
          ))}
        </ul>
      )}
    </Card>
  );
}
