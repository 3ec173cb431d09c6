// The parts of a conversation's state that make it a ticket. Only its `StaffChat` changes them.

import type { LinkEntry } from "@frontdesk/client/api";
import type {
  ConversationEvent,
  ConversationState,
  DueTime,
  Participant,
  SnoozedEvent,
} from "@frontdesk/client/staff";

/** The subject may come from this message. */
const OPENING_MESSAGE_SEQ = 2;
/** The server emails only to domains in ASCII. */
const MAILABLE_ADDRESS = /^[!-?A-~ß-ž\p{Lo}]+@[\w-]+(\.[\w-]+)+$/u;

export class TicketState {
  reference = "";
  subject = "";
  assignee: Participant | undefined;
  followerIds = new Set<string | undefined>();
  /** Present while the conversation is snoozed. */
  snooze: SnoozedEvent | undefined;
  /** The earliest comes first. */
  dueTimes: DueTime[] = [];
  /** The address to which emails for the visitor go; empty if there is none. */
  emailAddress = "";
  /** The filled fields by name. */
  fields: Record<string, string> = {};
  /** Whether the customer had a verified address when the server last sent the state. */
  isVerified = false;
  /** The conversations that are merged with this one. */
  mergedIds: string[] = [];
  /** The side conversations of its forwards, or the answers of other people to this forward. */
  sideIds: string[] = [];
  /** Present in a side conversation. */
  forwardedFromId: string | undefined;
  /** A side conversation, or another person's answer to one. */
  isWithThirdParty = false;

  getFieldValue(name: string): string {
    return (Object.hasOwn(this.fields, name) && this.fields[name]) || "";
  }

  applyConversationState(state: ConversationState): void {
    this.reference = state.reference ?? this.reference;
    this.subject = state.subject ?? "";
    this.snooze = state.snoozed;
    this.assignee = state.assignee;
    this.followerIds = new Set(state.followerIds);
    this.dueTimes = state.dueTimes ?? [];
    this.emailAddress = state.emailAddress ?? "";
    this.fields = state.fields ?? {};
    this.isVerified = state.addresses?.some(({ verification }) => verification) ?? false;
    this.mergedIds = [];
    this.sideIds = [];
    for (const link of state.links ?? []) this.#applyLink(link);
  }

  /** For events that are newer than the server's state. */
  applyEvent(event: ConversationEvent): void {
    if (event.snoozed) [this.snooze, this.assignee] = [event.snoozed, event.snoozed.assignee];
    if (event.queued || event.movedToInbox || event.assigned || event.resolved)
      this.snooze = undefined;
    if (event.assigned) this.assignee = event.assigned.agent;
    if (event.assigneeChanged) this.assignee = event.assigneeChanged.assignee;
    if (event.released && event.released.reason !== "RELEASED_REASON_AGENT_LOST")
      this.assignee = undefined;
    if (event.followingChanged?.following) this.followerIds.add(event.by?.id);
    else if (event.followingChanged) this.followerIds.delete(event.by?.id);
    if (event.dueTimesChanged) this.dueTimes = event.dueTimesChanged.dueTimes ?? [];
    if (event.resolved) this.dueTimes = [];
    if (event.linked) this.#applyLink(event.linked);
    if (event.messageRemoved?.seq === OPENING_MESSAGE_SEQ) this.subject = "";
    if (event.subjectChanged) this.subject = event.subjectChanged.subject ?? "";
    if (event.fieldsChanged) this.#changeFields(event.fieldsChanged.values ?? {});
    this.#useEmailAddress(event.contactProvided?.email);
    if (!this.emailAddress) this.#useEmailAddress(event.customerIdentified?.customer?.email);
    if (event.recipientsChanged) this.emailAddress = event.recipientsChanged.to ?? "";
    if (event.erased) {
      this.emailAddress = "";
      this.subject = "";
      this.fields = {};
    }
  }

  #applyLink({ kind, conversationId: id = "" }: LinkEntry): void {
    switch (kind) {
      case "LINK_KIND_MERGED_WITH":
      case "LINK_KIND_CONTINUED_IN":
      case "LINK_KIND_CONTINUED_FROM":
        this.mergedIds = [...new Set([...this.mergedIds, id])];
        break;
      case "LINK_KIND_UNMERGED_FROM":
        this.mergedIds = this.mergedIds.filter((known) => known !== id);
        break;
      case "LINK_KIND_FORWARDED_IN":
      case "LINK_KIND_ANSWERED_IN":
        this.sideIds = [...new Set([...this.sideIds, id])];
        break;
      case "LINK_KIND_FORWARDED_FROM":
        this.forwardedFromId = id;
        this.isWithThirdParty = true;
        break;
      case "LINK_KIND_ANSWER_TO":
        this.isWithThirdParty = true;
        break;
      // A conversation with copies has a thread of its own.
      case "LINK_KIND_SPLIT_INTO":
      case "LINK_KIND_SPLIT_FROM":
      case "LINK_KIND_MOVED_TO":
      case "LINK_KIND_MOVED_FROM":
        break;
      default:
        kind satisfies undefined;
    }
  }

  #changeFields(values: Record<string, string>): void {
    const entries = Object.entries({ ...this.fields, ...values });
    this.fields = Object.fromEntries(entries.filter(([, value]) => value !== ""));
  }

  #useEmailAddress(address = ""): void {
    if (MAILABLE_ADDRESS.test(address)) this.emailAddress = address;
  }
}
