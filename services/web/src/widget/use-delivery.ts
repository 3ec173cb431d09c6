// Follows a request of a form, so that the form can wait for it and show its refusal.

import type { Delivery } from "@frontdesk/client";
import { useState } from "preact/hooks";

type DeliveryState = "idle" | "sending" | "refused";

export function useDelivery(): [DeliveryState, (delivery: Delivery) => void] {
  const [state, setState] = useState<DeliveryState>("idle");
  const watchDelivery = ({ stored }: Delivery) => {
    setState("sending");
    stored.then(
      () => setState("idle"),
      () => setState("refused"),
    );
  };
  return [state, watchDelivery];
}
