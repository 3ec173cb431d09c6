// Writes into a room. A text that was not stored comes back into the field.

import type { Room } from "@frontdesk/client/api";
import { createRandomId } from "@frontdesk/client/staff";
import { SendHorizontalIcon } from "lucide-preact";
import { useEffect, useRef, useState } from "preact/hooks";
import { countExcessCharacters } from "../../../ui/text-limit";
import { ComposerField, type FieldControls } from "../../conversations/composer/composer-field";
import { ExcessNotice } from "../../conversations/composer/excess-notice";
import { useColleagueSuggestions } from "../../conversations/composer/mention-picker";
import { SuggestionList } from "../../conversations/composer/suggestion-list";
import { IconButton } from "../../kit";
import { currentRoute, navigate } from "../../navigation/router";
import { findMentionedColleagueIds } from "../../store/chat/mentions";
import { useWorkspace } from "../../store/use-workspace";
import { getRoomList } from "./room-list";
import { t } from "./texts";

/** As in the schema. */
const MAX_MESSAGE_BYTES = 4 * 1024;

/** A message waits for the one before it, so that they keep their order. */
let lastPost: Promise<unknown> = Promise.resolve();

function useRoomDraft(roomId: string) {
  const store = useWorkspace();
  const draft = store.drafts.readRoomDraft(roomId);
  const excess = countExcessCharacters(draft.text, MAX_MESSAGE_BYTES);
  const write = (text: string, requestId = createRandomId()) => {
    store.drafts.saveRoomDraft(roomId, Object.assign(draft, { text, requestId }));
    store.notifyChange();
  };
  const send = async () => {
    const { text, requestId = createRandomId() } = draft;
    if (!text.trim() || excess > 0) return;
    const mentionAgentIds = findMentionedColleagueIds(text, draft.mentionedColleagues);
    const post = () => store.call("PostToRoom", { roomId, text, mentionAgentIds, requestId });
    const message = { text, requestId };
    draft.leaving = [...(draft.leaving ?? []), message];
    write("");
    navigate(`#/rooms/${roomId}`);
    lastPost = lastPost.then(() => store.attempt(post));
    const isPosted = await lastPost;
    draft.leaving = draft.leaving.filter((other) => other !== message);
    if (isPosted) {
      write(draft.text, draft.requestId);
      await getRoomList(store).reload();
    } else if (draft.text && draft.text !== text) write(`${text}\n\n${draft.text}`);
    else write(text, requestId);
  };
  return { draft, excess, write, send };
}

export function RoomComposer({ roomId = "", name = "", colleagueId }: Room) {
  const { draft, excess, write, send } = useRoomDraft(roomId);
  const controls = useRef<FieldControls>(null);
  const [typedText, setTypedText] = useState("");
  const mentions = useColleagueSuggestions(colleagueId ? "nobody" : "people", draft, {
    typedText,
    insert: (...text) => controls.current?.insert(...text),
    closeLists: () => setTypedText(""),
  });
  useEffect(() => {
    const shared = currentRoute().query.get("share");
    if (shared) write(`${draft.text} ${shared}:`.trim());
    if (shared) navigate(`#/rooms/${roomId}`, { replace: true });
    controls.current?.focus();
  }, []);
  const onKeyDown = (event: KeyboardEvent) => {
    if (mentions.onKeyDown(event)) return true;
    const breaksLine = event.shiftKey || controls.current?.formats?.isInBlock();
    const sends = event.key === "Enter" && (event.ctrlKey || event.metaKey || !breaksLine);
    if (sends) void send();
    return sends;
  };
  const label = t("writeTo", { name });
  return (
    <div class="composer cluster">
      <SuggestionList label={t("mention")} suggestions={mentions} renderItem={(one) => one.name} />
      <ComposerField
        controls={controls}
        markdown={draft.text}
        placeholder={label}
        attributes={{
          class: "composer-field grow",
          "aria-label": label,
          ...mentions.ariaAttributes,
        }}
        onInput={write}
        onCaret={setTypedText}
        onKeyDown={onKeyDown}
      />
      <ExcessNotice excess={excess} />
      <IconButton label={t("send")} Icon={SendHorizontalIcon} onClick={send} />
    </div>
  );
}
