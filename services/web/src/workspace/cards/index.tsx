// The code of cards loads only on a site that has one.

import { lazyComponent } from "../app/lazy";
import { Loading } from "../kit";

export const CustomerCard = lazyComponent(
  async () => (await import("./customer-card")).CustomerCard,
  <Loading rows={3} />,
);
