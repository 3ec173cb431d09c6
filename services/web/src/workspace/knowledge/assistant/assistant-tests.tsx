// The editor of a test above the saved tests. `?conversation=ID` begins with that conversation.

import type { AssistantTest, TriedReply } from "@frontdesk/client/api";
import { useEffect, useRef, useState } from "preact/hooks";
import { LoadFailure, Notice } from "../../kit";
import { PAGE_LANGUAGE } from "../../language/page-language";
import { useRoute } from "../../navigation/router";
import { useQuery, useStaffStore } from "../../store/use-workspace";
import { TestEditor } from "./test-editor";
import { TestList } from "./test-list";
import { t } from "./texts";

const NEW_TEST: AssistantTest = { language: PAGE_LANGUAGE };

interface OpenedTest {
  /** Changes whenever the editor must begin again. */
  revision: number;
  test: AssistantTest;
  replies?: TriedReply[];
}

/** `draft` is the whole document of settings, if it has unsaved changes. */
export function AssistantTests({ draft }: { draft?: string }) {
  const store = useStaffStore();
  const list = useQuery("ListAssistantTests", {});
  const conversationId = useRoute().query.get("conversation");
  const source = useQuery("DraftAssistantTest", conversationId ? { conversationId } : undefined);
  const [{ revision, ...opened }, setOpened] = useState<OpenedTest>({
    revision: 0,
    test: NEW_TEST,
  });
  const editor = useRef<HTMLDivElement>(null);

  const play = (test: AssistantTest) =>
    store.call("TryAssistant", { test, document: draft, prune: true });
  const open = (test: AssistantTest, replies?: TriedReply[]) => {
    setOpened({ revision: revision + 1, test, replies });
    editor.current?.focus();
  };
  const close = async () => {
    await list.reload();
    open(NEW_TEST);
  };
  useEffect(() => source.data && open(source.data), [source.data?.conversationId]);

  return (
    <>
      {draft && <Notice>{t("usesDraft")}</Notice>}
      <LoadFailure {...source} />
      <div ref={editor} tabIndex={-1}>
        <TestEditor key={revision} {...opened} play={play} close={close} />
      </div>
      <TestList key={draft} list={list} play={play} open={open} />
    </>
  );
}
