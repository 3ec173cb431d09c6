// Reads a customer's record. The cached one shows at once, and the server's replaces it.

import { HttpError } from "@frontdesk/client/api";
import { useEffect, useState } from "preact/hooks";
import { useStore } from "../../ui/observable-store";
import { customerCache } from "../store/customer-name";
import type { StaffStore } from "../store/staff-store";
import { useStaffStore, useWorkspace } from "../store/use-workspace";

/** The audit log records each read, so the parts of one page share a call. */
const runningReads = new Map<string, Promise<void>>();

/** The server copies what a customer tells into the record within this time. */
const RECORD_DELAY_MS = 2_000;

/** `id` is that of the record, or of one of its visitors. `toldAt` is when they last gave details. */
export function useCustomer(id: string | undefined, toldAt = "") {
  const store = useWorkspace();
  const [failure, setFailure] = useState<{ id: string; error: unknown }>();
  const reload = () => {
    if (!id) return;
    shareRead(store, id).then(
      () => setFailure(undefined),
      (error) => setFailure({ id, error }),
    );
  };
  useEffect(reload, [id, store.welcome]);
  useEffect(() => {
    const mayBeBehind = store.serverTimeMs() - Date.parse(toldAt) < 2 * RECORD_DELAY_MS;
    const timer = mayBeBehind ? setTimeout(reload, RECORD_DELAY_MS) : undefined;
    return () => clearTimeout(timer);
  }, [id, toldAt]);
  const error = failure?.id === id ? failure?.error : undefined;
  return { customer: useStore(customerCache).get(id), error, isMissing: isMissing(error), reload };
}

/** No frame announces a colleague's edit. Another name in a list shows that the record is old. */
export function useRenameCheck({ id = "", name }: { id?: string; name?: string } = {}): void {
  const store = useStaffStore();
  useEffect(() => {
    const cached = customerCache.get(id);
    if (name && cached && cached.displayName !== name) shareRead(store, id).catch(() => {});
  }, [id, name]);
}

function shareRead(store: StaffStore, id: string): Promise<void> {
  const read =
    runningReads.get(id) ?? readCustomer(store, id).finally(() => runningReads.delete(id));
  runningReads.set(id, read);
  return read;
}

async function readCustomer(store: StaffStore, customerId: string): Promise<void> {
  store.ended.addEventListener("abort", customerCache.clear);
  const cached = customerCache.get(customerId);
  try {
    const customer = await store.call("GetCustomer", { customerId });
    const isEditedMeanwhile = customerCache.get(customerId) !== cached;
    if (!isEditedMeanwhile && !store.ended.aborted) customerCache.add(customer, customerId);
  } catch (error) {
    if (isMissing(error)) customerCache.remove(cached);
    throw error;
  }
}

function isMissing(error: unknown): boolean {
  return error instanceof HttpError && [400, 403, 404].includes(error.status);
}
