// Shows what a crawl has read, and what it has left out for which reason.

import type { CrawledAddress, CrawledAddressGroup } from "@frontdesk/client/api";
import { Badge, Notice } from "../../kit";
import { t } from "./texts";

const describeOutcome = (outcome = "") => t(`outcome.${outcome as "read"}`);

export function CrawlFailure({
  failure,
  sourceCount,
}: {
  failure: CrawledAddress;
  sourceCount: number;
}) {
  return (
    <Notice tone="bad">
      <p>
        {t("failed")} {sourceCount > 0 && t("sourcesStay")}
      </p>
      <p>{describeOutcome(failure.outcome)}</p>
      <AddressLine {...failure} />
    </Notice>
  );
}

export function CrawlReport({ groups }: { groups: readonly CrawledAddressGroup[] }) {
  return (
    <div class="crawl-report">
      {groups.map(({ outcome, count = 0, addresses = [] }) => (
        <details key={outcome}>
          <summary>
            {describeOutcome(outcome)}{" "}
            <Badge tone={outcome === "read" ? "good" : "neutral"}>{count}</Badge>
          </summary>
          <ul>
            {addresses.map((address) => (
              <li key={address.url}>
                <AddressLine {...address} />
              </li>
            ))}
            {count > addresses.length && <li>{t("more", { count: count - addresses.length })}</li>}
          </ul>
        </details>
      ))}
    </div>
  );
}

function AddressLine({ url, detail }: CrawledAddress) {
  return (
    <>
      <a href={url} target="_blank" rel="noreferrer">
        {url}
      </a>{" "}
      <bdi>{detail}</bdi>
    </>
  );
}
