// Shows what an earlier version would change, and applies it as a new version. The server works out
// the result, because it leaves out whatever would bring back removed access.

import { HttpError } from "@frontdesk/client/api";
import { describeFailure, describeProblem } from "../../../problems/problem-texts";
import { useQuery } from "../../../store/use-workspace";
import { ChangeList } from "../../document/change-list";
import { ConsequenceList } from "../../document/consequence-list";
import type { SiteDocument } from "../../document/site-document";
import { FormDialog, Loading, ProblemText } from "../../kit";
import { useSettings } from "../../settings-store";
import { t } from "../../texts";

interface RestoreDialogProps {
  version: number;
  close(): void;
}

export function RestoreDialog({ version, close }: RestoreDialogProps) {
  const settings = useSettings();
  const { saved, version: expectedVersion, isDirty } = settings.document;
  const request = { restoreVersion: version, expectedVersion };
  const plan = useQuery("ApplyConfiguration", { ...request, dryRun: true });
  const { restoredJson, consequences = [] } = plan.data ?? {};
  const restore = async () => {
    await settings.staff.call("ApplyConfiguration", { ...request, confirm: true });
    settings.document.discard();
    await settings.refreshDocument();
    settings.staff.showToast(t("restored", { version }));
  };
  return (
    <FormDialog
      title={t("restoreTitle", { version })}
      submitLabel={t("restore")}
      danger={consequences.some(({ kind }) => kind === "destroys")}
      canSubmit={restoredJson !== undefined && !plan.isLoading}
      submit={restore}
      describeError={describeFailure}
      close={close}
    >
      <p class="muted">{t("restoreText")}</p>
      {!plan.data && !plan.error && <Loading />}
      {restoredJson && (
        <ChangeList before={saved} after={JSON.parse(restoredJson) as SiteDocument} />
      )}
      <ConsequenceList consequences={consequences} document={saved} />
      {isDirty && <ProblemText>{t("restoreLosesDraft")}</ProblemText>}
      {plan.error !== undefined && (
        <div role="alert">
          {listReasons(plan.error).map((reason) => (
            <ProblemText key={reason}>{reason}</ProblemText>
          ))}
        </div>
      )}
    </FormDialog>
  );
}

function listReasons(error: unknown): string[] {
  if (error instanceof HttpError && error.problems.length > 0)
    return error.problems.map(describeProblem);
  return [describeFailure(error)];
}
