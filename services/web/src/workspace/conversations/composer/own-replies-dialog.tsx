// An agent's own canned replies: their list, and the form of one. A draft opens as a new reply.

import type { CannedReply } from "@frontdesk/client/api";
import { createRandomId } from "@frontdesk/client/staff";
import { PencilIcon, SquareSlashIcon, Trash2Icon } from "lucide-preact";
import { useState } from "preact/hooks";
import {
  Button,
  ConfirmButton,
  Dialog,
  EmptyState,
  FormDialog,
  IconButton,
  Labeled,
  LoadFailure,
  useSeenVersion,
} from "../../kit";
import { describeFailure } from "../../problems/problem-texts";
import { changeDraft } from "../../store/actions/drafting";
import type { StaffChat } from "../../store/chat/staff-chat";
import { useQuery, useStaffStore } from "../../store/use-workspace";
import { DialogEditor } from "./dialog-editor";
import { t } from "./texts";

interface ReplyStepProps {
  edit(reply: CannedReply): void;
  close(): void;
}

const createReply = (text: string): CannedReply => ({
  replyId: createRandomId(),
  text,
  version: "none",
});

export default function OwnRepliesDialog({ chat, close }: { chat: StaffChat; close(): void }) {
  const store = useStaffStore();
  const [reply, setReply] = useState(chat.draft ? createReply(chat.draft) : undefined);
  if (!reply) return <OwnReplyList edit={setReply} close={close} />;

  const save = async (expectedVersion?: string) => {
    const { replyId, name, text } = reply;
    await store.call("SetOwnCannedReply", { replyId, name, text, expectedVersion });
    if (!/\{(first_)?name\}/.test(chat.draft)) return;
    // The draft must not leave with its placeholders.
    const { replies } = await store.call("ListOwnCannedReplies", { conversationId: chat.id });
    const filled = replies?.find((one) => one.replyId === replyId);
    changeDraft({ store, chat }, filled?.text ?? chat.draft);
  };
  const leave = chat.draft ? close : () => setReply(undefined);
  return <OwnReplyForm reply={reply} edit={setReply} save={save} close={leave} />;
}

function OwnReplyList({ edit, close }: ReplyStepProps) {
  const store = useStaffStore();
  const { data, error, reload } = useQuery("ListOwnCannedReplies", {});
  const remove = ({ replyId }: CannedReply) =>
    store.call("DeleteOwnCannedReply", { replyId }).then(reload);
  return (
    <Dialog title={t("ownReplies")} layout="wide" close={close}>
      <LoadFailure error={error} reload={reload} />
      {data && !data.replies?.length && (
        <EmptyState Icon={SquareSlashIcon} title={t("noOwnReplies")} />
      )}
      <ul class="row-list">
        {data?.replies?.map((reply) => (
          <li key={reply.replyId}>
            <div class="row-text">
              <strong>/{reply.name}</strong>
              <span class="muted truncated" dir="auto">
                {reply.text}
              </span>
            </div>
            <IconButton
              Icon={PencilIcon}
              label={t("editOwnReply", { name: reply.name ?? "" })}
              onClick={() => edit(reply)}
            />
            <ConfirmButton
              danger
              class="icon-button"
              Icon={Trash2Icon}
              label={t("deleteOwnReply", { name: reply.name ?? "" })}
              submit={() => remove(reply)}
              describeError={describeFailure}
            />
          </li>
        ))}
      </ul>
      <div class="actions">
        <Button class="primary" onClick={() => edit(createReply(""))}>
          {t("addOwnReply")}
        </Button>
      </div>
    </Dialog>
  );
}

function OwnReplyForm({
  reply,
  edit,
  save,
  close,
}: ReplyStepProps & { reply: CannedReply; save(expectedVersion?: string): Promise<void> }) {
  const store = useStaffStore();
  const { name = "", text = "" } = reply;
  const seen = useSeenVersion(reply.version, async () => {
    const { replies } = await store.call("ListOwnCannedReplies", {});
    const current = replies?.find(({ replyId }) => replyId === reply.replyId);
    return {
      version: current?.version ?? "none",
      text: current ? `/${current.name}\n${current.text}` : "",
    };
  });
  return (
    <FormDialog
      title={t("saveOwnReply")}
      layout="wide"
      canSubmit={name.trim() !== "" && text.trim() !== ""}
      submit={() => seen.save(save)}
      describeError={describeFailure}
      close={close}
    >
      <Labeled label={t("ownReplyName")}>
        <input
          autofocus
          maxLength={40}
          value={name}
          onInput={(event) => edit({ ...reply, name: event.currentTarget.value })}
        />
      </Labeled>
      <DialogEditor text={text} onInput={(text) => edit({ ...reply, text })}>
        <p class="field-help">{t("ownReplyHelp", { first: "{first_name}", whole: "{name}" })}</p>
      </DialogEditor>
      {seen.conflict}
    </FormDialog>
  );
}
