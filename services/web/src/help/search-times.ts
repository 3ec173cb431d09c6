// The pauses in typing after which the help centre and the widget act on a search.

export const SEARCH_DELAY_MS = 100;
/** Only then is a search without a result counted, so the team sees no halves of words. */
export const SEARCH_FINISHED_MS = 2_000;
