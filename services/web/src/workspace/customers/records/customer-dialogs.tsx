// Creates and merges customers.

import type { Customer } from "@frontdesk/client/api";
import { useState } from "preact/hooks";
import {
  Avatar,
  bindText,
  Dialog,
  FormDialog,
  Labeled,
  LoadFailure,
  OptionList,
  Switch,
} from "../../kit";
import { navigate, routeHref } from "../../navigation/router";
import { customerCache, getRecordName } from "../../store/chat/customer-name";
import { usePagedAnswer } from "../../store/paged-answer";
import { useCreation } from "../../store/use-creation";
import { useStaffStore } from "../../store/use-workspace";
import { customerErrorText } from "./customer-actions";
import { t } from "./texts";

export interface CustomerDialogProps {
  customer: Customer;
  close(): void;
}

export function NewCustomerDialog({ close }: { close(): void }) {
  const store = useStaffStore();
  const creation = useCreation("CreateCustomer");
  const [values, setValues] = useState({ name: "", email: "", phone: "" });
  const [verified, setVerified] = useState(false);
  const bind = (field: keyof typeof values) =>
    bindText(values[field], (text) => setValues({ ...values, [field]: text }));
  const create = async () => {
    const { email, ...fields } = values;
    const addresses = email ? [{ address: email, verified }] : [];
    const { customerId = "" } = await creation.create({ ...fields, addresses }, (created) =>
      store.call("UpdateCustomer", {
        ...fields,
        customerId: created.customerId,
        expectedVersion: created.version,
        addAddresses: addresses,
        removeAddresses: created.addresses?.filter(
          ({ address }) => address?.toLowerCase() !== email.toLowerCase(),
        ),
        // The person has corrected the address, so it never was this customer's.
        releaseRemovedAddresses: true,
      }),
    );
    navigate(routeHref(["customers", customerId]));
  };
  return (
    <FormDialog
      title={t("newCustomer")}
      submitLabel={t("create")}
      canSubmit={Object.values(values).some((value) => value.trim())}
      submit={create}
      describeError={customerErrorText}
      close={close}
    >
      <Labeled label={t("name")}>
        <input {...bind("name")} autofocus maxLength={80} />
      </Labeled>
      <Labeled label={t("email")}>
        <input {...bind("email")} type="email" />
      </Labeled>
      <Switch label={t("knownAddress")} checked={verified} onChange={setVerified} />
      <Labeled label={t("phone")}>
        <input {...bind("phone")} type="tel" />
      </Labeled>
    </FormDialog>
  );
}

export function MergeDialog({ customer, close }: CustomerDialogProps) {
  const store = useStaffStore();
  const [other, setOther] = useState<Customer>();
  if (!other)
    return (
      <CustomerChooser
        title={t("mergeTitle")}
        label={t("findDuplicate")}
        customer={customer}
        choose={setOther}
        close={close}
      />
    );
  const merge = async () => {
    const request = { customerId: customer.customerId, otherCustomerId: other.customerId };
    customerCache.add(await store.call("MergeCustomer", request), other.customerId);
    store.showToast(t("merged"));
  };
  return (
    <FormDialog
      title={t("mergeTitle")}
      submitLabel={t("merge")}
      submit={merge}
      describeError={customerErrorText}
      close={close}
    >
      <ul class="row-list">
        {[customer, other].map((record) => (
          <li key={record.customerId}>
            <Avatar name={getRecordName(record)} />
            <span class="row-text">
              <strong>{getRecordName(record)}</strong>
              <span class="muted">{listContactDetails(record)}</span>
            </span>
            <span class="badge">{t(record === other ? "duplicate" : "stays")}</span>
          </li>
        ))}
      </ul>
      <p>{t("mergeHelp")}</p>
    </FormDialog>
  );
}

function listContactDetails({ addresses = [], phone, externalId }: Customer): string {
  return [...addresses.map(({ address }) => address), phone, externalId]
    .filter(Boolean)
    .join(" · ");
}

interface CustomerChooserProps {
  title: string;
  label: string;
  /** Before anything is typed, the list has the other records with this one's address or name. */
  customer?: Customer;
  choose(other: Customer | undefined): void;
  close(): void;
}

export function CustomerChooser({
  title,
  label,
  customer = {},
  choose,
  close,
}: CustomerChooserProps) {
  const [typed, setTyped] = useState("");
  const query = typed || customer.addresses?.[0]?.address || customer.name;
  const answer = usePagedAnswer("ListCustomers", { query });
  const others = (answer.pages[0]?.customers ?? []).filter(
    ({ customerId }) => customerId !== customer.customerId,
  );
  const options = others.map((other) => ({
    value: other.customerId ?? "",
    label: getRecordName(other),
    hint: listContactDetails(other),
    leading: <Avatar name={getRecordName(other)} size="sm" />,
  }));
  return (
    <Dialog title={title} layout="palette" close={close}>
      <OptionList
        label={label}
        placeholder={label}
        options={options}
        isLoading={answer.isLoading}
        onSearch={setTyped}
        onPick={(id) => choose(others.find((other) => other.customerId === id))}
      />
      <LoadFailure {...answer} />
    </Dialog>
  );
}
