// The company in a customer's details. The chooser is downloaded when it is first opened.

import type { Customer } from "@frontdesk/client/api";
import { PencilIcon } from "lucide-preact";
import { useState } from "preact/hooks";
import { Button } from "../../kit";
import { Property } from "../../kit/property";
import { lazyComponent } from "../../navigation/lazy";
import { routeHref } from "../../navigation/router";
import { t } from "./texts";

const CompanyChooser = lazyComponent(() => import("./company-dialogs"));

export const companyHref = (id?: string) => routeHref(["customers", "companies", id]);

export function CompanyProperty(props: { customer: Customer; choose(id: string): unknown }) {
  const { company } = props.customer;
  const [isChoosing, setChoosing] = useState(false);
  return (
    <Property name={t("company")}>
      <div class="customer-company">
        {company && (
          <a class="truncated" href={companyHref(company.companyId)}>
            {company.name}
          </a>
        )}
        <Button
          class={company ? "icon-button small" : "inline-field muted"}
          aria-label={company ? t("chooseCompany") : `${t("company")}: ${t("add")}`}
          onClick={() => setChoosing(true)}
        >
          {company ? <PencilIcon /> : t("add")}
        </Button>
      </div>
      {isChoosing && <CompanyChooser choose={props.choose} close={() => setChoosing(false)} />}
    </Property>
  );
}
