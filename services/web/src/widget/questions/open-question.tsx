// The question at the end of the thread. A site without a survey of its own gets five stars.

import type { Chat, Delivery } from "@frontdesk/client";
import { useRef } from "preact/hooks";
import type { ChatViewProps } from "../conversation-view";
import type { PanelStore } from "../panel-store";
import { rejectionText, useDelivery } from "../use-delivery";
import { needsDefaultSurvey } from "../visitor-lines";
import { PERSON_CHOICE } from "./answer-texts";
import { QuestionForm } from "./question-form";

export function OpenQuestion({ store, chat }: ChatViewProps) {
  const { question, loaded } = chat.state;
  const isAsked = loaded && (question ? !isStale(chat.state) : needsDefaultSurvey(chat.state));
  // The element is always there: the thread only watches the height of children that it began with.
  return (
    <div>{isAsked && <AnswerableQuestion key={question?.seq} store={store} chat={chat} />}</div>
  );
}

/** A rule asks for an address while the visitor waits. An agent's reply ends that wait. */
function isStale({ question, events }: Chat["state"]): boolean {
  if (question?.kind !== "QUESTION_KIND_EMAIL") return false;
  const [ask, ...later] = events.filter(({ seq }) => seq >= question.seq);
  const isByRule = ask?.by?.kind === "PARTICIPANT_KIND_SYSTEM";
  return later.some(
    ({ contactProvided, message, by }) =>
      contactProvided?.email || (isByRule && message && /AGENT|SUPERVISOR/.test(by?.kind ?? "")),
  );
}

function AnswerableQuestion({ store, chat }: ChatViewProps) {
  const { texts } = store;
  const { question } = chat.state;
  const [delivery, watchDelivery] = useDelivery();
  const element = useRef<HTMLDivElement>(null);
  const hasAnswer = chat.messages.some(
    ({ answer, seq, status }) =>
      question &&
      status !== "failed" &&
      // A button of the home screen is on its way as a plain message.
      (answer?.askSeq === question.seq || (chat.state.inQuickReplies && !seq)),
  );
  const send = (value: string, comment?: string) => {
    // The controls disappear. From the thread, Tab leads to the next question, and no keyboard opens.
    element.current?.closest<HTMLElement>(".message-scroller")?.focus();
    const sent: Delivery = question ? chat.answer(value, comment) : chat.rate(+value, comment);
    // The form comes back with its content, so the thread need not keep the rejected answer.
    sent.stored.catch(() => chat.discard(sent.id));
    watchDelivery(sent);
  };
  return (
    <div ref={element}>
      <QuestionForm
        store={store}
        question={question ?? { kind: "QUESTION_KIND_STARS", prompt: texts.ratingTitle }}
        showsPrompt={!question}
        isSending={hasAnswer || delivery.isSending}
        error={rejectionText(delivery.rejection, texts, texts.answerRejected)}
        onAnswer={send}
      />
    </div>
  );
}

/** A message of the site as the visitor will see it, for the preview of a settings page. */
export function SampleQuestion({ store }: { store: PanelStore }) {
  const { text = "", kind, choices = [] } = store.host.preview?.question ?? {};
  const question = {
    prompt: text,
    kind: `QUESTION_KIND_${kind?.toUpperCase()}` as "QUESTION_KIND_CHOICE",
    choices: [...choices.map((label, at) => ({ value: `${at}`, label })), { value: PERSON_CHOICE }],
  };
  return (
    // biome-ignore lint/a11y/noNoninteractiveTabindex: people without a mouse scroll it by keys.
    <div class="message-scroller" tabIndex={0}>
      <SiteMessage text={text} />
      <QuestionForm key={kind} store={store} question={question} onAnswer={() => {}} />
    </div>
  );
}

/** A line of the site that is not part of a chat yet. */
export function SiteMessage({ text }: { text: string }) {
  return (
    <div class="message-line">
      <p class="message-bubble message-text" part="message" dir="auto">
        {text}
      </p>
    </div>
  );
}
