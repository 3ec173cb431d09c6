// Fills and sends a text that the platform has approved for use outside the reply window.

import { useState } from "preact/hooks";
import { FormDialog, Labeled, LoadFailure, Loading, Notice } from "../../kit";
import { sendTemplate } from "../../store/actions/drafting";
import type { ChatProps } from "../../store/chat-props";
import { useQuery } from "../../store/use-workspace";
import { t } from "./texts";

const PARAMETER = /\{\{\w+\}\}/g;

/** `text` is empty until all values are filled in. */
export function useTemplateFields(channel: string | undefined) {
  const query = useQuery("ListChannelTemplates", channel ? { name: channel } : undefined);
  const [index, setIndex] = useState(0);
  const [values, setValues] = useState<Record<string, string>>({});
  const templates = query.data?.templates ?? [];
  const pattern = templates[index]?.text ?? "";
  const parameters = [...new Set(pattern.match(PARAMETER))];
  const readValue = (parameter: string) => values[index + parameter]?.trim();
  const text = pattern.replace(PARAMETER, (parameter) => readValue(parameter) || parameter);
  const fields = (
    <>
      {query.isLoading ? <Loading /> : <LoadFailure {...query} />}
      {query.data && !text && <Notice>{t("noTemplates")}</Notice>}
      {text && (
        <Labeled label={t("template")}>
          <select onChange={(event) => setIndex(event.currentTarget.selectedIndex)}>
            {templates.map(({ name, language }) => (
              <option key={`${name} ${language}`}>{`${name} (${language})`}</option>
            ))}
          </select>
        </Labeled>
      )}
      {parameters.map((name) => (
        <Labeled key={index + name} label={t("valueOf", { name })}>
          <input
            value={values[index + name]}
            onInput={(event) => setValues({ ...values, [index + name]: event.currentTarget.value })}
          />
        </Labeled>
      ))}
      {text && <bdi class="template-preview">{text}</bdi>}
    </>
  );
  return { fields, text: parameters.every(readValue) ? text : "" };
}

export function TemplateDialog(props: ChatProps & { name: string; close(): void }) {
  const { fields, text } = useTemplateFields(props.name);
  return (
    <FormDialog
      title={t("sendTemplate")}
      canSubmit={text !== ""}
      submit={() => sendTemplate(props, text)}
      close={props.close}
    >
      {fields}
    </FormDialog>
  );
}
