// Finds what an agent can do if a reply may reach nobody. The server decides where a reply goes.

import { sendRepliesTo } from "../../../customers/records/customer-actions";
import { customerCache } from "../../../store/chat/customer-name";
import { findContactAction } from "./contact-action";
import type { NoticeAction, NoticeFacts } from "./notice-list";
import { t } from "./texts";

const mayEditAddress = ({ store }: NoticeFacts) =>
  Boolean(store.welcome?.sendsEmail) && store.mayEdit;
const mayAddAddress = (facts: NoticeFacts) =>
  mayEditAddress(facts) && !facts.chat.ticket.emailAddress;

/** A returning visitor's record has the address of an earlier chat, which this one does not use. */
function findUnusedAddress({ chat, destination }: NoticeFacts): string | undefined {
  const record = destination === "absent" ? customerCache.get(chat.visitor.id) : undefined;
  const known = record?.addresses?.find(({ channel }) => channel === "email")?.address;
  return chat.ticket.mentionedAddress || known;
}

export function offerUnusedAddress(facts: NoticeFacts) {
  const isForCustomer = /^(chat|chatOrEmail|failingEmail|absent|noWay)$/.test(
    facts.destination ?? "",
  );
  // Beside an address that is in use, the server names another one only if it may replace that.
  const mayUse = facts.chat.ticket.mentionedAddress ? mayEditAddress(facts) : mayAddAddress(facts);
  const address = isForCustomer && mayUse && findUnusedAddress(facts);
  if (!address) return undefined;
  const use = { title: t("action.useAddress"), run: () => sendRepliesTo(facts, address) };
  return { values: { address }, actions: [use] };
}

/** The notice that offers a known address says enough, so these keep quiet beside it. */
export function offerOtherWays(facts: NoticeFacts, values: Record<string, string> = {}) {
  if (offerUnusedAddress(facts)) return undefined;
  const add = { title: t("action.addAddress"), run: () => facts.openDialog("replyAddress") };
  const ways = [mayAddAddress(facts) && add, offerToGiveUp(facts), findContactAction(facts.chat)];
  return {
    values: { name: facts.chat.visitorName, ...values },
    actions: ways.filter(Boolean).slice(0, 2),
  };
}

/** An ordinary resolve, to which the server gives the outcome. */
function offerToGiveUp({ chat, command }: NoticeFacts): NoticeAction | undefined {
  const resolve = chat.ticket.isReplyUnseen ? command("resolve") : undefined;
  return resolve && { ...resolve, title: t("action.resolveUnreachable") };
}
