// The steps that an owner takes on the pages of a messenger or an email provider.

import "./channels.css";

/** Each line is a step. Backticks enclose the platform's own words. */
export function PlatformSteps({ text = "" }) {
  return (
    <ol class="channel-steps">
      {text.split("\n").map((step) => (
        <li key={step}>
          {step.split("`").map((part, index) => (index % 2 ? <b key={part}>{part}</b> : part))}
        </li>
      ))}
    </ol>
  );
}
