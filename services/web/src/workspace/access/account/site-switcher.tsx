// Lets a person who came from the operator's platform go on in another of their sites.

import { useEffect, useState } from "preact/hooks";
import { Labeled } from "../../kit";
import { navigate } from "../../navigation/router";
import type { StaffSession } from "../../store/session/staff-session";
import { useSubmission } from "./account-calls";
import { FormProblem } from "./account-fields";
import { t } from "./texts";

interface OwnSite {
  site?: string;
  title?: string;
  suspended?: boolean;
}

export default function SiteSwitcher({ session }: { session: StaffSession }) {
  const [sites, setSites] = useState<OwnSite[]>([]);
  const { problem, isBusy, run } = useSubmission();
  useEffect(() => {
    void run(async () => setSites((await session.call("ListOwnSites", {})).sites ?? []));
  }, []);
  const switchTo = async (site: string) => {
    const token = await session.call("SwitchToOwnSite", { site });
    // The address may name a conversation of the site that is left.
    navigate("#/inbox/mine");
    await session.continueInOtherSite(token);
  };
  if (sites.length < 2) return <FormProblem text={problem} />;
  return (
    <>
      <Labeled label={t("ownSite")}>
        <select
          value={session.claims.site}
          disabled={isBusy}
          onChange={({ currentTarget }) => run(() => switchTo(currentTarget.value))}
        >
          {sites.map(({ site, title = "", suspended }) => (
            <option key={site} value={site} disabled={suspended}>
              {suspended ? t("suspendedSite", { title }) : title}
            </option>
          ))}
        </select>
      </Labeled>
      <FormProblem text={problem} />
    </>
  );
}
