// Shows the messages and notices of a conversation, and who is typing.

import type { RefObject } from "preact";
import { useLayoutEffect, useMemo, useRef } from "preact/hooks";
import { Button } from "../../ui/buttons";
import { useScrollToEnd } from "../../ui/scroll-to-end";
import { createThreadLines } from "../../ui/thread-lines";
import type { ChatProps } from "../store/chat-props";
import { t } from "../texts";
import { listAnswerMails } from "../tickets/mail-status";
import { isShownAsNotice } from "./staff-notices";
import { StaffThreadLine } from "./staff-thread-line";

export function MessageLog({ store, chat }: ChatProps) {
  const { scrollContainer, onScroll, stopFollowingEnd } = useScrollToEnd();
  useSteadyPosition(scrollContainer, chat.events[0]?.seq);
  // The outbox notes times by this computer's clock, which may be wrong.
  const clockErrorMs = store.serverTimeMs() - Date.now();
  const lines = createThreadLines({
    events: chat.events,
    outboxEntries: store
      .getOutboxEntries(chat)
      .map((entry) => ({ ...entry, createdAt: entry.createdAt + clockErrorMs })),
    me: store.me,
    peerReadSeq: chat.visitorReadSeq,
    // Frontdesk's own messages count as messages of the staff.
    isOurs: (by) => by.kind !== "PARTICIPANT_KIND_VISITOR",
    isShownAsNotice: (event) => isShownAsNotice(event, chat.findEvent(event.seq - 1)),
  });
  const answerMails = listAnswerMails(chat.events);
  const { typingParticipant } = chat;
  const writerName =
    typingParticipant?.kind === "PARTICIPANT_KIND_VISITOR"
      ? chat.visitorName
      : typingParticipant?.name || t("aColleague");
  return (
    // biome-ignore lint/a11y/noNoninteractiveTabindex: whoever has no mouse scrolls it by keys.
    <div ref={scrollContainer} class="message-scroller" onScroll={onScroll} tabIndex={0}>
      {chat.hasEarlierEvents && (
        <Button
          class="secondary load-earlier"
          onClick={() => {
            stopFollowingEnd();
            void store.actions.loadEarlierEvents(chat);
          }}
        >
          {t("earlierMessages")}
        </Button>
      )}
      <div class="message-log" role="log" aria-live="polite" aria-label={t("messages")}>
        {lines.map((line) => (
          <StaffThreadLine key={line.key} line={line} store={store} answerMails={answerMails} />
        ))}
      </div>
      {chat.typingIndicator.visible && (
        <p class="typing" role="status">
          <span class="typing-dots" aria-hidden="true">
            <i />
            <i />
            <i />
          </span>
          <span class="muted">
            {chat.typingText
              ? t.parts("isTypingText", {
                  name: writerName,
                  // A screen reader would read the text again after each key.
                  text: (
                    <em dir="auto" aria-live="off">
                      {chat.typingText}
                    </em>
                  ),
                })
              : t("isTyping", { name: writerName })}
          </span>
        </p>
      )}
    </div>
  );
}

/** Keeps the lines where they are on the screen when earlier events are inserted above them. */
function useSteadyPosition(scroller: RefObject<HTMLElement | null>, firstSeq: number | undefined) {
  const view = scroller.current;
  // Measured while rendering, before the new lines are in the document.
  const distanceToEnd = useMemo(() => view && view.scrollHeight - view.scrollTop, [firstSeq]);
  const hadEvents = useRef(false);
  useLayoutEffect(() => {
    if (view && distanceToEnd && hadEvents.current)
      view.scrollTop = view.scrollHeight - distanceToEnd;
    hadEvents.current = firstSeq !== undefined;
  }, [firstSeq]);
}
