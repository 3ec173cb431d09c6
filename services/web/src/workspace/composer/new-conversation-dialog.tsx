// Writes to a customer first: by mail, or into the widget of a customer who signs in.

import { type Customer, HttpError } from "@frontdesk/client/api";
import { decodeString, listDecoder, messageDecoder } from "@frontdesk/client/decode";
import { createRandomId } from "@frontdesk/client/staff";
import { MailIcon, MessageCircleIcon } from "lucide-preact";
import { useState } from "preact/hooks";
import { readStoredJson, writeStoredJson } from "../../ui/browser-storage";
import { FilePicker } from "../../ui/file-upload";
import { UploadList } from "../../ui/uploads";
import { Button, Dialog, FormDialog, Labeled, LoadFailure, Notice, OptionList } from "../kit";
import { requestErrorText } from "../problems/request-error-texts";
import { getRecordName } from "../store/customer-name";
import { usePagedAnswer } from "../store/paged-answer";
import { useStaffStore, useWorkspace } from "../store/use-workspace";
import { DialogEditor } from "./dialog-editor";
import { DraftFiles } from "./draft-files";
import { t } from "./texts";

/** `openedFor` is the customer on whose page the draft began. Without `email` it goes to the widget. */
const DRAFT_FIELDS = [
  "openedFor",
  "customerId",
  "name",
  "email",
  "way",
  "subject",
  "text",
  "requestId",
] as const;
const decodeDrafts = listDecoder(
  messageDecoder(Object.fromEntries(DRAFT_FIELDS.map((name) => [name, decodeString]))),
);

type Draft = Partial<Record<(typeof DRAFT_FIELDS)[number], string>>;
type Recipient = Required<Pick<Draft, "customerId" | "name" | "email" | "way">>;
type StepProps = ReturnType<typeof useDraft> & {
  customer?: Customer;
  uploads: UploadList;
  close(): void;
};

export default function NewConversationDialog(props: { customer?: Customer; close(): void }) {
  const store = useWorkspace();
  const [uploads] = useState(
    () =>
      new UploadList(
        (file, options) => store.fileTransfer.upload("new", file, options),
        () => store.notifyChange(),
        () => store.welcome,
      ),
  );
  const step = { ...props, ...useDraft(props.customer), uploads };
  return step.draft.name ? <MessageStep {...step} /> : <RecipientStep {...step} />;
}

/** The tab keeps a text through Esc, a reload and an expired sign-in. */
function useDraft(customer: Customer | undefined) {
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

function listWays(customer: Customer): Recipient[] {
  const { customerId = "", addresses = [], externalId } = customer;
  const ways = addresses
    .filter(({ channel = "email" }) => channel === "email")
    .map(({ address: email = "", verified }) => ({
      email,
      way: verified ? email : t("claimedAddress", { email }),
    }));
  if (externalId) ways.push({ email: "", way: t("inWidget") });
  return ways.map((way) => ({ ...way, customerId, name: getRecordName(customer) }));
}

function RecipientStep({ customer, change, close }: StepProps) {
  const [query, setQuery] = useState("");
  const answer = usePagedAnswer("ListCustomers", customer ? undefined : { query, pageSize: 8 });
  // Enter must never choose a result of an earlier search.
  const found = answer.status === "loaded" ? (answer.pages[0]?.customers ?? []) : [];
  const ways = (customer ? [customer] : found).flatMap(listWays);
  if (/^\S+@\S+\.\S+$/.test(query) && !ways.some(({ email }) => email === query))
    ways.unshift({ customerId: customer?.customerId ?? "", name: query, email: query, way: "" });
  const options = ways.map((one) => ({
    value: JSON.stringify(one),
    label: one.name,
    hint: one.way !== one.name && one.way,
    leading: one.email ? <MailIcon /> : <MessageCircleIcon />,
    group: t("newConversation"),
  }));
  return (
    <Dialog title={t("newConversation")} layout="palette" close={close}>
      <OptionList
        label={t("recipient")}
        placeholder={t("recipientHint")}
        options={options}
        isLoading={answer.status === "loading"}
        onSearch={(text) => setQuery(text.trim())}
        onPick={(value) => change(JSON.parse(value))}
      />
      <LoadFailure error={answer.status === "failed"} reload={answer.reload} />
    </Dialog>
  );
}

function useSending({ draft, change, uploads }: Omit<StepProps, "close">) {
  const store = useStaffStore();
  const { customerId, email, subject, text, requestId } = draft;
  const [problem, setProblem] = useState("");
  const submit = async () => {
    const kind = email ? "FIRST_MESSAGE_KIND_EMAIL" : "FIRST_MESSAGE_KIND_WIDGET";
    const message = { customer: { customerId, email }, subject: email && subject, text, requestId };
    const attachmentIds = uploads.uploadedAttachments.map((file) => file.id);
    try {
      const state = await store.call("CreateConversation", { kind, ...message, attachmentIds });
      change({ text: "" });
      store.chats.follow(state);
      store.openConversation(state.conversationId);
      return true;
    } catch (error) {
      const status = error instanceof HttpError && email && error.status;
      setProblem(t.optional(`emailRejected.${status}`) ?? requestErrorText(error));
      return false;
    }
  };
  return { submit, problem };
}

function MessageStep({ draft, change, uploads, close }: StepProps) {
  const { name, email, subject = "", text = "" } = draft;
  const { submit, problem } = useSending({ draft, change, uploads });
  const lacksEmail = !useStaffStore().welcome?.sendsEmail && !!email;
  return (
    <FormDialog
      title={t("newConversation")}
      layout="wide"
      submitLabel={t("send")}
      canSubmit={text.trim() !== "" && !uploads.isUploading}
      submit={submit}
      close={close}
    >
      <div class="first-recipient cluster">
        {email ? <MailIcon /> : <MessageCircleIcon />}
        <span class="row-text">
          <strong>{name}</strong>
          {draft.way !== name && <span class="muted">{draft.way}</span>}
        </span>
        <Button class="ghost small" onClick={() => change({ name: "" })}>
          {t("changeRecipient")}
        </Button>
      </div>
      {!!email && (
        <Labeled label={t("subject")}>
          <input
            autofocus
            required
            maxLength={200}
            value={subject}
            onInput={(event) => change({ subject: event.currentTarget.value })}
          />
        </Labeled>
      )}
      <DialogEditor text={text} takesFocus={!email} onInput={(text) => change({ text })}>
        <DraftFiles uploads={uploads} />
        <div class="cluster">
          <FilePicker label={t("attachFile")} addFiles={(files) => uploads.addFiles(files ?? [])} />
          <p class="field-help grow">{t("firstMessageHint")}</p>
        </div>
      </DialogEditor>
      {(problem || lacksEmail) && (
        <Notice tone={problem ? "bad" : "warning"}>{problem || t("emailRejected.409")}</Notice>
      )}
    </FormDialog>
  );
}
