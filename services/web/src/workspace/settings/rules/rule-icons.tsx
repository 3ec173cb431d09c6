// The icons of greetings, rules, questions and canned replies.

import { createIcon } from "../../../ui/icons";

const BUBBLE = "M6 4.5h12a2 2 0 012 2v8a2 2 0 01-2 2h-7l-4 3.5v-3.5H6a2 2 0 01-2-2v-8a2 2 0 012-2z";

export const GreetingIcon = createIcon(
  <path d={`${BUBBLE}M9.5 8.5v.01M14.5 8.5v.01M9 11.8c1.6 1.8 4.4 1.8 6 0`} />,
);
export const RuleIcon = createIcon(<path d="M13 3.5L5.5 13.5H11l-.5 7 8-10.5H13z" />);
export const QuestionIcon = createIcon(
  <>
    <rect x="4" y="4.5" width="16" height="6" rx="3" />
    <rect x="4" y="13.5" width="11" height="6" rx="3" />
  </>,
);
export const ReplyIcon = createIcon(<path d={`${BUBBLE}M13.5 7.5l-3 6`} />);
