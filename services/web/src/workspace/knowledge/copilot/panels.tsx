// The suggested reply and the summary. Only the suggested reply works without a model.

import type { ConversationEvent } from "@frontdesk/client/staff";
import { SparklesIcon, XIcon } from "lucide-preact";
import type { ComponentChildren } from "preact";
import { useState } from "preact/hooks";
import { MessageText } from "../../../ui/text/markdown-text";
import { Button, IconButton, LoadFailure, Loading } from "../../kit";
import { TEXTS_LANGUAGE } from "../../language/page-language";
import { listFinishedWrites } from "../../store/chat/shop-actions";
import { isVisitorMessage } from "../../store/chat/staff-chat";
import type { ChatProps } from "../../store/chat-props";
import { useQuery } from "../../store/use-workspace";
import {
  addSpokenWords,
  cutText,
  draftLanguage,
  isQuestion,
  listDraftedArticles,
  listOpenQuestions,
} from "./chat-facts";
import { ModelProblem, useModelAnswer } from "./model-answer";
import { t } from "./texts";
import type { CopilotProps } from "./use-copilot";

/** A request holds 32 KiB, and a character takes up to 4 bytes. */
const MAX_TRANSCRIPT_LENGTH = 7_000;
/** The questions may take 20,000 bytes of the same request. */
const MAX_HISTORY_LENGTH = 2_800;

function CopilotPanel(props: {
  title: string;
  isByModel: boolean;
  close(): void;
  children: ComponentChildren;
}) {
  return (
    <section class="copilot-panel" aria-label={props.title} aria-live="polite">
      <div class="cluster">
        <SparklesIcon /> <b>{props.title}</b>
        <span class="caption grow">{props.isByModel && t("byModel")}</span>
        <IconButton
          class="icon-button small"
          Icon={XIcon}
          label={t("close")}
          onClick={props.close}
        />
      </div>
      {props.children}
    </section>
  );
}

/** Leaves private notes out, because a draft could repeat them. */
function describeQuestions({ store, chat }: ChatProps) {
  const questions = listOpenQuestions(chat, store.me.id);
  const messages = addSpokenWords(chat.events).filter(({ message }) => message?.text);
  const previous = messages.filter(isQuestion).at(-questions.length - 1);
  // The assistant has read the subject too, which may be the whole question.
  if (listDraftedArticles(chat).length > 0 && chat.ticket.subject)
    questions[0] = cutText(`${chat.ticket.subject}\n${questions[0] ?? ""}`, 1_000);
  return {
    questions,
    previousQuestion: cutText(previous?.message?.text, 300),
    history: writeTranscript(messages, MAX_HISTORY_LENGTH),
  };
}

export function SuggestedReply({ store, chat, insert, close }: CopilotProps) {
  const [asked] = useState(() => describeQuestions({ store, chat }));
  const language = draftLanguage(chat);
  const query = useQuery("SuggestReply", asked.questions[0] ? { ...asked, language } : undefined);
  const { sources: found = [], draft } = query.data ?? {};
  const drafted = found.filter(({ articleId = "" }) =>
    listDraftedArticles(chat).includes(articleId),
  );
  const sources = drafted.length > 1 ? drafted : found;
  const [chosen, choose] = useState<number>();
  const source = sources[chosen ?? (draft ? -1 : 0)];
  const text = source?.answer ?? draft;
  const use = () => {
    close();
    insert(text ?? "");
  };
  return (
    <CopilotPanel title={t("suggestedReply")} isByModel={Boolean(draft) && !source} close={close}>
      {query.isLoading ? <Loading rows={2} /> : <LoadFailure {...query} />}
      {!query.isLoading && !query.error && !text && <p class="muted">{t("noSuggestion")}</p>}
      {text && <MessageText text={text} by={store.me} />}
      {text && (
        <div class="cluster">
          <Button class="secondary small" onClick={use}>
            {t("useReply")}
          </Button>
          <span class="caption">{t("sources")}</span>
          {sources.map((one, index) => (
            <Button
              key={index}
              class="ghost small"
              aria-pressed={one === source}
              onClick={() => choose(one === source ? undefined : index)}
            >
              <span class="truncated">{one.title}</span>
            </Button>
          ))}
        </div>
      )}
    </CopilotPanel>
  );
}

/** Stands below a long thread that has come to the agent, if the site has a chat model. */
export function HandOverSummary(props: ChatProps & { upToSeq: number }) {
  const [isClosed, setClosed] = useState(false);
  if (!useQuery("GetCopilot", {}).data?.hasChatModel || isClosed) return null;
  return <Summary {...props} hasModel close={() => setClosed(true)} />;
}

export function Summary(props: Omit<CopilotProps, "insert"> & { upToSeq?: number }) {
  const { chat, hasModel, close } = props;
  const [openedAtSeq] = useState(chat.events.at(-1)?.seq ?? 0);
  const messages = addSpokenWords(chat.events).filter(
    ({ message, seq }) => message?.text && seq <= (props.upToSeq ?? openedAtSeq),
  );
  const text = writeTranscript(messages, MAX_TRANSCRIPT_LENGTH);
  const answer = useModelAnswer(
    props,
    "SummarizeText",
    hasModel && text !== "" && { text, language: TEXTS_LANGUAGE },
  );
  const writes = listFinishedWrites(chat.events).map(({ actionEnded }) => actionEnded?.action);
  return (
    <CopilotPanel title={t("summary")} isByModel={Boolean(answer.text)} close={close}>
      {!hasModel && <p class="muted">{t("summaryNeedsModel")}</p>}
      {hasModel && !answer.text && !answer.error && <Loading rows={2} />}
      {answer.text && (
        <p class="message-text" dir="auto">
          {answer.text}
        </p>
      )}
      {writes.length > 0 && <p>{t("actionsDone", { names: writes.join(", ") })}</p>}
      <ModelProblem {...answer} />
    </CopilotPanel>
  );
}

/** The first message and the latest ones, without names. No message can begin a line of its own. */
function writeTranscript(messages: ConversationEvent[], maxLength: number): string {
  const lines = messages.map((event) => {
    const text = cutText(event.message?.text?.replace(/[\s\p{Cc}]+/gu, " "), 1_000);
    return `${isVisitorMessage(event) ? "Customer" : "Support"}: ${text}`;
  });
  while (lines.join().length > maxLength) lines.splice(1, 1);
  return lines.join("\n");
}
