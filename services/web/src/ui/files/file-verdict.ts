// Follows the verdict of the server's virus scanner about a file. The server enforces the verdict,
// so a page only explains it.

import type { FileVerdict } from "@frontdesk/client";

const FIRST_PAUSE_MS = 2_000;
const LONGEST_PAUSE_MS = 30_000;

export type FetchVerdict = (attachmentId: string) => Promise<FileVerdict>;

/** Asks until the file no longer waits, or until the returned function is called. */
export function followVerdict(
  id: string,
  fetchVerdict: FetchVerdict,
  onVerdict: (verdict: FileVerdict) => void,
): () => void {
  let timer: ReturnType<typeof setTimeout> | undefined;
  let isStopped = false;
  const ask = async (pauseMs: number) => {
    // After a final error, such as for a deleted file, the usual button shows the failure.
    const verdict = await fetchVerdict(id).catch(
      (error): FileVerdict => (error?.retryable ? "waiting" : "allowed"),
    );
    if (isStopped) return;
    onVerdict(verdict);
    if (verdict === "waiting")
      timer = setTimeout(() => ask(Math.min(2 * pauseMs, LONGEST_PAUSE_MS)), pauseMs);
  };
  void ask(FIRST_PAUSE_MS);
  return () => {
    isStopped = true;
    clearTimeout(timer);
  };
}
