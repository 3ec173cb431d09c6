// Finds the addresses in Cc of the next reply, and those that an incoming email suggests. Pure.

import { findForwardedSender } from "../../conversations/merge-split/forwarded-sender";
import type { ReadersProps } from "../../customers/addresses/reply-readers";
import type { StaffChat } from "../../store/chat/staff-chat";

export type CopyFacts = ReadersProps & { chat: StaffChat; linkedChats: readonly StaffChat[] };

/** The event comes before the server's next answer, but an old one may not be loaded. */
export function findCopies({ chat, readers }: Omit<CopyFacts, "linkedChats">): string[] {
  const last = chat.events.findLast((one) => one.recipientsChanged ?? one.customerIdentified);
  return (last?.recipientsChanged ?? readers.data)?.copies ?? [];
}

function findLastEmail({ events }: StaffChat) {
  return events.findLast(({ message }) => message?.origin);
}

/** A reply also answers the customer's merged conversations, so their emails count too. */
function findNewestEmail({ chat, linkedChats }: CopyFacts) {
  const merged = linkedChats.filter(
    ({ visitor, ticket }) =>
      visitor.id === chat.visitor.id && ticket.isVerified && !ticket.isWithThirdParty,
  );
  const emails = [chat, ...merged].flatMap((one) => findLastEmail(one) ?? []);
  return emails.sort((a, b) => Date.parse(b.at ?? "") - Date.parse(a.at ?? ""))[0];
}

/** The first writer of a forwarded email. */
export function findOriginalSender(chat: StaffChat) {
  const { origin, text } = findLastEmail(chat)?.message ?? {};
  const { subject = "", foldedText = "" } = origin?.email ?? {};
  return findForwardedSender(subject, `${text}\n${foldedText}`);
}

/** Lists the people of the last email that the reply would leave out. */
export function findSuggestions(facts: CopyFacts) {
  const { ticket, blindCopies } = facts.chat;
  const origin = findNewestEmail(facts)?.message?.origin;
  const { colleague, cc = [], to } = origin?.email ?? {};
  const reached = [to, ticket.emailAddress.toLowerCase(), ...findCopies(facts), ...blindCopies];
  const named = new Set(colleague !== undefined && origin?.sender ? [origin.sender, ...cc] : cc);
  const sender = findOriginalSender(facts.chat);
  return {
    missing: [...named].filter((address) => !reached.includes(address)),
    originalSender: sender && !reached.includes(sender.email) ? sender : undefined,
  };
}
