// Downloads all entries that match the filter as CSV, also those that the page has not shown.

import { DownloadIcon } from "lucide-preact";
import { useEffect, useRef, useState } from "preact/hooks";
import { saveBlob } from "../../../../ui/files/save-blob";
import { formatCsv } from "../../../../ui/files/spreadsheet-csv";
import { PAGE_LANGUAGE } from "../../../language/page-language";
import { useStaffStore } from "../../../store/use-workspace";
import type { SiteDocument } from "../../document/site-document";
import { Button } from "../../kit";
import { type AuditFilter, toAuditRequest } from "./audit-filter";
import { describeActor, describeEntry, describeRole, type NamedEntry } from "./audit-sentences";
import { t } from "./texts";

const COLUMNS = [
  "time",
  "person",
  "role",
  "sentence",
  "action",
  "subject",
  "networkAddress",
  "details",
] as const;

function toCells(named: NamedEntry, site: SiteDocument) {
  const { entry } = named;
  return [
    // A spreadsheet reads this form as a time.
    entry.at?.slice(0, 19).replace("T", " "),
    describeActor(entry),
    describeRole(entry.actorRole),
    describeEntry(named, site),
    entry.action,
    entry.subject,
    entry.networkAddress,
    entry.details,
  ];
}

export function AuditDownload({ filter, site }: { filter: AuditFilter; site: SiteDocument }) {
  const store = useStaffStore();
  const [loadedCount, setLoadedCount] = useState<number>();
  const running = useRef<AbortController>(null);
  useEffect(() => () => running.current?.abort(), []);

  const download = async ({ signal }: AbortController) => {
    const lines: (string | undefined)[][] = [
      COLUMNS.map((column) => (column === "time" ? `${t("time")} (UTC)` : t(column))),
    ];
    let pageToken: string | undefined;
    do {
      setLoadedCount(lines.length - 1);
      const page = await store.call("ListAuditEntries", { ...toAuditRequest(filter), pageToken });
      if (signal.aborted) return;
      const { entries = [], names = [] } = page;
      lines.push(...entries.map((entry) => toCells({ entry, names }, site)));
      pageToken = page.nextPageToken;
    } while (pageToken);

    const name = ["audit-log", ...Object.values(filter)].filter(Boolean).join("_");
    saveBlob(new Blob([formatCsv(lines, PAGE_LANGUAGE)], { type: "text/csv" }), `${name}.csv`);
  };
  const start = async () => {
    running.current = new AbortController();
    const controller = running.current;
    await store.attempt(() => download(controller));
    setLoadedCount(undefined);
  };

  if (loadedCount !== undefined)
    return (
      <Button onClick={() => running.current?.abort()}>
        {t("stopDownload", { count: loadedCount })}
      </Button>
    );
  return (
    <Button onClick={start}>
      <DownloadIcon /> {t("download")}
    </Button>
  );
}
