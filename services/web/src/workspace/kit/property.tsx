// A row with a name and a value, for a description list.

import type { ComponentChildren } from "preact";
import { parseWebAddress } from "../../ui/text/links";

/** Shows nothing without a value. */
export function Property({ name, children }: { name: string; children: ComponentChildren }) {
  if (!children) return null;
  const href = typeof children === "string" && /^http/i.test(children) && parseWebAddress(children);
  return (
    <div>
      <dt>{name}</dt>
      <dd>
        {href ? (
          <a
            class="truncated"
            title={href}
            href={href}
            target="_blank"
            rel="noopener noreferrer nofollow"
          >
            {href.replace(/^https?:\/\//, "")}
          </a>
        ) : (
          children
        )}
      </dd>
    </div>
  );
}
