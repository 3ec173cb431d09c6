// The versions of the document: who changed what, and the way back to an earlier version.

import type { ConfigurationVersion } from "@frontdesk/client/api";
import { ChevronDownIcon } from "lucide-preact";
import { useState } from "preact/hooks";
import { describeTime } from "../../../language/dates";
import { useQuery } from "../../../store/use-workspace";
import { ChangeList } from "../../document/change-list";
import type { SiteDocument } from "../../document/site-document";
import { Avatar, Badge, Button, Card, LoadFailure, Loading, Page } from "../../kit";
import { useDocument, useSettings } from "../../settings-store";
import { t } from "../../texts";
import { RestoreDialog } from "./restore-dialog";

const PAGE_SIZE = 20;

export default function HistoryPage() {
  const document = useDocument();
  const [pageToken, setPageToken] = useState("");
  const list = useQuery(
    "ListConfigurationVersions",
    { pageToken, pageSize: PAGE_SIZE },
    { deps: [document.version] },
  );
  const { versions = [], nextPageToken } = list.data ?? {};
  return (
    <Page title={t("page.history")} description={t("historyText")}>
      <LoadFailure {...list} />
      {!list.data && !list.error && <Loading />}
      {versions.length > 0 && (
        <Card>
          <ul class="disclosure-list card-rows">
            {versions.map((entry, index) => (
              <VersionEntry
                key={entry.version}
                entry={entry}
                isOldest={index === versions.length - 1 && !nextPageToken}
                opensAtFirst={index === 0}
              />
            ))}
          </ul>
        </Card>
      )}
      <div class="actions">
        {pageToken && <Button onClick={() => setPageToken("")}>{t("newestChanges")}</Button>}
        {nextPageToken && (
          <Button onClick={() => setPageToken(nextPageToken)}>{t("olderChanges")}</Button>
        )}
      </div>
    </Page>
  );
}

interface VersionEntryProps {
  entry: ConfigurationVersion;
  isOldest: boolean;
  opensAtFirst: boolean;
}

function VersionEntry({ entry, isOldest, opensAtFirst }: VersionEntryProps) {
  const document = useDocument();
  const { version = 0, authorName, createdAt } = entry;
  const [isOpen, setOpen] = useState(opensAtFirst);
  return (
    <li>
      <details open={isOpen} onToggle={(event) => setOpen(event.currentTarget.open)}>
        <summary>
          <Avatar name={authorName} />
          <span class="disclosure-title">
            <strong>{authorName || (version === 1 ? t("firstVersion") : t("operator"))}</strong>
            <span class="muted">
              {t("version", { version })} · {describeTime(createdAt)}
            </span>
          </span>
          {version === document.version && <Badge tone="good">{t("inForce")}</Badge>}
          <ChevronDownIcon />
        </summary>
        {isOpen && <VersionDetails version={version} isOldest={isOldest} />}
      </details>
    </li>
  );
}

function useVersionDocument(version: number) {
  const call = useQuery("GetConfigurationVersion", { version });
  const json = call.data?.json;
  return { ...call, document: json ? (JSON.parse(json) as SiteDocument) : undefined };
}

function VersionDetails({ version, isOldest }: { version: number; isOldest: boolean }) {
  const settings = useSettings();
  const { document, ...call } = useVersionDocument(version);
  const [isRestoring, setRestoring] = useState(false);
  if (!document) return <LoadFailure {...call} />;
  return (
    <div class="disclosure-body version-details">
      {isOldest ? (
        <p class="muted">{t("oldestVersion")}</p>
      ) : (
        <ChangesSince version={version - 1} after={document} />
      )}
      {version !== settings.document.version && (
        <Button onClick={() => setRestoring(true)}>{t("restoreThis")}</Button>
      )}
      {isRestoring && <RestoreDialog version={version} close={() => setRestoring(false)} />}
    </div>
  );
}

function ChangesSince({ version, after }: { version: number; after: SiteDocument }) {
  const { document, ...call } = useVersionDocument(version);
  return document ? <ChangeList before={document} after={after} /> : <LoadFailure {...call} />;
}
