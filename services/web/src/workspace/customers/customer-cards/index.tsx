// The code of cards loads only on a site that has one.

import { Loading } from "../../kit";
import { lazyComponent } from "../../navigation/lazy";

export const CustomerCard = lazyComponent(() => import("./customer-card"), <Loading rows={3} />);
