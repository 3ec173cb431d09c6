// Loads the answer of a method of the API for a component.

import type { ApiRequest, ApiResponse, MethodName } from "@frontdesk/client/api";
import { useEffect, useState } from "preact/hooks";
import { useAdmin } from "./admin-store";

export interface AdminCallState<Response> {
  /** The latest answer. It stays while the next one loads. */
  data: Response | undefined;
  error: unknown;
  reload(): void;
}

/** Calls again when the request or one of `dependencies` changes. */
export function useAdminCall<Method extends MethodName>(
  method: Method,
  request: ApiRequest<Method>,
  dependencies: readonly unknown[] = [],
): AdminCallState<ApiResponse<Method>> {
  const admin = useAdmin();
  const [outcome, setOutcome] = useState<{ data?: ApiResponse<Method>; error?: unknown }>({});
  const [reloadCount, setReloadCount] = useState(0);
  useEffect(() => {
    let isCurrent = true;
    admin.call(method, request).then(
      (data) => isCurrent && setOutcome({ data }),
      (error) => isCurrent && setOutcome(({ data }) => ({ data, error })),
    );
    return () => {
      isCurrent = false;
    };
  }, [admin, method, JSON.stringify(request), reloadCount, ...dependencies]);
  const reload = () => setReloadCount((count) => count + 1);
  return { data: outcome.data, error: outcome.error, reload };
}
