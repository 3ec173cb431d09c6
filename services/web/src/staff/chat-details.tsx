// The right column: the visitor's details, the tags and the transcript.

import {
  type Consent,
  type Customer,
  type Participant,
  parseTimestampMs,
} from "@frontdesk/client/staff";
import { useState } from "preact/hooks";
import { formatDay, formatTimeOfDay } from "../ui/format";
import { AlertIcon, CloseIcon, DownloadIcon, TagIcon } from "../ui/icons";
import { parseWebAddress } from "../ui/links";
import { saveBlob } from "../ui/save-blob";
import { PAGE_LANGUAGE } from "./page-language";
import type { StaffChat } from "./staff-chat";
import { alarmText, signedMinutesText } from "./staff-notices";
import type { StaffStore } from "./staff-store";

interface ChatDetailsProps {
  store: StaffStore;
  chat: StaffChat;
}

/** The server accepts 64 bytes and 20 tags. */
const MAX_TAG_LENGTH = 21;
const MAX_TAGS = 20;

export function ChatDetails({ store, chat }: ChatDetailsProps) {
  const saveTranscript = (format: "json" | "text") => {
    store.fileTransfer
      .downloadTranscript(chat.id, format)
      .then((blob) => saveBlob(blob, `chat-${chat.id}.${format === "json" ? "json" : "txt"}`))
      .catch(() => store.showToast("The transcript could not be fetched."));
  };
  return (
    <aside class="chat-details" aria-label="About this chat">
      {chat.alarms.length > 0 && (
        <ul class="alarm-list" aria-label="Alarms">
          {chat.alarms.map((kind) => (
            <li key={kind}>
              <AlertIcon /> {alarmText(kind)}
            </li>
          ))}
        </ul>
      )}
      {chat.customer && <VerifiedCustomer customer={chat.customer} />}
      <section aria-label="Visitor">
        <h2>{chat.customer ? "Not verified" : "Visitor"}</h2>
        <dl>
          {!chat.customer?.name && (
            <VisitorDetailRow name="Name" value={chat.visitor.name || "not given"} />
          )}
          <VisitorDetailRow name="E-mail" value={chat.contactDetails?.email ?? ""} />
          <VisitorDetailRow name="Telephone" value={chat.contactDetails?.phone ?? ""} />
          <VisitorDetailRow name="Language" value={languageName(chat.language)} />
          <VisitorDetailRow name="Channel" value={chat.channel} />
          <VisitorDetailRow name="Page" value={chat.startPageUrl} />
          <VisitorDetailRow name="Consent" value={consentText(chat.consent)} />
          <VisitorDetailRow
            name="Started"
            value={
              chat.startedAt > 0
                ? `${formatDay(chat.startedAt, PAGE_LANGUAGE)}, ${formatTimeOfDay(chat.startedAt, PAGE_LANGUAGE)}`
                : ""
            }
          />
          <VisitorDetailRow
            name="Priority"
            value={
              chat.extraPriorityMinutes === 0 ? "" : signedMinutesText(chat.extraPriorityMinutes)
            }
          />
          {unverifiedAttributes(chat).map(([name, value]) => (
            <VisitorDetailRow key={name} name={name} value={value} />
          ))}
        </dl>
      </section>
      <ChatStaffList store={store} chat={chat} />
      <TagEditor store={store} chat={chat} />
      <section>
        <h2>Transcript</h2>
        <div class="transcript-buttons">
          <button type="button" class="secondary" onClick={() => saveTranscript("text")}>
            <DownloadIcon /> Text
          </button>
          <button type="button" class="secondary" onClick={() => saveTranscript("json")}>
            <DownloadIcon /> JSON
          </button>
        </div>
      </section>
    </aside>
  );
}

/** Has a section of its own, because a visitor can give an attribute any name. */
function VerifiedCustomer({ customer }: { customer: Customer }) {
  return (
    <section aria-label="Verified customer">
      <h2>Verified customer</h2>
      <dl>
        <VisitorDetailRow name="Name" value={customer.name ?? ""} />
        <VisitorDetailRow name="E-mail" value={customer.email ?? ""} />
        <VisitorDetailRow name="Customer ID" value={customer.id ?? ""} />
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
function consentText(consent: Consent | undefined): string {
  if (!consent) return "";
  const acceptedAtMs = parseTimestampMs(consent.acceptedAt, -1);
  const acceptedAtText =
    acceptedAtMs > 0
      ? `, ${formatDay(acceptedAtMs, PAGE_LANGUAGE)}, ${formatTimeOfDay(acceptedAtMs, PAGE_LANGUAGE)}`
      : "";
  return `version ${consent.version ?? "?"}${acceptedAtText}`;
}

function languageName(tag: string): string {
  try {
    return tag && (new Intl.DisplayNames(PAGE_LANGUAGE, { type: "language" }).of(tag) ?? tag);
  } catch {
    return tag;
  }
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
  if (chat.isClosed || (!agent && guests.length === 0)) return null;
  const nameOf = (participant: Participant) =>
    participant.id === store.me.id ? "You" : participant.name || "Agent";
  return (
    <section>
      <h2>In this chat</h2>
      <ul class="chat-staff">
        {agent && (
          <li>
            <span>{nameOf(agent)}</span>
            <span class="muted">assigned agent</span>
          </li>
        )}
        {guests.map((guest) => (
          <li key={guest.id}>
            <span>{nameOf(guest)}</span>
            <span class="muted">guest</span>
            {canRemoveGuests && guest.id !== store.me.id && (
              <button
                type="button"
                class="icon-button"
                aria-label={`Remove ${nameOf(guest)} from the chat`}
                title="Remove from the chat"
                onClick={() => void store.actions.removeGuest(chat.id, guest.id)}
              >
                <CloseIcon />
              </button>
            )}
          </li>
        ))}
      </ul>
    </section>
  );
}

function TagEditor({ store, chat }: ChatDetailsProps) {
  const [text, setText] = useState("");
  const addTag = (event: SubmitEvent) => {
    event.preventDefault();
    const tag = text.trim();
    if (!tag || chat.tags.includes(tag) || chat.tags.length >= MAX_TAGS) return;
    setText("");
    void store.actions.setTags(chat.id, [...chat.tags, tag]);
  };
  return (
    <section>
      <h2>Tags</h2>
      <ul class="tags">
        {chat.tags.map((tag) => (
          <li key={tag}>
            {tag}
            {chat.isOpen && (
              <button
                type="button"
                aria-label={`Remove the tag ${tag}`}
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
      {chat.isOpen && (
        <form class="add-tag" onSubmit={addTag}>
          <TagIcon />
          <input
            aria-label="Add a tag"
            placeholder="Add a tag"
            maxLength={MAX_TAG_LENGTH}
            value={text}
            onInput={(event) => setText(event.currentTarget.value)}
          />
        </form>
      )}
    </section>
  );
}
