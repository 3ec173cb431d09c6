// The conversations offered to this agent until each offer expires.

import type { OfferPush } from "@frontdesk/client/staff";

export class OfferList {
  readonly #offers = new Map<string, OfferPush>();

  /** Adds an offer; true when it is new. */
  addOffer(offer: OfferPush): boolean {
    const isKnown = this.#offers.has(offer.offerId);
    this.#offers.set(offer.offerId, offer);
    return !isKnown;
  }

  removeOffer(offerId: string): void {
    this.#offers.delete(offerId);
  }

  /** Offers that have not expired by the server's clock. The most urgent comes first. */
  listOpenOffers(serverTimeMs: number): OfferPush[] {
    return [...this.#offers.values()]
      .filter((offer) => Date.parse(offer.expiresAt) > serverTimeMs)
      .sort((a, b) => Date.parse(a.expiresAt) - Date.parse(b.expiresAt));
  }
}
