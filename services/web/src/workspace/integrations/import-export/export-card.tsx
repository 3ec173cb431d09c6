// Downloads the whole site as a ZIP file, with the same content as `frontdesk ctl export`.

import { downloadZip } from "client-zip";
import { DownloadIcon } from "lucide-preact";
import { useState } from "preact/hooks";
import { saveBlob } from "../../../ui/files/save-blob";
import { Button, Card, Notice } from "../../kit";
import type { StaffStore } from "../../store/staff-store";
import { useStaffStore } from "../../store/use-workspace";
import { exportFile, exportPages } from "./record-calls";
import { t } from "./texts";

const KINDS = ["COMPANIES", "CUSTOMERS", "CANNED_REPLIES", "ARTICLES", "CONVERSATIONS"] as const;

type ExportProgress = { records: number; files: number };

/** A browser keeps large blobs on its disk. */
async function collectEntries(store: StaffStore, report: (progress: ExportProgress) => void) {
  const { yaml = "" } = await store.call("GetConfiguration", {});
  const files = new Map<string, Blob>();
  const lines: Blob[] = [];
  const omissions: string[] = [];
  let recordCount = 0;
  let format = 1;

  for (const kind of KINDS) {
    for await (const page of exportPages(store, `RECORD_KIND_${kind}`)) {
      const { records = [], fileIds = {}, leftOut = [] } = page;
      format = Math.max(format, page.format ?? 1);
      omissions.push(...leftOut);
      lines.push(new Blob(records.map((record) => `${JSON.stringify(record)}\n`)));
      for (const [path, id] of Object.entries(fileIds)) {
        const content = await exportFile(store, id);
        if (content) files.set(path, content);
        else omissions.push(`${path}: it was deleted, or the virus scanner has blocked it`);
      }
      recordCount += records.length;
      report({ records: recordCount, files: files.size });
    }
  }

  files.set("site.yaml", new Blob([yaml])).set("records.jsonl", new Blob(lines));
  files.set("export.json", new Blob([`${JSON.stringify({ format })}\n`]));
  files.set("left-out.txt", new Blob(omissions.map((line) => `${line}\n`)));
  return [...files].map(([name, input]) => ({ name, input }));
}

export function ExportCard() {
  const store = useStaffStore();
  const [progress, setProgress] = useState<ExportProgress>();
  const download = async () => {
    setProgress({ records: 0, files: 0 });
    await store.attempt(async () => {
      const zip = await downloadZip(await collectEntries(store, setProgress)).blob();
      saveBlob(zip, `frontdesk-${new Date().toJSON().slice(0, 10)}.zip`);
    });
    setProgress(undefined);
  };

  return (
    <Card
      title={t("exportTitle")}
      description={t("exportHelp")}
      actions={
        <Button class="secondary" disabled={Boolean(progress)} onClick={download}>
          <DownloadIcon /> {t("exportSite")}
        </Button>
      }
    >
      {progress && <Notice>{t("exportProgress", progress)}</Notice>}
    </Card>
  );
}
