// A short message that disappears by itself, for example about a failed action.

import type { StaffStore } from "./store/staff-store";

export function Toast({ store }: { store: StaffStore }) {
  return (
    <p class="toast" role="status" data-shown={store.toastText !== undefined}>
      {store.toastText}
    </p>
  );
}
