// Creates a company, and chooses one for a customer.

import { useState } from "preact/hooks";
import { bindText, Dialog, FormDialog, Labeled, LoadFailure, OptionList } from "../../kit";
import { describeFailure } from "../../problems/problem-texts";
import { usePagedAnswer } from "../../store/paged-answer";
import { useCreation } from "../../store/use-creation";
import { useStaffStore } from "../../store/use-workspace";
import { t } from "./texts";

interface CompanyDialogProps {
  choose(companyId: string): unknown;
  close(): void;
}

export const splitDomains = (text: string) => text.split(/[\s,;]+/).filter(Boolean);

export function NewCompanyDialog({
  firstName = "",
  choose,
  close,
}: CompanyDialogProps & { firstName?: string }) {
  const store = useStaffStore();
  const creation = useCreation("CreateCompany");
  const [name, setName] = useState(firstName);
  const [domains, setDomains] = useState("");
  const create = async () => {
    const request = { name, domains: splitDomains(domains) };
    const { companyId = "" } = await creation.create(
      request,
      ({ companyId, version, domains = [] }) =>
        store.call("UpdateCompany", {
          companyId,
          expectedVersion: version,
          name,
          addDomains: request.domains,
          removeDomains: domains.filter((old) => !request.domains.includes(old)),
        }),
    );
    await choose(companyId);
  };
  return (
    <FormDialog
      title={t("newCompany")}
      submitLabel={t("create")}
      canSubmit={name.trim() !== ""}
      submit={create}
      describeError={describeFailure}
      close={close}
    >
      <Labeled label={t("name")}>
        <input {...bindText(name, setName)} autofocus maxLength={200} />
      </Labeled>
      <Labeled label={t("domains")}>
        <input {...bindText(domains, setDomains)} placeholder="example.com, example.org" />
      </Labeled>
      <p class="caption">{t("domainsHelp")}</p>
    </FormDialog>
  );
}

export default function CompanyChooser({ choose, close }: CompanyDialogProps) {
  const [query, setQuery] = useState("");
  const [isCreating, setCreating] = useState(false);
  const answer = usePagedAnswer("ListCompanies", { query });
  if (isCreating) return <NewCompanyDialog firstName={query} choose={choose} close={close} />;

  const companies = (answer.pages[0]?.companies ?? []).map(
    ({ companyId = "", name = "", domains = [] }) => ({
      value: companyId,
      label: name,
      hint: domains.join(", "),
    }),
  );
  const resets = [
    { value: "", label: t("companyByDomain") },
    { value: "none", label: t("noCompany") },
  ];
  const pick = (value: string) => {
    if (value === "new") return setCreating(true);
    close();
    choose(value);
  };
  return (
    <Dialog title={t("chooseCompany")} layout="palette" close={close}>
      <OptionList
        label={t("searchCompanies")}
        placeholder={t("searchCompanies")}
        options={[...companies, { value: "new", label: t("newCompany") }, ...(query ? [] : resets)]}
        isLoading={answer.isLoading}
        onSearch={setQuery}
        onPick={pick}
      />
      <LoadFailure {...answer} />
    </Dialog>
  );
}
