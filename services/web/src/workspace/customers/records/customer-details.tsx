// A customer's record, edited in place. The customer's page and the inbox both show it.

import type { Customer, CustomerAddress } from "@frontdesk/client/api";
import {
  BadgeCheckIcon,
  CircleHelpIcon,
  PlusIcon,
  ReplyIcon,
  Trash2Icon,
  UserRoundXIcon,
} from "lucide-preact";
import { useState } from "preact/hooks";
import { channelTitle } from "../../channels/messengers/site-channels";
import { Form, FormDialog, Labeled, Menu, Popover, Segments } from "../../kit";
import { Property } from "../../kit/property";
import { useStaffStore } from "../../store/use-workspace";
import { VerificationMark } from "../addresses/verification-mark";
import { CompanyProperty } from "./company-property";
import { type CustomerEdits, saveCustomer } from "./customer-actions";
import {
  ATTRIBUTE_KINDS,
  type AttributeKind,
  formatAttribute,
  getAttributeKind,
  parseAttribute,
} from "./customer-attributes";
import { EditableProperty, InlineField } from "./property-rows";
import { t } from "./texts";

type Save = (edits: CustomerEdits) => Promise<boolean>;

const INPUT_TYPES = {
  text: "text",
  number: "number",
  flag: "text",
  time: "datetime-local",
} as const;
const FLAG_CHOICES = [
  ["true", t("yes")],
  ["false", t("no")],
  ["", "–"],
] as const;

interface CustomerDetailsProps {
  id: string;
  customer: Customer;
  /** The open conversation. Only it takes a corrected address. */
  conversationId?: string;
}

export function CustomerDetails({ id, customer, conversationId = "" }: CustomerDetailsProps) {
  const store = useStaffStore();
  const save: Save = (edits) => saveCustomer(store, id, { conversationId, ...edits });
  const isBesideThread = conversationId !== "";
  const rowOptions = { isBesideThread, mayConfirm: isBesideThread && store.isSupervisor };
  const bind = (field: "name" | "phone" | "externalId" | "note") => ({
    label: t(field),
    value: customer[field],
    placeholder: t("add"),
    save: (value: string) => save({ [field]: value }),
  });
  const emails = customer.addresses?.filter(({ channel }) => channel === "email") ?? [];
  const ticket = store.chats.get(conversationId)?.ticket;
  // A verified conversation stays with its owner's address.
  const mayTakeReplies = ({ address }: CustomerAddress) =>
    Boolean(ticket && !ticket.isVerified && ticket.emailAddress.toLowerCase() !== address);
  const others = customer.addresses?.filter(({ channel }) => channel !== "email");
  // Empty rows would push the cards off the screen, and the customer's page has them all.
  const showsRow = (value: unknown) => Boolean(value) || !isBesideThread;
  return (
    <fieldset class="customer-details" disabled={!store.mayEdit}>
      <dl class="properties">
        <EditableProperty {...bind("name")} maxLength={80} />
        <Property name={t("email")}>
          {emails.map((address) => (
            <AddressRow
              key={address.address}
              address={address}
              save={save}
              mayTakeReplies={mayTakeReplies(address)}
              {...rowOptions}
            />
          ))}
          <InlineField
            label={t("addAddress")}
            placeholder={t(emails.length ? "addAnother" : "add")}
            value=""
            save={async (address) => !address || save({ addAddresses: [{ address }] })}
          />
        </Property>
        {others?.map((address) => (
          <Property
            key={`${address.channel} ${address.address}`}
            name={channelTitle(address.channel)}
          >
            <AddressRow address={address} save={save} {...rowOptions} />
          </Property>
        ))}
        {showsRow(customer.phone) && (
          <Property name={t("phone")}>
            <div class="customer-phone">
              <InlineField {...bind("phone")} type="tel" />
              {customer.phone && !isBesideThread && <VerificationMark />}
            </div>
          </Property>
        )}
        {showsRow(customer.company) && (
          <CompanyProperty customer={customer} choose={(companyId) => save({ companyId })} />
        )}
        {showsRow(customer.externalId) && <EditableProperty {...bind("externalId")} />}
        <AttributeRows record={customer} save={save} />
      </dl>
      {!isBesideThread && <AddAttribute save={save} />}
      <InlineField
        {...bind("note")}
        draftOf={{ customerId: customer.customerId ?? id }}
        type="lines"
        placeholder={t("noteHint")}
      />
      {customer.company?.note && (
        <p class="company-note" dir="auto">
          <strong>{customer.company.name}</strong> {customer.company.note}
        </p>
      )}
    </fieldset>
  );
}

type SaveAttributes = (edits: Pick<Customer, "attributes">) => Promise<boolean>;

export function AttributeRows({
  record,
  save,
}: {
  record: Pick<Customer, "attributes">;
  save: SaveAttributes;
}) {
  const attributes = Object.entries(record.attributes ?? {}).sort(([a], [b]) => a.localeCompare(b));
  return (
    <>
      {attributes.map(([name, attribute]) => {
        const kind = getAttributeKind(attribute);
        return (
          <EditableProperty
            key={`${kind} ${name}`}
            label={name}
            value={formatAttribute(attribute)}
            type={INPUT_TYPES[kind]}
            choices={kind === "flag" ? FLAG_CHOICES : undefined}
            save={(text) => save({ attributes: { [name]: parseAttribute(kind, text) } })}
          />
        );
      })}
    </>
  );
}

