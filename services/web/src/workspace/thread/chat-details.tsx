// The right column: the ticket, the visitor's details, the tags and the transcript.

import {
  type Consent,
  type Participant,
  parseTimestampMs,
  type SignedCustomer,
} from "@frontdesk/client/staff";
import type { ComponentChildren } from "preact";
import { useMemo, useState } from "preact/hooks";
import { IconButton } from "../../ui/buttons";
import { formatDay, formatTimeOfDay } from "../../ui/format";
import { AlertIcon, CloseIcon, InfoIcon, TagIcon } from "../../ui/icons";
import { parseWebAddress } from "../../ui/links";
import { useCurrentTime } from "../../ui/observable-store";
import { BlockVisitorButton } from "../account/block-visitor";
import { AgentAvatar } from "../agents/agent-avatar";
import { Dialog } from "../dialog";
import { PAGE_LANGUAGE } from "../page-language";
import type { ChatProps } from "../store/chat-props";
import type { StaffChat } from "../store/staff-chat";
import { t } from "../texts";
import { TicketDetails } from "../tickets/ticket-details";
import { alarmText, languageName } from "./staff-notices";
import { TranscriptDownload } from "./transcript-download";

interface ChatDetailsProps extends ChatProps {
  /** Further sections of the page. */
  children?: ComponentChildren;
}

/** The server accepts 64 bytes and 20 tags. */
const MAX_TAG_LENGTH = 21;
const MAX_TAGS = 20;

/** Opens the details as a drawer, where the window has no room for their column. */
export function ChatDetailsButton({ store, chat, children }: ChatDetailsProps) {
  const [isOpen, setOpen] = useState(false);
  return (
    <>
      <IconButton
        Icon={InfoIcon}
        class="icon-button details-button"
        label={t("aboutChat")}
        onClick={() => setOpen(true)}
      />
      {isOpen && (
        <Dialog title={t("aboutChat")} layout="drawer" close={() => setOpen(false)}>
          <ChatDetails store={store} chat={chat}>
            {children}
          </ChatDetails>
        </Dialog>
      )}
    </>
  );
}

export function ChatDetails({ store, chat, children }: ChatDetailsProps) {
  useCurrentTime(20_000);
  const now = store.serverTimeMs();
  const localTime = useMemo(
    () => localTimeText(chat.timeZone, now),
    [chat.timeZone, Math.floor(now / 60_000)],
  );
  return (
    <aside class="chat-details" aria-label={t("aboutChat")}>
      {chat.alarms.length > 0 && (
        <ul class="alarm-list" aria-label={t("alarms")}>
          {chat.alarms.map((kind) => (
            <li key={kind}>
              <AlertIcon /> {alarmText(kind)}
            </li>
          ))}
        </ul>
      )}
      <TicketDetails store={store} chat={chat} />
      {chat.customer && <VerifiedCustomer customer={chat.customer} />}
      <section aria-label={t("visitor")}>
        <h2>{chat.customer ? t("notVerified") : t("visitor")}</h2>
        <dl>
          {!chat.customer?.name && (
            <VisitorDetailRow name={t("name")} value={chat.visitor.name || t("notGiven")} />
          )}
          <VisitorDetailRow name={t("email")} value={chat.contactDetails?.email ?? ""} />
          <VisitorDetailRow name={t("telephone")} value={chat.contactDetails?.phone ?? ""} />
          <VisitorDetailRow name={t("language")} value={languageName(chat.language)} />
          <VisitorDetailRow name={t("localTime")} value={localTime} />
          <VisitorDetailRow name={t("channel")} value={chat.channel} />
          <VisitorDetailRow name={t("page")} value={chat.startPageUrl} />
          <VisitorDetailRow name={t("consent")} value={consentText(chat.consent, now)} />
          <VisitorDetailRow name={t("started")} value={dayAndTimeText(chat.startedAt, now)} />
          {unverifiedAttributes(chat).map(([name, value]) => (
            <VisitorDetailRow key={name} name={name} value={value} />
          ))}
        </dl>
      </section>
      {children}
      <ChatStaffList store={store} chat={chat} />
      <TagEditor store={store} chat={chat} />
      <TranscriptDownload store={store} chat={chat} />
      <BlockVisitorButton store={store} chat={chat} />
    </aside>
  );
}

/** Has a section of its own, because a visitor can give an attribute any name. */
function VerifiedCustomer({ customer }: { customer: SignedCustomer }) {
  return (
    <section aria-label={t("verifiedCustomer")}>
      <h2>{t("verifiedCustomer")}</h2>
      <dl>
        <VisitorDetailRow name={t("name")} value={customer.name ?? ""} />
        <VisitorDetailRow name={t("email")} value={customer.email ?? ""} />
        <VisitorDetailRow name={t("customerId")} value={customer.id ?? ""} />
        {Object.entries(customer.attributes ?? {}).map(([name, value]) => (
          <VisitorDetailRow key={name} name={name} value={value} />
        ))}
      </dl>
    </section>
  );
}

