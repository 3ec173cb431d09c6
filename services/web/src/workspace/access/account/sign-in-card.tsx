// The frame of the pages that people see before they are signed in.

import { Form } from "../../kit";
import "./sign-in.css";
import type { ComponentChildren } from "preact";
import { FrontdeskLogo } from "../../kit/frontdesk-logo";
import { LanguageChooser } from "../../kit/language-chooser";

interface SignInCardProps {
  purpose: string | undefined;
  submit(form: FormData): void;
  children: ComponentChildren;
}

export function SignInCard({ purpose, submit, children }: SignInCardProps) {
  return (
    <main class="sign-in">
      <Form submit={submit}>
        <h1>
          <FrontdeskLogo /> Frontdesk
        </h1>
        {purpose && <p class="muted">{purpose}</p>}
        {children}
      </Form>
      <LanguageChooser />
    </main>
  );
}