export function AddAttribute({ save }: { save: SaveAttributes }) {
  return (
    <Popover
      label={t("addAttribute")}
      trigger={t("addAttribute")}
      Icon={PlusIcon}
      class="ghost small muted"
    >
      {(close) => <AttributeForm save={save} close={close} />}
    </Popover>
  );
}

interface AddressRowProps {
  address: CustomerAddress;
  save: Save;
  /** A confirmation opens the record to the limited agents of the open conversation. */
  mayConfirm: boolean;
  /** There only a claimed address has a mark, so that the normal case is silent. */
  isBesideThread: boolean;
  /** The open conversation's replies go elsewhere, and may go here instead. */
  mayTakeReplies?: boolean;
}

function AddressRow(props: AddressRowProps) {
  const { address, save, mayConfirm, isBesideThread, mayTakeReplies } = props;
  const { verified = false } = address;
  const [asked, setAsked] = useState<"removeAddress" | "releaseAddress">();
  const remove = { removeAddresses: [address] };
  // No conversation takes another address in place of a released one.
  const release = { ...remove, releaseRemovedAddresses: true, conversationId: "" };
  const toggleVerified = {
    ...(verified && remove),
    addAddresses: [{ ...address, verified: !verified }],
  };
  const confirmation = {
    label: t("confirmSender"),
    Icon: BadgeCheckIcon,
    run: () => save({ addAddresses: [address] }),
  };
  const redirection = {
    label: t("sendRepliesHere"),
    Icon: ReplyIcon,
    run: () => save({ addAddresses: [{ address: address.address }] }),
  };
  const releaseItem = {
    label: t("releaseAddress"),
    Icon: UserRoundXIcon,
    run: () => setAsked("releaseAddress"),
  };
  return (
    <div class="customer-address">
      {allowBreaksInAddress(address.address)}
      {!(isBesideThread && address.verification) && (
        <VerificationMark verification={address.verification} />
      )}
      <Menu
        label={t("addressActions", { address: address.address ?? "" })}
        class="icon-button small"
        items={[
          ...(mayTakeReplies ? [redirection] : []),
          ...(mayConfirm && verified && address.channel === "email" ? [confirmation] : []),
          {
            label: t(verified ? "markClaimed" : "markVerified"),
            Icon: verified ? CircleHelpIcon : BadgeCheckIcon,
            run: () => save(toggleVerified),
          },
          ...(verified ? [releaseItem] : []),
          {
            label: t("removeAddress"),
            Icon: Trash2Icon,
            danger: true,
            run: () => setAsked("removeAddress"),
          },
        ]}
      />
      {asked && (
        <FormDialog
          title={address.address ?? ""}
          submitLabel={t(asked)}
          danger
          submit={() => save(asked === "releaseAddress" ? release : remove)}
          close={() => setAsked(undefined)}
        >
          <p>{t(asked === "releaseAddress" ? "releaseAddressWarning" : "removeAddressWarning")}</p>
        </FormDialog>
      )}
    </div>
  );
}

function AttributeForm({ save, close }: { save: SaveAttributes; close(): void }) {
  const [kind, setKind] = useState<AttributeKind>("text");
  const submit = async (form: FormData) => {
    const attribute = parseAttribute(kind, `${form.get("value")}`);
    if (await save({ attributes: { [`${form.get("name")}`.trim()]: attribute } })) close();
  };
  const kinds = ATTRIBUTE_KINDS.map((value) => ({ value, label: t(`kind.${value}`) }));
  return (
    <Form class="stack" submit={submit}>
      <Labeled label={t("attribute")}>
        <input name="name" required maxLength={64} autocomplete="off" />
      </Labeled>
      <Segments label={t("kind")} value={kind} options={kinds} onChange={setKind} />
      <Labeled label={t("value")}>
        {kind === "flag" ? (
          <select name="value">
            <option value="true">{t("yes")}</option>
            <option value="false">{t("no")}</option>
          </select>
        ) : (
          <input name="value" type={INPUT_TYPES[kind] as "text"} step="any" required />
        )}
      </Labeled>
      <button type="submit" class="primary">
        {t("save")}
      </button>
    </Form>
  );
}

/** A line breaks only before an @ or a dot. A longer word is cut, and the tooltip has it whole. */
export function allowBreaksInAddress(address: string | undefined) {
  if (!address) return undefined;
  const showWords = (part: string) =>
    part.split(/(?=\.)/).map((word, index) => (
      <span key={index} class="truncated">
        {word}
      </span>
    ));
  return (
    <bdi class="address-words" title={address}>
      {address.split(/(?=@)/).map((part, index) => (
        <span key={index}>{showWords(part)}</span>
      ))}
    </bdi>
  );
}
