// Loads the answers of the long queries.

import type { ApiRequest, ApiResponse, MethodName } from "@frontdesk/client/api";
import { useLayoutEffect, useMemo, useState } from "preact/hooks";
import { useFrames, useStaffStore } from "../../store/use-workspace";
import { GROUP_DIMENSIONS, type ReportScope } from "./report-address";
import { timeDimensionOf } from "./report-groups";
import { comparedRange } from "./report-period";

/** The server runs two such queries for a person at once. Calls take turns, and leave one free. */
let previousCall: Promise<unknown> = Promise.resolve();

/** The previous answer stays while the next one loads. Loads nothing without a request. */
export function useReport<Method extends MethodName>(
  method: Method,
  request: ApiRequest<Method> | undefined,
) {
  type Outcome = { key?: string; data?: ApiResponse<Method>; error?: unknown };
  const store = useStaffStore();
  const [outcome, setOutcome] = useState<Outcome>({});
  const [reloadCount, setReloadCount] = useState(0);
  const key = JSON.stringify([request, reloadCount]);
  useLayoutEffect(() => {
    let isCurrent = true;
    previousCall = previousCall.then(async () => {
      if (!isCurrent || !request) return;
      const answer = await store.call(method, request).then(
        (data) => ({ data }),
        (error) => ({ error }),
      );
      if (isCurrent) setOutcome({ key, ...answer });
    });
    return () => {
      isCurrent = false;
    };
  }, [store, key]);
  const error = outcome.key === key ? outcome.error : undefined;
  const reload = () => setReloadCount(reloadCount + 1);
  useFrames(({ welcome }) => welcome && error && reload());
  const isLoading = request !== undefined && outcome.key !== key;
  return { data: request && outcome.data, error, isLoading, reload };
}

export type ComparedReport = ReturnType<typeof useComparedReport>;

/** A grouping by time is the slow part of a report, so each request has only one. */
export function useComparedReport(scope: ReportScope) {
  const { request, period } = scope;
  const store = useStaffStore();
  const byTime = timeDimensionOf(period);
  const rangeBefore = useMemo(
    () => request && comparedRange(period, store.serverTimeMs()),
    [JSON.stringify(request)],
  );
  const present = useReport(
    "GetStatistics",
    request && { ...request, breakdowns: [byTime, ...GROUP_DIMENSIONS] },
  );
  const before = useReport(
    "GetStatistics",
    request && { ...request, ...rangeBefore, breakdowns: [byTime] },
  );
  return { scope, present, before };
}
