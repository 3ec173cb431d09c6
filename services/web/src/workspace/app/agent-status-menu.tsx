// The agent's picture in the rail, and its menu: status, sounds, language, profile and signing out.

import "./agent-status-menu.css";
import type { AgentStatus } from "@frontdesk/client/staff";
import { CheckIcon, CircleDotIcon, LogOutIcon, UserRoundIcon } from "lucide-preact";
import { useEffect, useState } from "preact/hooks";
import { Avatar, Button, bindText, Form, FormDialog, Labeled, Popover, Switch } from "../kit";
import { LanguageChooser } from "../kit/language-chooser";
import { useCommands } from "../navigation/commands";
import { lazyComponent } from "../navigation/lazy";
import { useWorkspace } from "../store/use-workspace";
import { getPictureUrl } from "../team/agents/agent-avatar";
import { AGENT_STATUSES, agentStatusName } from "../team/agents/agent-status";
import { usePush } from "../team/push/use-push";
import { t } from "../texts";

const ProfileDialog = lazyComponent(() => import("../access/account/profile-dialog"));
const SiteSwitcher = lazyComponent(() => import("../access/account/site-switcher"));
const PushSwitches = lazyComponent(() => import("../team/push/push-switches"));

export function AgentStatusMenu() {
  const store = useWorkspace();
  const { me, notifier } = store;
  const { status = "AGENT_STATUS_OFFLINE" } = store.agentState;
  const [dialog, setDialog] = useState<"profile" | "signOut">();
  const closeDialog = () => setDialog(undefined);
  const signOut = () => (store.unsavedSettingsCount ? setDialog("signOut") : store.signOut());
  const actions = [
    {
      id: "profile",
      title: t("profile"),
      keywords: t("profileKeywords"),
      Icon: UserRoundIcon,
      run: () => setDialog("profile"),
    },
    { id: "sign-out", title: t("signOut"), Icon: LogOutIcon, run: signOut },
  ];
  const statusCommands = AGENT_STATUSES.filter((other) => other !== status).map((id) => ({
    id,
    title: t("setStatus", { status: agentStatusName(id) }),
    Icon: CircleDotIcon,
    run: () => store.setStatus(id),
  }));
  useCommands(t("account"), store.mayEdit ? [...statusCommands, ...actions] : actions);
  usePush(store);
  // Switches that came late would move the open menu under the pointer.
  useEffect(() => void PushSwitches.preload(), []);
  const trigger = (
    <>
      <Avatar name={me.name} src={getPictureUrl(store, me.id ?? "")} status={status} />
      <span class="visually-hidden">{`${t("account")}: ${agentStatusName(status)}`}</span>
    </>
  );
  return (
    <>
      <Popover
        class="rail-item status-button"
        label={t("account")}
        placement="right-end"
        trigger={trigger}
      >
        {(close) => (
          <div class="status-menu">
            {store.mayEdit ? (
              <StatusChoices close={close} />
            ) : (
              <div class="cluster">
                <strong class="truncated">{me.name}</strong>
              </div>
            )}
            <hr />
            <div class="stack">
              <Switch
                label={t("sounds")}
                checked={notifier.enabled}
                onChange={() => notifier.toggleEnabled()}
              />
              <PushSwitches />
              <LanguageChooser />
              {store.session.claims.basis?.platform_sign_in && (
                <SiteSwitcher session={store.session} />
              )}
            </div>
            <hr />
            {actions.map(({ id, title, Icon, run }) => (
              <Button
                key={id}
                class="menu-item"
                onClick={() => {
                  close();
                  void run();
                }}
              >
                <Icon /> {title}
              </Button>
            ))}
          </div>
        )}
      </Popover>
      {dialog === "profile" && <ProfileDialog store={store} close={closeDialog} />}
      {dialog === "signOut" && (
        <FormDialog title={t("signOut")} danger submit={() => store.signOut()} close={closeDialog}>
          <p>{t("signOutLosesChanges")}</p>
        </FormDialog>
      )}
    </>
  );
}

function StatusChoices({ close }: { close(): void }) {
  const store = useWorkspace();
  const { status, statusReason = "", capacity = 0, usedSlots: used = 0 } = store.agentState;
  const [reason, setReason] = useState(statusReason);
  const choose = (next: AgentStatus) => {
    close();
    void store.setStatus(next, next === "AGENT_STATUS_ONLINE" ? "" : reason.trim());
  };
  const submitReason = () => {
    choose(!status || status === "AGENT_STATUS_ONLINE" ? "AGENT_STATUS_AWAY" : status);
  };
  return (
    <>
      <div class="cluster">
        <strong class="grow truncated">{store.me.name}</strong>
        {capacity > 0 && <span class="caption">{t("capacity", { used, capacity })}</span>}
      </div>
      {AGENT_STATUSES.map((choice) => (
        <Button
          key={choice}
          class="menu-item"
          aria-pressed={choice === status}
          onClick={() => choose(choice)}
        >
          <span class="status-dot" data-status={choice} />
          <span class="row-text">
            {agentStatusName(choice)}
            <span class="caption">{t(`statusHint.${choice}`)}</span>
          </span>
          {choice === status && <CheckIcon />}
        </Button>
      ))}
      <Form submit={submitReason}>
        <Labeled label={t("reason")}>
          <input
            maxLength={60}
            placeholder={t("reasonExamples")}
            {...bindText(reason, setReason)}
          />
        </Labeled>
      </Form>
    </>
  );
}
