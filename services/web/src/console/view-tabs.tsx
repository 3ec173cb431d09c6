// Switches between the console's views.

import type { ConsoleStore, ConsoleViewName } from "./console-store";
import { t } from "./texts";

const VIEW_NAMES: readonly ConsoleViewName[] = ["mine", "parked", "queue", "all"];

export function ViewTabs({ store }: { store: ConsoleStore }) {
  return (
    <nav class="view-tabs" aria-label={t("views")}>
      {VIEW_NAMES.map((view) => (
        <button
          key={view}
          type="button"
          aria-pressed={view === store.view}
          onClick={() => store.showView(view)}
        >
          {t(`view.${view}`)}
        </button>
      ))}
    </nav>
  );
}
