// A person's picture. Initials on the person's own colour show until it has loaded, or in its place.

import { UserRoundIcon } from "lucide-preact";
import { useState } from "preact/hooks";

const HUES = [5, 55, 90, 125, 155, 185, 215, 245, 275, 310];

interface AvatarProps {
  name: string | undefined;
  src?: string;
  size?: "xs" | "sm" | "md" | "lg" | "xl";
  /** An agent's status, shown as a dot. */
  status?: string;
}

export function Avatar({ name = "", src, size = "md", status }: AvatarProps) {
  const [loadedSrc, setLoadedSrc] = useState<string>();
  const hash = [...name].reduce((sum, letter) => (sum * 31 + letter.charCodeAt(0)) % 9239, 7);
  const letters = findInitials(name).slice(0, size === "xs" ? 1 : 2);
  return (
    <span
      class="avatar"
      data-size={size}
      data-initials={letters.join("") || undefined}
      style={{ "--hue": HUES[hash % HUES.length] }}
      aria-hidden="true"
    >
      {letters.length === 0 && <UserRoundIcon />}
      {src && <img src={src} alt="" hidden={loadedSrc !== src} onLoad={() => setLoadedSrc(src)} />}
      {status && <span class="status-dot" data-status={status} />}
    </span>
  );
}

/** The first letters of the first and the last word. Numbers and an address's domain give none. */
export function findInitials(name: string): string[] {
  const words = name.replace(/@.*| \w*\d\w*$/, "").split(/[\s._]+/);
  const letters = words.flatMap((word) => word.match(/^\p{L}\p{M}*/u)?.[0].toUpperCase() ?? []);
  return letters.filter((_, index) => index === 0 || index === letters.length - 1);
}
