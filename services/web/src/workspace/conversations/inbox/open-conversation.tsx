// The conversation beside a list, with the customer column. In a narrow window the column is a drawer.

import type { ConversationState } from "@frontdesk/client/staff";
import { MessagesSquareIcon, PanelRightIcon } from "lucide-preact";
import { useEffect, useLayoutEffect, useMemo, useState } from "preact/hooks";
import { readStoredText, writeStoredText } from "../../../ui/browser-storage";
import { Button, Dialog, EmptyState, IconButton, Keys } from "../../kit";
import { keysLabel, runCommand, useCommands } from "../../navigation/commands";
import { lazyComponent } from "../../navigation/lazy";
import { useWorkspace } from "../../store/use-workspace";
import { ConversationPane } from "../thread/conversation-pane";
import { t } from "./texts";
import type { RowSteps } from "./use-row-steps";

const CustomerColumn = lazyComponent(() => import("../../customers/records/customer-column"));
const HIDES_COLUMN_KEY = "frontdesk:inbox:hides-customer";
const HINTS = [
  ["next", "j"],
  ["new-conversation", "c"],
  ["palette", "mod+k"],
  ["shortcuts", "?"],
] as const;

interface OpenConversationProps {
  id: string | undefined;
  rows: ConversationState[];
  steps: RowSteps;
}

export function OpenConversation({ id, rows, steps }: OpenConversationProps) {
  const details = useLateColumn(id);
  const { isColumn, isShown, toggle } = useCustomerDetails(id);
  const chat = useWorkspace().chats.get(id);
  const isUnknown = chat?.isInaccessible && !chat.phase;
  const title = t("customerDetails");
  useCommands(t("inbox"), [
    !!id && { id: "customer-details", title, keys: ["i"], Icon: PanelRightIcon, run: toggle },
  ]);
  if (!id) return <NoConversation hasRows={rows.length > 0} />;
  return (
    <div class="inbox-detail" data-full-screen>
      <ConversationPane
        key={id}
        conversationId={id}
        state={rows.find((row) => row.conversationId === id)}
        onBack={steps.close}
        onDone={steps.advance}
        headerEnd={
          <IconButton
            Icon={PanelRightIcon}
            label={title}
            data-keys="I"
            aria-expanded={isShown}
            onClick={toggle}
          />
        }
      />
      {isShown && isColumn && !isUnknown && <div class="inbox-customer">{details}</div>}
      {isShown && !isColumn && (
        <Dialog title={title} layout="drawer" close={toggle}>
          {details}
        </Dialog>
      )}
    </div>
  );
}

/** The column follows one frame after the thread, so that the messages are painted sooner. */
function useLateColumn(id: string | undefined) {
  const [lateId, setLateId] = useState<string>();
  const chat = useWorkspace().chats.get(lateId);
  // Preact runs an effect before the paint if the component renders twice, as it does here.
  useLayoutEffect(() => void requestAnimationFrame(() => setTimeout(setLateId, 0, id)), [id]);
  useEffect(() => void CustomerColumn.preload(), []);
  return useMemo(
    () => chat?.phase && <CustomerColumn key={chat.id} chat={chat} />,
    [chat, chat?.phase],
  );
}

function useCustomerDetails(id: string | undefined) {
  const [wideWindow] = useState(() => matchMedia("(min-width: 1180px)"));
  const [isColumn, setColumn] = useState(wideWindow.matches);
  const [hidesColumn, setHidesColumn] = useState(
    () => !!readStoredText("localStorage", HIDES_COLUMN_KEY),
  );
  const [isDrawerOpen, setDrawerOpen] = useState(false);
  useEffect(() => {
    const followWindow = () => setColumn(wideWindow.matches);
    wideWindow.addEventListener("change", followWindow);
    return () => wideWindow.removeEventListener("change", followWindow);
  }, []);
  useEffect(() => setDrawerOpen(false), [id]);
  const toggle = () => {
    if (!isColumn) return setDrawerOpen(!isDrawerOpen);
    writeStoredText("localStorage", HIDES_COLUMN_KEY, hidesColumn ? "" : "yes");
    setHidesColumn(!hidesColumn);
  };
  return { isColumn, isShown: isColumn ? !hidesColumn : isDrawerOpen, toggle };
}

function NoConversation({ hasRows }: { hasRows: boolean }) {
  const { mayEdit } = useWorkspace();
  const allowed = HINTS.filter(([id]) => mayEdit || id !== "new-conversation");
  const hints = allowed.slice(hasRows ? 0 : 1).map(([id, keys]) => (
    <Button key={id} class="nav-item" onClick={() => runCommand(id)}>
      <span class="grow">{t(`hint.${id}`)}</span> <Keys keys={keysLabel(keys)} />
    </Button>
  ));
  return (
    <div class="inbox-detail inbox-blank">
      <EmptyState
        Icon={MessagesSquareIcon}
        title={t("noConversation")}
        action={<div class="inbox-actions muted">{hints}</div>}
      />
    </div>
  );
}
