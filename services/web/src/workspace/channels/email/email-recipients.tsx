// Changes the recipients of the next reply. An incoming email only suggests recipients.

import { PencilIcon, PlusIcon, ReplyAllIcon, XIcon } from "lucide-preact";
import { useEffect, useId, useRef, useState } from "preact/hooks";
import { Button, bindText, IconButton } from "../../kit";
import { runCommand, useCommands } from "../../navigation/commands";
import { chooseBlindCopies, chooseCopies, typeCopies } from "../../store/actions/drafting";
import type { ChatProps } from "../../store/chat-props";
import { type CopyFacts, findCopies, findSuggestions } from "./reply-copies";
import { t } from "./texts";
import { parseTypedAddresses } from "./typed-addresses";
import "./email.css";

/** For a button that disappears when it is pressed. */
const focusComposer = () => document.querySelector<HTMLElement>(".composer-field")?.focus();

export default function EmailRecipients(props: ChatProps & CopyFacts) {
  const { store, chat } = props;
  const copies = findCopies(props);
  const { missing } = findSuggestions(props);
  const chooseOpen = (addresses: string[]) => chooseCopies(props, addresses);
  const chooseBlind = (addresses: string[]) => chooseBlindCopies(props, addresses);
  useCommands(t("recipients"), [
    missing.length > 0 && {
      id: "replyToAll",
      title: t("replyToAll", { addresses: missing.join(", ") }),
      Icon: ReplyAllIcon,
      run: () => chooseOpen([...copies, ...missing]),
    },
  ]);
  // An imported conversation has no email to reply to.
  if (!chat.events.some(({ message }) => message?.origin ?? message?.delivery)) return null;

  const line = { store, chat, missing };
  return (
    <div class="email-recipients">
      <IconButton
        class="icon-button small"
        Icon={PencilIcon}
        label={t("changeTo")}
        onClick={() => runCommand("changeCustomer")}
      />
      <AddressLine {...line} name="cc" chosen={copies} choose={chooseOpen} />
      <AddressLine {...line} name="bcc" chosen={chat.blindCopies} choose={chooseBlind} />
    </div>
  );
}

interface AddressLineProps extends ChatProps {
  name: "cc" | "bcc";
  chosen: string[];
  missing: string[];
  choose(addresses: string[]): unknown;
}

function AddressLine(props: AddressLineProps) {
  const { chat, name, chosen, choose } = props;
  const field = t(name);
  const [isTyping, setTyping] = useState(false);
  const showsField = isTyping || !!chat.typedCopies[name];
  const run = () => {
    // The small composer hides this line.
    focusComposer();
    setTyping(true);
  };
  useCommands(t("recipients"), [
    { id: field, title: t("addCopy", { field }), Icon: PlusIcon, run },
  ]);

  const remove = (address: string) => {
    focusComposer();
    choose(chosen.filter((other) => other !== address));
  };
  return (
    <span class="address-line" data-filled={chosen.length > 0 || showsField}>
      <Button class="ghost small" onClick={run}>
        {field}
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
      {showsField && <AddressField {...props} {...{ isTyping, setTyping }} />}
    </span>
  );
}

/** Adds its addresses when it loses the focus. One that is mistyped or not stored stays in the field. */
function AddressField(
  props: AddressLineProps & { isTyping: boolean; setTyping(is: boolean): void },
) {
  const { store, chat, name, chosen, missing, choose, isTyping, setTyping } = props;
  const field = t(name);
  const text = chat.typedCopies[name] ?? "";
  const setText = (typed: string) => typeCopies(props, name, typed);
  const input = useRef<HTMLInputElement>(null);
  const listId = useId();
  useEffect(() => {
    if (isTyping) input.current?.focus();
  }, [isTyping]);

  const addTyped = async () => {
    const { addresses, rest } = parseTypedAddresses(chat.typedCopies[name] ?? "");
    setText(rest);
    setTyping(false);
    if (rest) store.showToast(t("invalidAddress", { address: rest }));
    if (addresses.length === 0) return;

    const isStored = await choose([...new Set([...chosen, ...addresses])]);
    if (isStored === false) setText([...addresses, chat.typedCopies[name] || []].flat().join(", "));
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
        onFocus={() => setTyping(true)}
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
