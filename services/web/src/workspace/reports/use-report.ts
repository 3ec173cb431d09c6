// Loads the statistics of a period.

import { useEffect, useState } from "preact/hooks";
import { useAdmin } from "../settings/admin-store";
import { DIMENSIONS, type Report } from "./report-groups";
import { addDays, type ReportPeriod, startOfDay } from "./report-period";

/** The server computes only two reports for a person at once, so each call waits for the last. */
let previousCall: Promise<unknown> = Promise.resolve();

/** The previous report stays while the next one loads. Loads nothing without a period. */
export function useReport(period: ReportPeriod | undefined) {
  const admin = useAdmin();
  const [outcome, setOutcome] = useState<{ key?: string; report?: Report; error?: unknown }>({});
  const [reloadCount, setReloadCount] = useState(0);
  const key = JSON.stringify([period, reloadCount]);
  useEffect(() => {
    let isCurrent = true;
    previousCall = previousCall.then(async () => {
      if (!isCurrent || !period) return;
      try {
        const statistics = await admin.call("GetStatistics", createRequest(period));
        if (isCurrent) setOutcome({ key, report: { period, statistics } });
      } catch (error) {
        if (isCurrent) setOutcome({ key, error });
      }
    });
    return () => {
      isCurrent = false;
    };
  }, [admin, key]);
  const isUpToDate = outcome.key === key;
  return {
    report: period && outcome.report,
    error: isUpToDate ? outcome.error : undefined,
    isLoading: period !== undefined && !isUpToDate,
    reload: () => setReloadCount(reloadCount + 1),
  };
}

function createRequest({ firstDay, lastDay, timeZone }: ReportPeriod) {
  return {
    from: startOfDay(firstDay, timeZone),
    to: startOfDay(addDays(lastDay, 1), timeZone),
    timeZone,
    breakdowns: [...DIMENSIONS],
  };
}
