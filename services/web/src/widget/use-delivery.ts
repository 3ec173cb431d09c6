// Follows a request of a form, so that the form can wait for it and show its refusal.

import type { Delivery, Refused } from "@frontdesk/client";
import { useState } from "preact/hooks";
import type { WidgetTexts } from "./widget-texts";

interface DeliveryState {
  isSending?: boolean;
  refusal?: Refused;
}

export function useDelivery(): [DeliveryState, (delivery: Delivery) => void] {
  const [state, setState] = useState<DeliveryState>({});
  const watchDelivery = ({ stored }: Delivery) => {
    setState({ isSending: true });
    stored.then(
      () => setState({}),
      (refusal) => setState({ refusal }),
    );
  };
  return [state, watchDelivery];
}

export function isVisitorBlocked(refusal: Refused): boolean {
  return refusal.reason === "visitor_blocked";
}

/** Empty without a refusal. `invalidText` explains that the server did not accept the input. */
export function refusalText(
  refusal: Refused | undefined,
  texts: WidgetTexts,
  invalidText = texts.requestFailed,
): string {
  if (!refusal) return "";
  if (isVisitorBlocked(refusal)) return texts.visitorBlocked;
  return refusal.code === "ERROR_CODE_INVALID_ARGUMENT" ? invalidText : texts.requestFailed;
}
