// For tests: the loader of a page that provides no details about the visitor.

import type { WidgetHost } from "../widget/loader-contract";

export const WIDGET_HOST: WidgetHost = {
  baseUrl: "http://host",
  siteKey: "pk",
  container: {} as HTMLElement,
  isOpen: true,
  startDetails: { queue: undefined, name: undefined, attributes: {} },
  customerJwtSource: undefined,
  language: "en",
  texts: {},
  siteDocument: {},
  preview: undefined,
  invitation: undefined,
  addStyles: () => {},
  launcher: {} as HTMLElement,
  open: () => {},
  close: () => {},
  showUnreadCount: () => {},
  forgetTrackedValues: () => {},
  emit: () => {},
  reportProblem: () => {},
};
