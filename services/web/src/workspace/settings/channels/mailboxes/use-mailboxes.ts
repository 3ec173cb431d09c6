// The site's mailboxes and their tests. A test goes on while the owner opens another mailbox.

import type { ApiResponse } from "@frontdesk/client/api";
import { useState } from "preact/hooks";
import { PAGE_LANGUAGE } from "../../../language/page-language";
import { useQuery } from "../../../store/use-workspace";
import { useSettings } from "../../settings-store";

const STATE_INTERVAL_MS = 10_000;

export type MailboxTest = "running" | ApiResponse<"TestMailbox"> | undefined;
export type SiteMailboxes = ReturnType<typeof useMailboxes>;

export function useMailboxes() {
  const settings = useSettings();
  const list = useQuery(
    "ListMailboxes",
    {},
    { deps: [settings.document.version], intervalMs: STATE_INTERVAL_MS },
  );
  const [tests, setTests] = useState<Record<string, MailboxTest>>({});

  const find = (address: string) => list.data?.mailboxes?.find((one) => one.address === address);
  const runTest = async (address: string) => {
    const show = (test: MailboxTest) => setTests((others) => ({ ...others, [address]: test }));
    show("running");
    show(await settings.tryCall("TestMailbox", { address, language: PAGE_LANGUAGE }));
    list.reload();
  };
  return { list, tests, find, runTest };
}
