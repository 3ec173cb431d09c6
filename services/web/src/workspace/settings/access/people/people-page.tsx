// The list of the team.

import { containsTyped } from "../../../kit/typed-match";
import "./people.css";
import type { PasswordLink } from "@frontdesk/client/api";
import { ChevronRightIcon, UserPlusIcon } from "lucide-preact";
import { useState } from "preact/hooks";
import { useQuery } from "../../../store/use-workspace";
import type { DocumentAgent } from "../../document/site-document";
import { Avatar, Badge, Button, Card, Page, TextField } from "../../kit";
import { settingsHref } from "../../routing";
import { useDocument } from "../../settings-store";
import { t as common } from "../../texts";
import { InviteDialog } from "./invite-dialog";
import { PersonPage } from "./person-page";
import { SkillTitlesCard } from "./skills-field";
import { t } from "./texts";

const PEOPLE_PER_STEP = 50;
/** A shorter list is read faster than it is searched. */
const MIN_SEARCHED_PEOPLE = 10;

export default function PeoplePage({ rest: email }: { rest: string }) {
  const document = useDocument();
  const { data, reload } = useQuery("ListPasswordLinks", {}, { deps: [document.version, email] });
  const invitations = new Map(
    (data?.links ?? [])
      .filter(({ purpose }) => purpose === "PASSWORD_LINK_PURPOSE_INVITATION")
      .map((link) => [link.email, link]),
  );
  const [isInviting, setInviting] = useState(false);
  if (email) return <PersonPage key={email} email={email} isInvited={invitations.has(email)} />;
  const invite = (
    <Button class="primary" onClick={() => setInviting(true)}>
      <UserPlusIcon /> {t("invite")}
    </Button>
  );
  return (
    <Page title={common("page.people")} description={t("peopleDescription")} actions={invite}>
      <TeamList people={document.draft.agents ?? []} invitations={invitations} />
      <SkillTitlesCard />
      {isInviting && <InviteDialog onInvited={reload} close={() => setInviting(false)} />}
    </Page>
  );
}

interface TeamListProps {
  people: readonly DocumentAgent[];
  invitations: ReadonlyMap<string | undefined, PasswordLink>;
}

function TeamList({ people, invitations }: TeamListProps) {
  const [query, setQuery] = useState<string>();
  const [shownCount, setShownCount] = useState(PEOPLE_PER_STEP);
  const words = (query ?? "").trim();
  const found = people
    .filter(({ name, email }) => containsTyped(`${name} ${email}`, words))
    .sort((a, b) => Number(a.disabled ?? false) - Number(b.disabled ?? false));
  return (
    <Card title={t("team")}>
      {people.length >= MIN_SEARCHED_PEOPLE && (
        <TextField
          type="search"
          label={t("search")}
          placeholder={t("search")}
          hideLabel
          value={query}
          onChange={setQuery}
        />
      )}
      {found.length === 0 && <p class="muted">{t("nobodyFound")}</p>}
      <ul class="people-list">
        {found.slice(0, shownCount).map((person) => (
          <li key={person.email}>
            <a href={settingsHref(`people/${person.email}`)}>
              <Avatar name={person.name} />
              <span class="row-text">
                <strong>{person.name}</strong>
                <span class="muted">{person.email}</span>
              </span>
              <span class="person-badges">
                <AccessBadge person={person} invitation={invitations.get(person.email)} />
                <Badge tone={person.role ? "info" : "neutral"}>
                  {person.bot ? t("bot") : t(`role.${person.role ?? "agent"}`)}
                </Badge>
              </span>
              <ChevronRightIcon />
            </a>
          </li>
        ))}
      </ul>
      {found.length > shownCount && (
        <Button onClick={() => setShownCount(shownCount + PEOPLE_PER_STEP)}>{t("showMore")}</Button>
      )}
    </Card>
  );
}

function AccessBadge(props: { person: DocumentAgent; invitation: PasswordLink | undefined }) {
  const { person, invitation } = props;
  if (person.disabled) return <Badge tone="bad">{t("disabled")}</Badge>;
  if (!invitation) return null;
  return <Badge tone="warning">{invitation.usable ? t("invited") : t("invitationEnded")}</Badge>;
}
