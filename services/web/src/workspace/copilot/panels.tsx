// The suggested reply and the summary, above the composer. Both also work without a model.

import type { ConversationEvent } from "@frontdesk/client/staff";
import { SparklesIcon, XIcon } from "lucide-preact";
import type { ComponentChildren } from "preact";
import { useState } from "preact/hooks";
import { MessageText } from "../../ui/markdown-text";
import { Button, IconButton, LoadFailure, Loading } from "../kit";
import { TEXTS_LANGUAGE } from "../page-language";
import { listFinishedWrites } from "../store/shop-actions";
import { isStaffMember, isVisitorMessage } from "../store/staff-chat";
import { useQuery } from "../store/use-workspace";
import {
  addSpokenWords,
  cutText,
  draftLanguage,
  isQuestion,
  listOpenQuestions,
} from "./chat-facts";
import { ModelProblem, useModelAnswer } from "./model-answer";
import { t } from "./texts";
import type { CopilotProps } from "./use-copilot";

/** A request holds 32 KiB, and a character takes up to 4 bytes. */
const MAX_TRANSCRIPT_LENGTH = 7_000;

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

export function SuggestedReply({ store, chat, insert, close }: CopilotProps) {
  const [questions] = useState(() => listOpenQuestions(chat, store.me.id));
  const language = draftLanguage(chat);
  const query = useQuery("SuggestReply", questions[0] ? { questions, language } : undefined);
  const { sources = [], draft } = query.data ?? {};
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

export function Summary(props: CopilotProps & { upToSeq?: number }) {
  const { chat, hasModel, close } = props;
  const [openedAtSeq] = useState(chat.events.at(-1)?.seq ?? 0);
  const messages = addSpokenWords(chat.events).filter(
    ({ message, seq }) => message?.text && seq <= (props.upToSeq ?? openedAtSeq),
  );
  const text = writeTranscript(messages);
  const answer = useModelAnswer(
    props,
    "SummarizeText",
    hasModel && text !== "" && { text, language: TEXTS_LANGUAGE },
  );
  const [first, ...later] = messages.filter(isQuestion);
  const lastSeq = messages.findLast(isVisitorMessage)?.seq ?? 0;
  const writes = listFinishedWrites(chat.events).map(({ actionEnded }) => actionEnded?.action);
  const extract = [
    [t("askedFirst"), first],
    [
      t("lastAnswer"),
      messages.findLast(
        ({ by, seq, message }) => isStaffMember(by) && !message?.ask && seq < lastSeq,
      ),
    ],
    [t("wroteLast"), later.at(-1)],
  ] as const;
  return (
    <CopilotPanel title={t("summary")} isByModel={Boolean(answer.text)} close={close}>
      {answer.text ? (
        <p class="message-text" dir="auto">
          {answer.text}
        </p>
      ) : (
        <dl>
          {extract.map(
            ([label, event]) =>
              event && (
                <div key={label}>
                  <dt class="muted">{label}</dt>
                  <dd>
                    <MessageText text={event.message?.text ?? ""} by={event.by ?? {}} />
                  </dd>
                </div>
              ),
          )}
        </dl>
      )}
      {writes.length > 0 && <p>{t("actionsDone", { names: writes.join(", ") })}</p>}
      <ModelProblem {...answer} />
    </CopilotPanel>
  );
}

/** The first message and the latest ones, without names. No message can begin a line of its own. */
function writeTranscript(messages: ConversationEvent[]): string {
  const lines = messages.map((event) => {
    const text = cutText(event.message?.text?.replace(/\s+/g, " "), 1_000);
    return `${isVisitorMessage(event) ? "Customer" : "Support"}: ${text}`;
  });
  while (lines.join().length > MAX_TRANSCRIPT_LENGTH) lines.splice(1, 1);
  return lines.join("\n");
}
