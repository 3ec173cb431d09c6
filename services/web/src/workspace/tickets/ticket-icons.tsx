// The icons of tickets and mails.

import { createIcon } from "../../ui/icons";

export const SnoozeIcon = createIcon(<path d="M19.5 14.2A8 8 0 019.8 4.5a8 8 0 109.7 9.7z" />);
export const WakeIcon = createIcon(
  <>
    <circle cx="12" cy="12" r="3.8" />
    <path d="M12 3.5v1.7M12 18.8v1.7M3.5 12h1.7M18.8 12h1.7M6 6l1.2 1.2M16.8 16.8L18 18M6 18l1.2-1.2M16.8 7.2L18 6" />
  </>,
);
export const SortIcon = createIcon(
  <path d="M4 7h5M4 12h7M4 17h9M17.5 6v12m0 0l-2.8-2.8M17.5 18l2.8-2.8" />,
);
export const EnvelopeIcon = createIcon(
  <>
    <rect x="3.5" y="5.5" width="17" height="13" rx="2" />
    <path d="M4.5 7.5l7.5 5.5 7.5-5.5" />
  </>,
);
