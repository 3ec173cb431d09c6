// The parts of a conversation's state that make it a ticket. Only its `StaffChat` changes them.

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

const GROUPING_LINK = /^(merged_with|continued_in|continued_from)$/;

/** Undefined unless the staff has edited the subject. */
export function readNewSubject({ activity }: ConversationEvent): string | undefined {
  return activity?.kind === "subject_changed" ? (activity.data?.subject ?? "") : undefined;
}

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
    for (const { kind = "", conversationId } of state.links ?? [])
      this.#applyLink(kind.replace("LINK_KIND_", "").toLowerCase(), conversationId);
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
    if (event.activity?.kind === "followed") this.followerIds.add(event.by?.id);
    if (event.activity?.kind === "unfollowed") this.followerIds.delete(event.by?.id);
    if (event.dueTimesChanged) this.dueTimes = event.dueTimesChanged.dueTimes ?? [];
    if (event.resolved) this.dueTimes = [];
    this.#applyLink(event.activity?.kind, event.activity?.data?.conversation_id);
    if (event.messageRemoved?.seq === OPENING_MESSAGE_SEQ) this.subject = "";
    this.subject = readNewSubject(event) ?? this.subject;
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

  #applyLink(kind = "", id = ""): void {
    if (GROUPING_LINK.test(kind)) this.mergedIds = [...new Set([...this.mergedIds, id])];
    if (kind === "unmerged_from") this.mergedIds = this.mergedIds.filter((known) => known !== id);
    if (kind === "forwarded_in" || kind === "answered_in")
      this.sideIds = [...new Set([...this.sideIds, id])];
    if (kind === "forwarded_from") this.forwardedFromId = id;
    this.isWithThirdParty ||= kind === "forwarded_from" || kind === "answer_to";
  }

  #changeFields(values: Record<string, string>): void {
    const entries = Object.entries({ ...this.fields, ...values });
    this.fields = Object.fromEntries(entries.filter(([, value]) => value !== ""));
  }

  #useEmailAddress(address = ""): void {
    if (MAILABLE_ADDRESS.test(address)) this.emailAddress = address;
  }
}
