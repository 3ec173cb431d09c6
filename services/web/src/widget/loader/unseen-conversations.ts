// Finds out whether the staff has written first to a signed-in customer. It needs neither the app
// nor a connection, and stores nothing in the browser.

import { methods } from "@frontdesk/client/api";
import type { WidgetHost } from "../loader-contract";
import { postAnonymously } from "../post-anonymously";

/** The page's own requests go first. */
const FIRST_CHECK_MS = 2_000;
const CHECK_INTERVAL_MS = 60_000;

/** Ends when the shop or the server gives no answer about a customer. Returns a way to stop it. */
export function watchUnseenConversations(host: WidgetHost, onFound: () => void): () => void {
  let isStopped = false;
  let identityToken: string | undefined;
  const askServer = () =>
    identityToken && postAnonymously(host, methods.CheckUnseenConversation, { identityToken });
  const check = async () => {
    if (isStopped) return;
    if (!host.isOpen && !document.hidden && navigator.onLine) {
      let answer = await askServer();
      // The shop is asked again only when its last JWT no longer works.
      if (!answer && !isStopped) {
        const source = host.customerJwtSource;
        identityToken = typeof source === "function" ? await source().catch(() => "") : source;
        answer = await askServer();
      }
      if (!answer || isStopped) return;
      if (answer.exists) onFound();
    }
    setTimeout(check, CHECK_INTERVAL_MS);
  };
  setTimeout(check, FIRST_CHECK_MS);
  return () => {
    isStopped = true;
  };
}
