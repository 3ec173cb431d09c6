// Tells colleagues that a conversation is on the screen, and collects the same from them. The
// server remembers nothing, so everybody repeats it. A colleague may have opened any member of a
// merged conversation, and this tab hears from all of them, because it follows them.

import type { Participant } from "@frontdesk/client/staff";
import { useEffect, useState } from "preact/hooks";
import type { StaffChat } from "../../../store/chat/staff-chat";
import type { StaffStore } from "../../../store/staff-store";

/** An agent who moves through the list passes a conversation without a request. */
const SETTLE_MS = 400;
const REPEAT_MS = 10_000;
/** A new colleague gets an answer at once, so a lone viewer only makes up for lost frames. */
const REPEATS_PER_LONE_FRAME = 6;
const EXPIRY_MS = 25_000;

export function useViewers(store: StaffStore, chat: StaffChat): Participant[] {
  const [viewers, setViewers] = useState<Participant[]>([]);
  const mergedIds = chat.mergedChats.map(({ id }) => id);
  useEffect(
    () => watchViewers(store, chat.id, mergedIds, setViewers),
    [store, chat, mergedIds.join()],
  );
  return viewers;
}

function watchViewers(
  store: StaffStore,
  conversationId: string,
  mergedIds: string[],
  onChange: (viewers: Participant[]) => void,
) {
  const viewers = new Map<string | undefined, { by: Participant; seenAt: number }>();
  let isAnnounced = false;
  const announce = (viewing = !document.hidden) => {
    if (viewing || isAnnounced)
      void store.actions.sendOrIgnoreError({ viewing: { conversationId, viewing } });
    isAnnounced = viewing;
  };
  const report = () => {
    for (const [id, { seenAt }] of viewers) if (Date.now() - seenAt > EXPIRY_MS) viewers.delete(id);
    onChange([...viewers.values()].map(({ by }) => by));
  };
  let repeats = 0;
  const repeat = () => {
    const isDue = repeats++ % REPEATS_PER_LONE_FRAME === 0;
    if (isDue || viewers.size > 0 || !isAnnounced || document.hidden) announce();
    report();
    timer = setTimeout(repeat, REPEAT_MS);
  };
  let timer = setTimeout(repeat, SETTLE_MS);
  const stopListening = store.onFrame(({ viewing: push }) => {
    if (!push?.by || push.by.id === store.me.id) return;
    if (![conversationId, ...mergedIds].includes(push.conversationId ?? "")) return;
    const wasKnown = viewers.has(push.by.id);
    if (push.viewing) viewers.set(push.by.id, { by: push.by, seenAt: Date.now() });
    else viewers.delete(push.by.id);
    if (push.viewing && !wasKnown) announce();
    report();
  });
  return () => {
    clearTimeout(timer);
    stopListening();
    announce(false);
  };
}
