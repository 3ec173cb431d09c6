// The one name of a customer. Every page takes it from here, so an edit shows everywhere at once.

import type { Customer } from "@frontdesk/client/api";
import { ObservableStore, useStore } from "../../../ui/observable-store";
import { t } from "../../texts";

const MAX_CACHED_IDS = 1000;

/** The records that this page has read, by their own id and by those of their visitors. */
class CustomerCache extends ObservableStore {
  readonly #byId = new Map<string, Customer>();
  readonly #shownIds: string[] = [];

  get(id = ""): Customer | undefined {
    return this.#byId.get(id);
  }

  /** `otherId` also selects the record, such as an id from before a merge. */
  add(customer: Customer, otherId?: string): void {
    const ids = [otherId, customer.customerId, ...(customer.visitorIds ?? [])];
    for (const id of [...this.#findIds(customer), ...ids]) if (id) this.#byId.set(id, customer);
    for (const id of [...this.#byId.keys()].slice(0, -MAX_CACHED_IDS)) this.#byId.delete(id);
    this.notifyChange();
  }

  remove(customer: Customer | undefined): void {
    for (const id of this.#findIds(customer)) this.#byId.delete(id);
    this.notifyChange();
  }

  /** The record is on the screen until the returned function is called. */
  markAsShown(id: string): () => void {
    this.#shownIds.push(id);
    return () => void this.#shownIds.splice(this.#shownIds.indexOf(id), 1);
  }

  /** For an erasure. A shown record stays until it is read again, because somebody may be editing it. */
  forgetUnshown(): void {
    for (const id of this.#byId.keys()) if (!this.#shownIds.includes(id)) this.#byId.delete(id);
    this.notifyChange();
  }

  readonly clear = () => this.#byId.clear();

  #findIds(customer: Customer | undefined): string[] {
    return [...this.#byId.keys()].filter((id) => this.get(id)?.customerId === customer?.customerId);
  }
}

export const customerCache = new CustomerCache();

type NamedVisitor = { id?: string; name?: string } | undefined;

/** `displayName` stands in while the record is unknown. */
export function getCustomerName(visitor: NamedVisitor, displayName?: string): string {
  const name = customerCache.get(visitor?.id)?.displayName || displayName || visitor?.name;
  return name || t("numberedVisitor", { code: visitor?.id?.slice(-4) ?? "" }).trim();
}

export function getRecordName({ displayName, visitorIds }: Customer): string {
  return displayName || getCustomerName({ id: visitorIds?.[0] });
}

export function useCustomerName(visitor: NamedVisitor, displayName?: string): string {
  useStore(customerCache);
  return getCustomerName(visitor, displayName);
}
