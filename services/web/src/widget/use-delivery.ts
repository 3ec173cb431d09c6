// Follows a request of a form, so that the form can wait for it and show its rejection.

import type { Delivery, Rejected } from "@frontdesk/client";
import { useState } from "preact/hooks";
import type { WidgetTexts } from "./widget-texts";

interface DeliveryState {
  isSending?: boolean;
  rejection?: Rejected;
}

export function useDelivery(): [DeliveryState, (delivery: Delivery) => void] {
  const [state, setState] = useState<DeliveryState>({});
  const watchDelivery = ({ stored }: Delivery) => {
    setState({ isSending: true });
    stored.then(
      () => setState({}),
      (rejection) => setState({ rejection }),
    );
  };
  return [state, watchDelivery];
}

export function isVisitorBlocked(rejection: Rejected): boolean {
  return rejection.reason === "visitor_blocked";
}

/** Empty without a rejection. `invalidText` explains that the server did not accept the input. */
export function rejectionText(
  rejection: Rejected | undefined,
  texts: WidgetTexts,
  invalidText = texts.requestFailed,
): string {
  if (!rejection) return "";
  if (isVisitorBlocked(rejection)) return texts.visitorBlocked;
  return rejection.code === "ERROR_CODE_INVALID_ARGUMENT" ? invalidText : texts.requestFailed;
}
