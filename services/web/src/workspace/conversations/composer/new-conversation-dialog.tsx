// Writes to a customer first: by email, in a messenger, or into a signed-in customer's widget.

import { type Customer, HttpError } from "@frontdesk/client/api";
import { useState } from "preact/hooks";
import { FilePicker } from "../../../ui/files/file-upload";
import { siteChannels } from "../../channels/messengers/site-channels";
import { Dialog, FormDialog, Labeled, LoadFailure, Notice, OptionList } from "../../kit";
import { lazyComponent } from "../../navigation/lazy";
import { isUsedRequestId } from "../../problems/problem-cause";
import { requestErrorText } from "../../problems/request-error-texts";
import { usePagedAnswer } from "../../store/paged-answer";
import { useStaffStore } from "../../store/use-workspace";
import { DialogEditor } from "./dialog-editor";
import { DraftFiles } from "./draft-files";
import {
  type DraftProps,
  listTypedWays,
  listWays,
  RecipientRow,
  useDraft,
  WayIcon,
} from "./first-message-draft";
import { t } from "./texts";

const MessengerStep = lazyComponent(() => import("./first-messenger-message"));

type StepProps = DraftProps & {
  customer?: Customer;
  close(): void;
};

export default function NewConversationDialog(props: { customer?: Customer; close(): void }) {
  const step = { ...props, ...useDraft(props.customer) };
  if (!step.draft.name) return <RecipientStep {...step} />;
  return step.draft.channel ? <MessengerStep {...step} /> : <MessageStep {...step} />;
}

function RecipientStep({ customer, change, close }: StepProps) {
  const [query, setQuery] = useState("");
  const answer = usePagedAnswer("ListCustomers", customer ? undefined : { query, pageSize: 8 });
  // Enter must never choose a result of an earlier search.
  const found = answer.status === "loaded" ? (answer.pages[0]?.customers ?? []) : [];
  const ways = (customer ? [customer] : found).flatMap(listWays);
  if (!ways.some(({ email, to }) => (email || to) === query))
    ways.unshift(...listTypedWays(query, customer?.customerId));
  const takesNumber = siteChannels?.some((channel) => channel.canWriteFirst);
  const options = ways.map((one) => ({
    value: JSON.stringify(one),
    label: one.name,
    hint: one.way !== one.name && one.way,
    leading: <WayIcon {...one} />,
    group: t("newConversation"),
  }));
  return (
    <Dialog title={t("newConversation")} layout="palette" close={close}>
      <OptionList
        label={t("recipient")}
        placeholder={t(takesNumber ? "recipientOrNumberHint" : "recipientHint")}
        options={options}
        isLoading={answer.status === "loading"}
        onSearch={(text) => setQuery(text.trim())}
        onPick={(value) => change(JSON.parse(value))}
      />
      <LoadFailure error={answer.status === "failed"} reload={answer.reload} />
    </Dialog>
  );
}

function useSending({ draft, send }: StepProps) {
  const { customerId, email, subject, text } = draft;
  const [problem, setProblem] = useState("");
  const submit = async () => {
    const kind = email ? "FIRST_MESSAGE_KIND_EMAIL" : "FIRST_MESSAGE_KIND_WIDGET";
    try {
      return await send({ kind, customer: { customerId, email }, subject: email && subject, text });
    } catch (error) {
      const status = error instanceof HttpError && email && !isUsedRequestId(error) && error.status;
      setProblem(t.optional(`emailRejected.${status}`) ?? requestErrorText(error));
      return false;
    }
  };
  return { submit, problem };
}

function MessageStep(props: StepProps) {
  const { draft, change, uploads, close } = props;
  const { email, subject = "", text = "" } = draft;
  const { submit, problem } = useSending(props);
  const lacksEmail = !useStaffStore().welcome?.sendsEmail && !!email;
  return (
    <FormDialog
      title={t("newConversation")}
      layout="wide"
      submitLabel={t("send")}
      canSubmit={text.trim() !== "" && !uploads.hasFailure && uploads.surplus.length === 0}
      keepsInput
      submit={submit}
      close={close}
    >
      <RecipientRow draft={draft} change={change} />
      {!!email && (
        <Labeled label={t("subject")}>
          <input
            autofocus
            required
            maxLength={1_000}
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