function unverifiedAttributes({ attributes, customer }: StaffChat): [string, string][] {
  const verified = customer?.attributes ?? {};
  return Object.entries(attributes).filter(([name]) => !Object.hasOwn(verified, name));
}

/** The version of the consent text and the time of the consent. */
function consentText(consent: Consent | undefined, now: number): string {
  if (!consent) return "";
  const acceptedAt = dayAndTimeText(parseTimestampMs(consent.acceptedAt, 0), now);
  const version = t("consentVersion", { version: consent.version ?? "?" });
  return [version, acceptedAt].filter(Boolean).join(", ");
}

/** "Sat 14:05 · India Standard Time". */
function localTimeText(timeZone: string, now: number): string {
  if (!timeZone) return "";
  const format = (options: Intl.DateTimeFormatOptions) =>
    new Intl.DateTimeFormat(PAGE_LANGUAGE, { timeZone, ...options });
  try {
    const time = format({ weekday: "short", hour: "2-digit", minute: "2-digit" }).format(now);
    const zoneParts = format({ timeZoneName: "longGeneric" }).formatToParts(now);
    return `${time} · ${zoneParts.find(({ type }) => type === "timeZoneName")?.value}`;
  } catch {
    // The server may know zones that this browser does not.
    return timeZone;
  }
}

function dayAndTimeText(timeMs: number, now: number): string {
  if (timeMs <= 0) return "";
  return `${formatDay(timeMs, PAGE_LANGUAGE, now)}, ${formatTimeOfDay(timeMs, PAGE_LANGUAGE)}`;
}

function VisitorDetailRow({ name, value }: { name: string; value: string }) {
  if (!value) return null;
  const href = parseWebAddress(value);
  return (
    <div>
      <dt>{name}</dt>
      <dd dir="auto">
        {href ? (
          <a href={href} target="_blank" rel="noopener noreferrer nofollow">
            {value}
          </a>
        ) : (
          value
        )}
      </dd>
    </div>
  );
}

/** The staff in the conversation: the assigned agent and the guests, who can be removed. */
function ChatStaffList({ store, chat }: ChatDetailsProps) {
  const { agent, guests } = chat;
  const canRemoveGuests = chat.role === "assignee" || store.isSupervisor;
  if (chat.isResolved || (!agent && guests.length === 0)) return null;
  const nameOf = (participant: Participant) =>
    participant.id === store.me.id ? t("you") : participant.name || t("agent");
  return (
    <section>
      <h2>{t("inThisChat")}</h2>
      <ul class="chat-staff">
        {agent && (
          <li>
            <AgentAvatar store={store} agent={agent} />
            <span>{nameOf(agent)}</span>
            <span class="muted">{t("assignedAgent")}</span>
          </li>
        )}
        {guests.map((guest) => (
          <li key={guest.id}>
            <AgentAvatar store={store} agent={guest} />
            <span>{nameOf(guest)}</span>
            <span class="muted">{t("guest")}</span>
            {canRemoveGuests && guest.id !== store.me.id && (
              <IconButton
                Icon={CloseIcon}
                label={t("removeGuest", { name: nameOf(guest) })}
                title={t("removeFromChat")}
                onClick={() => void store.actions.removeGuest(chat.id, guest.id)}
              />
            )}
          </li>
        ))}
      </ul>
    </section>
  );
}

function TagEditor({ store, chat }: ChatDetailsProps) {
  const [text, setText] = useState("");
  const canEdit = chat.isOpen && !chat.isReadOnly;
  const addTag = (event: SubmitEvent) => {
    event.preventDefault();
    const tag = text.trim();
    if (!tag || chat.tags.includes(tag) || chat.tags.length >= MAX_TAGS) return;
    setText("");
    void store.actions.setTags(chat.id, [...chat.tags, tag]);
  };
  return (
    <section>
      <h2>{t("tags")}</h2>
      <ul class="tags">
        {chat.tags.map((tag) => (
          <li key={tag}>
            {tag}
            {canEdit && (
              <button
                type="button"
                aria-label={t("removeTag", { tag })}
                onClick={() =>
                  void store.actions.setTags(
                    chat.id,
                    chat.tags.filter((other) => other !== tag),
                  )
                }
              >
                <CloseIcon />
              </button>
            )}
          </li>
        ))}
      </ul>
      {canEdit && (
        <form class="add-tag icon-field" onSubmit={addTag}>
          <TagIcon />
          <input
            aria-label={t("addTag")}
            placeholder={t("addTag")}
            maxLength={MAX_TAG_LENGTH}
            value={text}
            onInput={(event) => setText(event.currentTarget.value)}
          />
        </form>
      )}
    </section>
  );
}
