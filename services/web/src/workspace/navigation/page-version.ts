// Finds out whether the page should be loaded again. It never reloads by itself, because somebody
// may be in the middle of a sentence.

import { ObservableStore } from "../../ui/observable-store";

const CHECK_TIMEOUT_MS = 10_000;
/** The name of the page's script has a hash, which changes with any part of the workspace. */
const SCRIPT_NAME = /assets\/index-[\w-]+\.js/;

class PageVersion extends ObservableStore {
  reloadReason: "newVersion" | "missingPart" | undefined;

  async compareWithServer(): Promise<void> {
    const page = await fetch("./", { signal: AbortSignal.timeout(CHECK_TIMEOUT_MS) })
      .then((answer) => answer.text())
      .catch(() => "");
    const script = SCRIPT_NAME.exec(page)?.[0];
    if (!script || document.querySelector(`script[src$="${script}"]`)) return;
    this.reloadReason = "newVersion";
    this.notifyChange();
  }

  reportMissingPart(): void {
    this.reloadReason ??= "missingPart";
    this.notifyChange();
    void this.compareWithServer();
  }
}

export const pageVersion = new PageVersion();
