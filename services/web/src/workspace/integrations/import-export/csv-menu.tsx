// The menu with which an administrator imports and exports customers or companies as a table,
// and the button that imports canned replies.

import type { ImportRecord } from "@frontdesk/client/api";
import { DownloadIcon, UploadIcon } from "lucide-preact";
import { useState } from "preact/hooks";
import { saveBlob } from "../../../ui/files/save-blob";
import { formatCsv } from "../../../ui/files/spreadsheet-csv";
import { Button, Menu } from "../../kit";
import { PAGE_LANGUAGE } from "../../language/page-language";
import { lazyComponent } from "../../navigation/lazy";
import type { StaffStore } from "../../store/staff-store";
import { useStaffStore } from "../../store/use-workspace";
import { type CsvKind, recordsToLines } from "./csv-records";
import { exportPages } from "./record-calls";
import { t } from "./texts";

const CsvImportDialog = lazyComponent(() => import("./csv-import-dialog"));

async function loadRecords(store: StaffStore, kind: "CUSTOMERS" | "COMPANIES") {
  const records: ImportRecord[] = [];
  for await (const page of exportPages(store, `RECORD_KIND_${kind}`))
    records.push(...(page.records ?? []));
  return records;
}

async function downloadCsv(store: StaffStore, kind: CsvKind) {
  store.showToast(t("preparing"));
  const companies = await loadRecords(store, "COMPANIES");
  const records = kind === "companies" ? companies : await loadRecords(store, "CUSTOMERS");

  // People know a company by its name, which an import takes too.
  const names = new Map(companies.map(({ company }) => [company?.externalId, company?.name]));
  for (const { customer } of records)
    if (customer?.companyExternalId)
      customer.companyExternalId =
        names.get(customer.companyExternalId) ?? customer.companyExternalId;

  const csv = formatCsv(recordsToLines(kind, records), PAGE_LANGUAGE);
  saveBlob(new Blob([csv], { type: "text/csv" }), `${kind}.csv`);
}

export function CsvMenu({ kind, onImported }: { kind: CsvKind; onImported(): void }) {
  const store = useStaffStore();
  const [isImporting, setImporting] = useState(false);
  if (!store.isAdministrator) return null;

  const download = () => store.attempt(() => downloadCsv(store, kind));
  const items = [
    { label: t("importCsv"), Icon: UploadIcon, run: () => setImporting(true) },
    { label: t("exportCsv"), Icon: DownloadIcon, run: download },
  ];
  const close = () => {
    setImporting(false);
    onImported();
  };
  return (
    <>
      <Menu label={t("csvMenu")} class="secondary" items={items}>
        {t("csvMenu")}
      </Menu>
      {isImporting && <CsvImportDialog kind={kind} close={close} />}
    </>
  );
}

export function ImportRepliesButton({ onImported }: { onImported(): void }) {
  const [isImporting, setImporting] = useState(false);
  const close = () => {
    setImporting(false);
    onImported();
  };
  return (
    <>
      <Button onClick={() => setImporting(true)}>
        <UploadIcon /> {t("importCsv")}
      </Button>
      {isImporting && <CsvImportDialog kind="replies" close={close} />}
    </>
  );
}
