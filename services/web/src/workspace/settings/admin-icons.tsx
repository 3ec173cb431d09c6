// The icons that only the settings pages use.

import { createIcon } from "../../ui/icons";

export const PlusIcon = createIcon(<path d="M12 5v14M5 12h14" />);
export const UpIcon = createIcon(<path d="M12 19V5m0 0l-5.5 5.5M12 5l5.5 5.5" />);
export const DownIcon = createIcon(<path d="M12 5v14m0 0l-5.5-5.5M12 19l5.5-5.5" />);
export const ForwardIcon = createIcon(<path d="M9.5 6l6 6-6 6" />);
export const MenuIcon = createIcon(<path d="M4 7h16M4 12h16M4 17h16" />);
export const TrashIcon = createIcon(
  <path d="M4.5 7h15M9.5 7V4.5h5V7M6.5 7l.8 12.5h9.4L17.5 7M10.2 11v5M13.8 11v5" />,
);
export const EnvelopeIcon = createIcon(
  <>
    <rect x="3.5" y="5.5" width="17" height="13" rx="2" />
    <path d="M4 7.5l8 5.5 8-5.5" />
  </>,
);
export const HomeIcon = createIcon(<path d="M4.5 10.5L12 4l7.5 6.5v9H14.5v-5.5h-5v5.5h-5z" />);
export const GlobeIcon = createIcon(
  <>
    <circle cx="12" cy="12" r="8.2" />
    <path d="M3.8 12h16.4M12 3.8c-4.6 4.6-4.6 11.8 0 16.4 4.6-4.6 4.6-11.8 0-16.4" />
  </>,
);
export const HistoryIcon = createIcon(
  <path d="M4.3 14.5a8 8 0 1 0 .6-6.2M4.3 4v4.5h4.5M12 8v4.3l3 1.7" />,
);
export const PaletteIcon = createIcon(
  <>
    <path d="M12 3.8a8.2 8.2 0 100 16.4c1.6 0 2-1.2 1.5-2.2-.7-1.4.2-2.8 1.8-2.8h1.9c1.8 0 3-1.3 3-3.2A8.2 8.2 0 0012 3.8z" />
    <path d="M8 12v.01M10.2 8.2v.01M14.8 8.6v.01" stroke-width="2.4" />
  </>,
);
