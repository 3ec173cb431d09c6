// Shows and changes To, Cc and Bcc of the next reply. An incoming email only suggests recipients.

import { ForwardIcon, PencilIcon, PlusIcon, ReplyAllIcon, XIcon } from "lucide-preact";
import { useEffect, useId, useRef, useState } from "preact/hooks";
import type { ReadersProps } from "../addresses/reply-readers";
import { Button, bindText } from "../kit";
import { type ForwardedSender, findForwardedSender } from "../links/forwarded-sender";
import { useCommands } from "../navigation/commands";
import { lazyComponent } from "../navigation/lazy";
import type { ChatProps } from "../store/chat-props";
import { chooseBlindCopies, chooseCopies } from "../store/drafting";
import type { StaffChat } from "../store/staff-chat";
import { t } from "./texts";
import { parseTypedAddresses } from "./typed-addresses";
import "./email.css";

const ChangeCustomerDialog = lazyComponent(async () => ({
  default: (await import("../links/copy-dialogs")).ChangeCustomerDialog,
}));

/** For a button that disappears when it is pressed. */
const focusComposer = () => document.querySelector<HTMLElement>(".composer-field")?.focus();

/** The event comes before the server's next answer, but an old one may not be loaded. */
function findCopies({ chat, readers }: ChatProps & ReadersProps): string[] {
  const last = chat.events.findLast((one) => one.recipientsChanged ?? one.customerIdentified);
  return (last?.recipientsChanged ?? readers.data)?.copies ?? [];
}

/** Lists the recipients of the last email that the reply would leave out. */
function findSuggestions({ events, ticket, blindCopies }: StaffChat, copies: string[]) {
  const { origin, text } = events.findLast(({ message }) => message?.origin)?.message ?? {};
  const { colleague, cc = [], to, subject = "", foldedText = "" } = origin?.email ?? {};
  const reached = [to, ticket.emailAddress.toLowerCase(), ...copies, ...blindCopies];
  const named = new Set(colleague !== undefined && origin?.sender ? [origin.sender, ...cc] : cc);
  const sender = findForwardedSender(subject, `${text}\n${foldedText}`);
  return {
    missing: [...named].filter((address) => !reached.includes(address)),
    originalSender: sender && !reached.includes(sender.email) ? sender : undefined,
  };
}

export default function EmailRecipients(props: ChatProps & ReadersProps) {
  const { store, chat } = props;
  const [customer, proposeCustomer] = useState<Partial<ForwardedSender>>();
  const address = chat.ticket.emailAddress;
  const copies = findCopies(props);
  const { missing, originalSender } = findSuggestions(chat, copies);
  // An imported conversation has no email to reply to.
  if (!chat.events.some(({ message }) => message?.origin ?? message?.delivery)) return null;

  const chooseOpen = (addresses: string[]) => chooseCopies(props, addresses);
  const chooseBlind = (addresses: string[]) => chooseBlindCopies(props, addresses);
  const replyToAll = () => {
    focusComposer();
    return chooseOpen([...copies, ...missing]);
  };
  const line = { store, missing };
  return (
    <div class="email-recipients">
      <Button class="ghost small" data-tooltip={t("changeTo")} onClick={() => proposeCustomer({})}>
        <span class="truncated">{t("to", { address })}</span> <PencilIcon />
      </Button>
      <AddressLine {...line} field={t("cc")} chosen={copies} choose={chooseOpen} />
      <AddressLine {...line} field={t("bcc")} chosen={chat.blindCopies} choose={chooseBlind} />
      {missing.length > 0 && <ReplyToAll missing={missing} add={replyToAll} />}
      {originalSender && (
        <p class="recipient-suggestion">
          {t("wasForwarded")}
          <Button class="secondary small" onClick={() => proposeCustomer(originalSender)}>
            <ForwardIcon />
            <span class="truncated">{t("makeCustomer", { address: originalSender.email })}</span>
          </Button>
        </p>
      )}
      {customer && (
        <ChangeCustomerDialog
          store={store}
          chat={chat}
          {...customer}
          close={() => proposeCustomer(undefined)}
        />
      )}
    </div>
  );
}

function ReplyToAll({ missing, add }: { missing: string[]; add(): unknown }) {
  const title = t("replyToAll", { addresses: missing.join(", ") });
  useCommands(t("recipients"), [{ id: "replyToAll", title, Icon: ReplyAllIcon, run: add }]);
  return (
    <p class="recipient-suggestion">
      {t("othersLeftOut")}
      <Button class="secondary small" onClick={add}>
        <ReplyAllIcon /> <span class="truncated">{title}</span>
      </Button>
    </p>
  );
}

interface AddressLineProps extends Pick<ChatProps, "store"> {
  field: string;
  chosen: string[];
  missing: string[];
  choose(addresses: string[]): unknown;
}

function AddressLine(props: AddressLineProps) {
  const { field, chosen, choose } = props;
  const [isTyping, setTyping] = useState(false);
  const run = () => setTyping(true);
  useCommands(t("recipients"), [
    { id: field, title: t("addCopy", { field }), Icon: PlusIcon, run },
  ]);

  const remove = (address: string) => {
    focusComposer();
    choose(chosen.filter((other) => other !== address));
  };
  return (
    <span class="address-line">
      <Button class="ghost small" onClick={run}>
        <PlusIcon /> {field}
      </Button>
      {chosen.map((address) => (
        <Button
          key={address}
          class="secondary small"
          aria-label={t("removeCopy", { address, field })}
          onClick={() => remove(address)}
        >
          <span class="truncated">{address}</span> <XIcon />
        </Button>
      ))}
      {isTyping && <AddressField {...props} close={() => setTyping(false)} />}
    </span>
  );
}

/** Adds its addresses when it loses the focus. A mistyped one stays in the field. */
function AddressField(props: AddressLineProps & { close(): void }) {
  const { store, field, chosen, missing, choose, close } = props;
  const [text, setText] = useState("");
  const input = useRef<HTMLInputElement>(null);
  const listId = useId();
  useEffect(() => input.current?.focus(), []);

  const addTyped = () => {
    const { addresses, rest } = parseTypedAddresses(text);
    if (addresses.length > 0) choose([...new Set([...chosen, ...addresses])]);
    setText(rest);
    if (rest) store.showToast(t("invalidAddress", { address: rest }));
    else close();
  };
  const onKeyDown = (event: KeyboardEvent) => {
    if (event.key !== "Enter") return;
    event.preventDefault();
    focusComposer();
  };
  return (
    <>
      <input
        ref={input}
        type="text"
        inputMode="email"
        list={listId}
        aria-label={t("addCopy", { field })}
        placeholder={t("address")}
        onBlur={addTyped}
        onKeyDown={onKeyDown}
        {...bindText(text, setText)}
      />
      <datalist id={listId}>
        {missing.map((address) => (
          <option key={address} value={address} />
        ))}
      </datalist>
    </>
  );
}
