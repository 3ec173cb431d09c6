// Buttons that do not submit their form, unless their `type` says so.

import type { ComponentProps, ComponentType } from "preact";

/** A secondary button, unless `class` gives it another look. */
export function Button(props: ComponentProps<"button">) {
  return <button type="button" class="secondary" {...props} />;
}

type IconButtonProps = ComponentProps<"button"> & { label: string; Icon: ComponentType };

/** The label names the button for screen readers, and is its tooltip unless there is a `title`. */
export function IconButton({ label, Icon, ...props }: IconButtonProps) {
  return (
    <button type="button" class="icon-button" aria-label={label} title={label} {...props}>
      <Icon />
    </button>
  );
}
