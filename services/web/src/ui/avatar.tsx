// A round picture of a person with their initials, or with a symbol when there is no name.

import { UserRoundIcon } from "lucide-preact";
import { initials } from "./format";

export function Avatar({ name }: { name: string | undefined }) {
  return (
    <span class="avatar" aria-hidden="true">
      {initials(name ?? "") || <UserRoundIcon />}
    </span>
  );
}
