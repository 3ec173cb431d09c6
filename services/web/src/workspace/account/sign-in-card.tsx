// The frame of the pages that people see before they are signed in.

import "./sign-in.css";
import type { ComponentChildren } from "preact";
import { FrontdeskLogo } from "../frontdesk-logo";
import { LanguageChooser } from "../language-chooser";

interface SignInCardProps {
  purpose: string | undefined;
  submit(form: FormData): void;
  children: ComponentChildren;
}

export function SignInCard({ purpose, submit, children }: SignInCardProps) {
  const onSubmit = (event: SubmitEvent) => {
    event.preventDefault();
    submit(new FormData(event.currentTarget as HTMLFormElement));
  };
  return (
    <main class="sign-in">
      <form onSubmit={onSubmit}>
        <h1>
          <FrontdeskLogo /> Frontdesk
        </h1>
        {purpose && <p class="muted">{purpose}</p>}
        {children}
      </form>
      <LanguageChooser />
    </main>
  );
}
