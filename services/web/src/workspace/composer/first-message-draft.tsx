// The draft of a first message, and the ways on which it can reach a customer.

import type { Customer } from "@frontdesk/client/api";
import { decodeString, listDecoder, messageDecoder } from "@frontdesk/client/decode";
import { createRandomId } from "@frontdesk/client/staff";
import { useState } from "preact/hooks";
import { readStoredJson, writeStoredJson } from "../../ui/browser-storage";
import { ChannelIcon, channelTitle, siteChannels } from "../channels/site-channels";
import { Button } from "../kit";
import { getRecordName } from "../store/customer-name";
import { useStaffStore } from "../store/use-workspace";
import { t } from "./texts";

/**
 * `openedFor` is the customer on whose page the draft began. Without `email` and `channel`, it goes
 * to the widget. `name` is an address if the customer has no `ownName`.
 */
const DRAFT_FIELDS = [
  "openedFor",
  "customerId",
  "name",
  "ownName",
  "email",
  "channel",
  "to",
  "way",
  "subject",
  "text",
  "requestId",
] as const;
const decodeDrafts = listDecoder(
  messageDecoder(Object.fromEntries(DRAFT_FIELDS.map((name) => [name, decodeString]))),
);

type Draft = Partial<Record<(typeof DRAFT_FIELDS)[number], string>>;
type Recipient = Required<
  Pick<Draft, "customerId" | "name" | "ownName" | "email" | "channel" | "to" | "way">
>;
export type DraftProps = ReturnType<typeof useDraft>;

/** The tab keeps a text through Esc, a reload and an expired sign-in. */
export function useDraft(customer: Customer | undefined) {
  const key = `frontdesk:workspace:first-message:${useStaffStore().me.id}`;
  const openedFor = customer?.customerId ?? "anybody";
  const readDrafts = (): Draft[] => readStoredJson("sessionStorage", key, decodeDrafts) ?? [];
  const [draft, setDraft] = useState<Draft>(() => {
    const ways = customer ? listWays(customer) : [];
    return (
      readDrafts().find((one) => one.openedFor === openedFor) ?? {
        ...(ways.length === 1 && ways[0]),
      }
    );
  });
  const change = (changes: Draft) => {
    // Only the same message may count as a repetition.
    const changed = { ...draft, ...changes, openedFor, requestId: createRandomId() };
    const others = readDrafts().filter((one) => one.openedFor !== openedFor);
    writeStoredJson("sessionStorage", key, changed.text ? [...others, changed] : others);
    setDraft(changed);
  };
  return { draft, change };
}

const NO_ADDRESS = { email: "", channel: "", to: "" };

/** One way for each channel that can write first, unless `findAddress` has none. */
function listMessengerWays(findAddress: (channel: string) => string | undefined) {
  return (siteChannels ?? []).flatMap(({ name: channel = "", canWriteFirst }) => {
    const to = canWriteFirst && findAddress(channel);
    if (!to) return [];
    // WhatsApp's user id tells a reader nothing.
    const way = /^[A-Z]/.test(to) ? channelTitle(channel) : `${channelTitle(channel)} · ${to}`;
    return { ...NO_ADDRESS, channel, to, way };
  });
}

export function listWays(customer: Customer): Recipient[] {
  const { customerId = "", addresses = [], externalId, phone, name: ownName = "" } = customer;
  const ways = addresses
    .filter(({ channel = "email" }) => channel === "email")
    .map(({ address: email = "", verified }) => ({
      ...NO_ADDRESS,
      email,
      way: verified ? email : t("claimedAddress", { email }),
    }));
  if (externalId) ways.push({ ...NO_ADDRESS, way: t("inWidget") });
  ways.push(
    ...listMessengerWays((name) => addresses.find((one) => one.channel === name)?.address ?? phone),
  );
  return ways.map((way) => ({ ...way, customerId, ownName, name: getRecordName(customer) }));
}

/** Empty unless the text looks like an email address or a phone number. */
export function listTypedWays(text: string, customerId = ""): Recipient[] {
  const isNumber = /^[^\p{L}\d]*(\d[^\p{L}\d]*){7,}$/u.test(text);
  const ways = isNumber ? listMessengerWays(() => text) : [];
  if (/^\S+@\S+\.\S+$/.test(text)) ways.push({ ...NO_ADDRESS, email: text, way: "" });
  return ways.map((way) => ({ ...way, customerId, name: text, ownName: "" }));
}

export function WayIcon({ email, channel }: Draft) {
  return <ChannelIcon name={email ? "email" : channel} />;
}

export function RecipientRow({ draft, change }: DraftProps) {
  const { name } = draft;
  return (
    <div class="first-recipient cluster">
      <WayIcon {...draft} />
      <span class="row-text">
        <strong>{name}</strong>
        {draft.way !== name && <span class="muted">{draft.way}</span>}
      </span>
      <Button class="ghost small" onClick={() => change({ name: "" })}>
        {t("changeRecipient")}
      </Button>
    </div>
  );
}
