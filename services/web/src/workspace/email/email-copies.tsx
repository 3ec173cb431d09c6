// Shows and changes who gets a copy of the next answer. The server decides in the same way, in
// `lib/core/src/l2_engine/conversation/channels/recipients.rs`.

import { PlusIcon, ReplyAllIcon, XIcon } from "lucide-preact";
import { Button, Picker } from "../kit";
import type { ChatProps } from "../store/chat-props";
import type { StaffChat } from "../store/staff-chat";
import { t } from "./texts";
import "./email.css";

const splitAddresses = (list = "") => list.split(" ").filter(Boolean);

function findRecipients({ events, ticket }: StaffChat) {
  const emailAt = events.findLastIndex(({ message }) => message?.origin);
  const origin = events[emailAt]?.message?.origin;
  const colleague = splitAddresses(origin?.data?.colleague && origin.sender);
  const choice = events.slice(emailAt + 1).findLast((event) => event.recipientsChanged);
  const chosen = choice?.recipientsChanged?.copies ?? [];
  const all = new Set([...colleague, ...splitAddresses(origin?.data?.cc)]);
  for (const address of [ticket.emailAddress.toLowerCase(), ...chosen]) all.delete(address);
  return { chosen, missing: [...all], missesWriter: colleague.some((one) => all.has(one)) };
}

export default function EmailCopies({ store, chat }: ChatProps) {
  const { chosen, missing, missesWriter } = findRecipients(chat);
  // An imported conversation has no mail to reply to.
  if (!chat.events.some(({ message }) => message?.origin ?? message?.delivery)) return null;
  const choose = async (addresses: string[]) => {
    // The pressed button disappears.
    document.querySelector<HTMLElement>(".composer-field")?.focus();
    await store.attempt(() => store.call("SetEmailCopies", { conversationId: chat.id, addresses }));
  };
  const add = (address: string) => choose([...new Set([...chosen, address.toLowerCase()])]);
  return (
    <div class="email-copies">
      <Picker
        class="ghost small"
        label={t("addCopy")}
        placeholder={t("address")}
        options={missing.map((value) => ({ value, label: value }))}
        onPick={add}
        create={add}
      >
        <PlusIcon /> {t("cc")}
      </Picker>
      {chosen.map((address) => (
        <Button
          key={address}
          class="secondary small"
          aria-label={t("removeCopy", { address })}
          onClick={() => choose(chosen.filter((other) => other !== address))}
        >
          <span class="truncated">{address}</span> <XIcon />
        </Button>
      ))}
      {missing.length > 0 && (
        <Button
          class="ghost small"
          data-warns={missesWriter}
          onClick={() => choose([...chosen, ...missing])}
        >
          <ReplyAllIcon />
          <span class="truncated">{t("replyToAll", { addresses: missing.join(", ") })}</span>
        </Button>
      )}
    </div>
  );
}
