// Asks a model each question once for a conversation, because every call costs budget.

import type { ApiRequest, ApiResponse } from "@frontdesk/client/api";
import { Rejected } from "@frontdesk/client/staff";
import { useEffect, useState } from "preact/hooks";
import { Button, ProblemText } from "../../kit";
import { causeOfError, hasCode } from "../../problems/problem-cause";
import { requestErrorText } from "../../problems/request-error-texts";
import type { StaffChat } from "../../store/chat/staff-chat";
import type { ChatProps } from "../../store/chat-props";
import { t } from "./texts";

type ModelText = ApiResponse<"TranslateText">;
interface ModelAnswer extends ModelText {
  error?: unknown;
  retry(): void;
}

const answersOfChats = new WeakMap<StaffChat, Map<string, Promise<ModelText>>>();

export function useModelAnswer(
  { store, chat }: ChatProps,
  method: "SummarizeText" | "TranslateText",
  request: ApiRequest<"TranslateText"> | false,
): ModelAnswer {
  const key = method + JSON.stringify(request);
  const [outcomes, setOutcomes] = useState<Record<string, Partial<ModelAnswer>>>({});
  const show = (outcome: Partial<ModelAnswer>) =>
    setOutcomes((old) => ({ ...old, [key]: outcome }));
  const ask = () => {
    if (!request) return;
    const answers = answersOfChats.get(chat) ?? new Map<string, Promise<ModelText>>();
    const answer = answers.get(key) ?? store.call(method, request);
    answersOfChats.set(chat, answers.set(key, answer));
    show({});
    answer.then(show, (error) => {
      answers.delete(key);
      show({ error });
    });
  };
  useEffect(ask, [key]);
  return { ...outcomes[key], retry: ask };
}

export function ModelProblem({ error, hasNewFacts, retry }: ModelAnswer) {
  if (!error) return hasNewFacts && <ProblemText>{t("newFacts")}</ProblemText>;
  const isOfModel = error instanceof Rejected && error.code === "ERROR_CODE_FAILED_PRECONDITION";
  return (
    <ProblemText>
      {isOfModel
        ? t(hasCode(causeOfError(error), "model_budget_used_up") ? "noBudget" : "noAnswer")
        : requestErrorText(error)}{" "}
      <Button class="link-button" onClick={retry}>
        {t("tryAgain")}
      </Button>
    </ProblemText>
  );
}
