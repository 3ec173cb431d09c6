// The list of companies at `#/customers/companies`.

import { Building2Icon, PlusIcon } from "lucide-preact";
import { useState } from "preact/hooks";
import { CsvMenu } from "../../integrations/import-export/csv-menu";
import {
  Avatar,
  Button,
  EmptyState,
  LoadFailure,
  Loading,
  Page,
  SearchField,
  Table,
} from "../../kit";
import { navigate, routeHref, usePageTitle } from "../../navigation/router";
import { usePagedAnswer } from "../../store/paged-answer";
import { useStaffStore } from "../../store/use-workspace";
import { NewCompanyDialog } from "./company-dialogs";
import { companyHref } from "./company-property";
import { t } from "./texts";

export function CompanyList({ query }: { query: string }) {
  const { mayPick } = useStaffStore();
  const [isCreating, setCreating] = useState(false);
  const answer = usePagedAnswer("ListCompanies", { query, pageSize: 50 });
  const companies = answer.pages.flatMap((page) => page.companies ?? []);
  const isEmpty = companies.length === 0 && !answer.error;
  const title = t("companies");
  const search = (q: string) =>
    navigate(routeHref(["customers", "companies"], q ? { q } : {}), { replace: true });
  usePageTitle(title);

  const actions = (
    <>
      <CsvMenu kind="companies" onImported={answer.reload} />
      {mayPick && (
        <Button class="primary" onClick={() => setCreating(true)}>
          <PlusIcon /> {t("newCompany")}
        </Button>
      )}
    </>
  );
  return (
    <Page
      wide
      title={title}
      back={{ href: routeHref(["customers"]), label: t("customers") }}
      actions={actions}
    >
      <div class="customer-list stack" aria-busy={answer.isLoading}>
        <SearchField
          label={t("searchCompanies")}
          placeholder={t("searchCompanies")}
          value={query}
          maxLength={80}
          onInput={search}
        />
        {companies.length > 0 && (
          <Table
            label={title}
            columns={[t("name"), t("domains"), t("companyNote"), t("externalId")]}
          >
            {companies.map(({ companyId, name = "", domains, note, externalId }) => (
              <tr key={companyId}>
                <th scope="row">
                  <a class="row-link cluster" href={companyHref(companyId)}>
                    <Avatar name={name} size="sm" />
                    <bdi class="truncated">{name}</bdi>
                  </a>
                </th>
                <td class="truncated">{domains?.join(", ")}</td>
                <td class="truncated">{note}</td>
                <td class="truncated">{externalId}</td>
              </tr>
            ))}
          </Table>
        )}
        {isEmpty && answer.isLoading && <Loading rows={8} />}
        {isEmpty && !answer.isLoading && (
          <EmptyState title={t("noCompanies")} Icon={Building2Icon}>
            {t(query ? "noMatchHelp" : "noCompaniesHelp")}
          </EmptyState>
        )}
        <LoadFailure {...answer} />
        {answer.loadMore && <Button onClick={answer.loadMore}>{t("showMore")}</Button>}
      </div>
      {isCreating && (
        <NewCompanyDialog
          choose={(id) => navigate(companyHref(id))}
          close={() => setCreating(false)}
        />
      )}
    </Page>
  );
}
