// The search field above a list that has only a part of the team.

import { SearchField } from "../../kit";
import { MAX_NAME_QUERY_LENGTH } from "../../store/colleagues";
import { t } from "../../texts";

export function ColleagueSearch(props: { value: string; onInput(text: string): void }) {
  return <SearchField label={t("searchColleagues")} maxLength={MAX_NAME_QUERY_LENGTH} {...props} />;
}
