// The draft of a first message, and the ways on which it can reach a customer.

import type { ApiRequest, Customer } from "@frontdesk/client/api";
import { createRandomId } from "@frontdesk/client/staff";
import { useEffect, useState } from "preact/hooks";
import { UploadList } from "../../../ui/files/uploads";
import { ChannelIcon, channelTitle, siteChannels } from "../../channels/messengers/site-channels";
import { Button } from "../../kit";
import { isUsedRequestId } from "../../problems/problem-cause";
import { getRecordName } from "../../store/chat/customer-name";
import { isCustomerErased } from "../../store/erased-leftovers";
import type { StaffStore } from "../../store/staff-store";
import { useErasures, useWorkspace } from "../../store/use-workspace";
import { t } from "./texts";

/**
 * Without `email` and `channel`, the message goes to the widget. `name` is an address if the customer
 * has no `ownName`.
 */
type Recipient = Record<
  "customerId" | "name" | "ownName" | "email" | "channel" | "to" | "way",
  string
>;
type Draft = Partial<Recipient & { subject: string; text: string }>;
export type DraftProps = ReturnType<typeof useDraft>;

/** Each customer's page has a draft of its own, and so has the inbox. */
class FirstMessageDraft {
  readonly #store: StaffStore;
  readonly id: string;
  readonly uploads: UploadList;
  fields: Draft = {};
  /** It outlasts an edit, so that the server notices if a lost attempt has arrived. */
  #requestId = "";

  constructor(store: StaffStore, customer: Customer | undefined) {
    this.#store = store;
    this.id = `new:${customer?.customerId ?? "anybody"}`;
    this.uploads = new UploadList({
      contents: store.drafts.contents,
      uploadFile: (file, options) => store.fileTransfer.upload("new", file, options),
      fileRules: () => store.welcome,
      saveDraft: () => this.#save(),
      onChange: () => store.notifyChange(),
    });
    const ways = customer ? listWays(customer) : [];
    if (ways.length === 1) this.fields = { ...ways[0] };
    this.restore();
  }

  restore(): void {
    const { envelope, text, files, requestId } = this.#store.drafts.readDraft(this.id) ?? {};
    this.fields = { ...(envelope ?? { ...this.fields, subject: "" }), text };
    this.#requestId = requestId ?? createRandomId();
    this.uploads.showStoredFiles(files);
  }

  async forgetErasedRecipient(): Promise<void> {
    const { customerId } = this.fields;
    if (!customerId || !(await isCustomerErased(this.#store, customerId))) return;
    if (this.fields.customerId !== customerId) return;
    this.fields = {};
    this.uploads.showStoredFiles();
    this.#save();
  }

  readonly change = (changes: Draft): void => {
    this.fields = { ...this.fields, ...changes };
    this.uploads.stopWaiting();
    this.#save();
  };

  /** Gives false if the draft stays because of its files. Rejects with `HttpError`. */
  readonly send = async (message: ApiRequest<"CreateConversation">): Promise<boolean> => {
    const { uploads } = this;
    if (!uploads.isReady && !(await uploads.waitUntilReady())) return false;

    const attachmentIds = uploads.uploadedAttachments.map(({ id }) => id);
    const request = { ...message, attachmentIds, requestId: this.#requestId };
    const state = await this.#store.call("CreateConversation", request).catch((error) => {
      if (isUsedRequestId(error)) this.#requestId = createRandomId();
      this.#save();
      throw error;
    });
    uploads.takeUploadedFiles();
    this.change({ text: "", subject: "" });
    this.#store.chats.follow(state);
    this.#store.openConversation(state.conversationId);
    return true;
  };

  #save(): void {
    const { text = "", ...envelope } = this.fields;
    this.#store.drafts.replaceDraft({
      conversationId: this.id,
      mode: "reply",
      text,
      envelope,
      files: this.uploads.storedFiles,
      requestId: this.#requestId,
    });
    this.#store.notifyChange();
  }
}

export function useDraft(customer: Customer | undefined) {
  const store = useWorkspace();
  const [draft] = useState(() => new FirstMessageDraft(store, customer));
  useErasures(() => draft.forgetErasedRecipient().catch(() => {}));
  useEffect(() => {
    const followOtherTab = (change: StorageEvent) => {
      if (store.drafts.listChangedDrafts(change).includes(draft.id)) draft.restore();
      store.notifyChange();
    };
    addEventListener("storage", followOtherTab);
    return () => {
      removeEventListener("storage", followOtherTab);
      // The uploads continue when the dialog is opened again.
      draft.uploads.forgetUploads();
    };
  }, []);
  return { draft: draft.fields, change: draft.change, send: draft.send, uploads: draft.uploads };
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

export function RecipientRow({ draft, change }: Pick<DraftProps, "draft" | "change">) {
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
