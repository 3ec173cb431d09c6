// Exports and erases a customer, and shows the records and places that would be left out.

import type { Customer, Leftover } from "@frontdesk/client/api";
import { useState } from "preact/hooks";
import { FormDialog, LoadFailure, Loading, Switch } from "../../kit";
import { navigate, routeHref } from "../../navigation/router";
import { customerCache, getRecordName } from "../../store/chat/customer-name";
import { useQuery, useStaffStore } from "../../store/use-workspace";
import { MarkedAddress } from "../addresses/verification-mark";
import { customerErrorText, exportCustomer } from "./customer-actions";
import type { CustomerDialogProps } from "./customer-dialogs";
import { t } from "./texts";

/** A dry run finds the same records and places for an export as for an erasure. */
function useSelection({ customerId }: Customer) {
  const [includeCustomerIds, setIncluded] = useState<string[]>([]);
  // Later answers lack the included records, but their rows must stay.
  const [related] = useState(() => new Map<string, Customer>());
  const request = { customerId, includeCustomerIds };
  const trial = useQuery("EraseCustomer", { ...request, dryRun: true });
  for (const record of trial.data?.relatedCustomers ?? [])
    related.set(record.customerId ?? "", record);

  const include = (id: string, isOn: boolean) =>
    setIncluded((ids) => (isOn ? [...ids, id] : ids.filter((other) => other !== id)));
  return { request, trial, related, include };
}

function SelectionDetails({ request, trial, related, include }: ReturnType<typeof useSelection>) {
  const leftovers = trial.data?.leftovers ?? [];
  return (
    <>
      {related.size > 0 && <p>{t("relatedHelp")}</p>}
      {[...related].map(([id, record]) => (
        <div key={id} class="related-record">
          <Switch
            label={getRecordName(record)}
            checked={request.includeCustomerIds.includes(id)}
            onChange={(isOn) => include(id, isOn)}
          />
          {record.addresses?.map(({ address, verification }) => (
            <MarkedAddress
              key={address}
              address={address === getRecordName(record) ? "" : address}
              verification={verification}
            />
          ))}
          <a href={routeHref(["customers", id])} target="_blank" rel="noreferrer">
            {t("viewRecord")}
          </a>
        </div>
      ))}
      {trial.isLoading && <Loading rows={2} />}
      {leftovers.length > 0 && <LeftoverList leftovers={leftovers} />}
      <LoadFailure {...trial} />
    </>
  );
}

function LeftoverList({ leftovers }: { leftovers: Leftover[] }) {
  const listNames = (place?: string) =>
    leftovers.filter((one) => one.place === place).map(({ name }) => name || t("notSearched"));
  return (
    <>
      <p>{t("leftoversHelp")}</p>
      <ul class="row-list">
        {[...new Set(leftovers.map(({ place }) => place))].map((place) => (
          <li key={place}>
            <span class="row-text">
              <strong>{t.optional(`place.${place}`) ?? place}</strong>
              <span class="muted">{listNames(place).join(", ")}</span>
            </span>
          </li>
        ))}
      </ul>
    </>
  );
}

export function ExportDialog({ customer, close }: CustomerDialogProps) {
  const store = useStaffStore();
  const selection = useSelection(customer);
  const [includeNotes, setIncludeNotes] = useState(false);
  const references = selection.trial.data?.unexportedReferences?.join(", ");
  return (
    <FormDialog
      title={t("export")}
      canSubmit={Boolean(selection.trial.data)}
      submit={() => exportCustomer(store, { ...selection.request, includeNotes })}
      describeError={customerErrorText}
      close={close}
    >
      <Switch label={t("includeNotes")} checked={includeNotes} onChange={setIncludeNotes} />
      {references && <p>{t("unexportedHelp", { references })}</p>}
      <SelectionDetails {...selection} />
    </FormDialog>
  );
}

export function EraseDialog({ customer, close }: CustomerDialogProps) {
  const store = useStaffStore();
  const selection = useSelection(customer);
  const { request, trial, related } = selection;
  const erase = async () => {
    await store.call("EraseCustomer", request);
    navigate(routeHref(["customers"]), { replace: true });
    const included = request.includeCustomerIds.flatMap((id) => related.get(id) ?? []);
    for (const record of [customer, ...included]) customerCache.remove(record);
    const erasedIds = [request.customerId, ...request.includeCustomerIds];
    store.drafts.removeDrafts(
      ({ envelope }) => !!envelope && erasedIds.includes(envelope.customerId),
    );
    store.showToast(t("erased"));
  };
  const submit = () => {
    const erasing = erase();
    store.erasures.ownErasure = erasing;
    return erasing;
  };
  const counts = trial.data && {
    conversations: t("conversationCount", { count: trial.data.conversationCount ?? 0 }),
    files: t("fileCount", { count: trial.data.attachmentCount ?? 0 }),
  };
  return (
    <FormDialog
      title={t("eraseTitle", { name: getRecordName(customer) })}
      submitLabel={t("erase")}
      danger
      canSubmit={Boolean(counts)}
      submit={submit}
      describeError={customerErrorText}
      close={close}
    >
      <SelectionDetails {...selection} />
      {counts && <p>{t("eraseHelp", counts)}</p>}
    </FormDialog>
  );
}
