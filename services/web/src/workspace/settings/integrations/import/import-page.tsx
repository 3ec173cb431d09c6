// Settings › Import: the imports from other desks, and the way out.

import "./import.css";
import type { ImportLogin } from "@frontdesk/client/api";
import { useState } from "preact/hooks";
import { ExportCard } from "../../../integrations/import-export/export-card";
import { useQuery } from "../../../store/use-workspace";
import { Button, Card, LoadFailure, Page } from "../../kit";
import { IMPORT_SOURCES } from "./import-sources";
import { JobCard } from "./job-card";
import { StartDialog } from "./start-dialog";
import { t } from "./texts";

const POLL_INTERVAL_MS = 2_000;

export default function ImportPage() {
  const list = useQuery("ListImports", {}, { intervalMs: POLL_INTERVAL_MS });
  const [chosen, choose] = useState<ImportLogin>();
  return (
    <Page title={t("title")} description={t("description")}>
      <LoadFailure {...list} />
      {list.data?.imports?.map((job) => (
        <JobCard
          key={job.importId}
          job={job}
          reload={list.reload}
          runAgain={() => choose(job.login)}
        />
      ))}
      <Card title={t("choose")} description={t("chooseHelp")}>
        <div class="import-tiles">
          {IMPORT_SOURCES.map(({ name, login }) => (
            <Button key={name} onClick={() => choose(login)}>
              {name}
            </Button>
          ))}
        </div>
      </Card>
      <ExportCard />
      {chosen && (
        <StartDialog initial={chosen} onStarted={list.reload} close={() => choose(undefined)} />
      )}
    </Page>
  );
}
