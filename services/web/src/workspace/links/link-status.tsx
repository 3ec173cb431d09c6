// A line above the composer. It offers a merge, or says that a reply goes to a third party.

import { MergeIcon, SendIcon } from "lucide-preact";
import { Button } from "../kit";
import { conversationHref } from "../navigation/router";
import type { ChatProps } from "../store/chat-props";
import type { StaffChat } from "../store/staff-chat";
import { useQuery } from "../store/use-workspace";
import { mergeConversation } from "./merge-dialogs";
import { t } from "./texts";

const MAX_TITLE_LENGTH = 40;

type LinkStatusProps = ChatProps & { linkedChats: readonly StaffChat[] };

export default function LinkStatus(props: LinkStatusProps) {
  const { forwardedFromId, emailAddress: address } = props.chat.ticket;
  if (!forwardedFromId) return <MergeOffer {...props} />;
  return (
    <p data-warns>
      <SendIcon />
      <span class="grow">{t("isSide", { address })}</span>
      <a class="ghost small" href={conversationHref(forwardedFromId)}>
        {t("backToCustomer")}
      </a>
    </p>
  );
}

/** Asks for the customer's record, so a mere claim of the same address is never offered. */
function MergeOffer(props: LinkStatusProps) {
  const { chat, linkedChats } = props;
  const request = {
    customerId: chat.visitor.id,
    state: "LISTED_STATE_OPEN",
    pageSize: 10,
  } as const;
  const { data } = useQuery("ListConversations", chat.visitor.id ? request : undefined);

  const shown = [chat.id, ...linkedChats.map(({ id }) => id)];
  // The staff has split or unmerged a linked one on purpose.
  const other = data?.conversations?.find(
    ({ conversationId, phase, links }) =>
      phase === "CONVERSATION_PHASE_INBOX" &&
      !shown.includes(conversationId) &&
      !links?.some(
        (link) => link.conversationId === chat.id || link.kind === "LINK_KIND_FORWARDED_FROM",
      ),
  );
  const isSplitOff = chat.events.some(({ linked }) => linked?.kind === "LINK_KIND_SPLIT_FROM");
  if (!other || isSplitOff || !chat.canManage) return null;
  return (
    <p>
      <MergeIcon />
      <span class="grow">
        {t("hasAnother")}{" "}
        <a href={conversationHref(other.conversationId)} data-tooltip={other.reference}>
          {(other.subject || other.preview || other.reference)?.slice(0, MAX_TITLE_LENGTH)}
        </a>
      </span>
      <Button class="ghost small" onClick={() => mergeConversation(props, other.conversationId)}>
        {t("merge")}
      </Button>
    </p>
  );
}
