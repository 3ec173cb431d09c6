// Shows a greeting, a message or a question in the real widget.

import { useState } from "preact/hooks";
import { WidgetPreview } from "../../../../widget/preview-frame";
import { renderOptions } from "../../../kit";
import { languageName, TEXTS_LANGUAGE } from "../../../language/page-language";
import { useDocument } from "../../settings-store";
import { type EmailTemplate, type LocalizedText, pickText, type Question } from "./rule-document";
import { t } from "./texts";

const SAMPLE_VISITOR_NAME = "Emma";

interface VisitorPreviewProps {
  invitation?: LocalizedText;
  /** A question, or a plain message if it has no kind. */
  message?: Partial<Question> | undefined;
  email?: EmailTemplate | undefined;
}

export function VisitorPreview({ invitation, message, email }: VisitorPreviewProps) {
  const { widget = {} } = useDocument().draft;
  const [chosen, setChosen] = useState(TEXTS_LANGUAGE);
  const languages = Object.keys(invitation ?? message?.text ?? email?.text ?? {});
  const language = languages.includes(chosen) ? chosen : (languages[0] ?? chosen);
  const show = (text: LocalizedText | undefined) => pickText(text, language) || "…";
  const showWithName = (text: LocalizedText | undefined) =>
    show(text).replaceAll(/\{(first_)?name\}/g, SAMPLE_VISITOR_NAME);
  const choices = message?.choices?.map(({ label }) => show(label));
  const question = message && {
    text: showWithName(message.text),
    ...(message.kind && { kind: message.kind }),
    ...(choices && { choices }),
  };
  return (
    <section class="visitor-preview" data-tall={message?.kind !== undefined}>
      <div class="visitor-preview-heading">
        <h2>{t("preview")}</h2>
        {languages.length > 1 && (
          <select
            aria-label={t("previewLanguage")}
            value={language}
            onChange={(event) => setChosen(event.currentTarget.value)}
          >
            {renderOptions(languages.map((tag) => [tag, languageName(tag)]))}
          </select>
        )}
      </div>
      {email && (
        <div class="email-preview" lang={language} dir="auto">
          <h3>{showWithName(email.subject)}</h3>
          <p>{showWithName(email.text)}</p>
          <p class="muted" lang={TEXTS_LANGUAGE}>
            {t("emailLinkNote")}
          </p>
        </div>
      )}
      {invitation || question ? (
        <WidgetPreview
          title={t("preview")}
          document={widget}
          language={language}
          invitation={invitation && show(invitation)}
          question={question}
        />
      ) : (
        !email && <p>{t("previewNothing")}</p>
      )}
    </section>
  );
}
