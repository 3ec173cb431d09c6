export type DocumentQueueWithALimit = {
/** How many of its conversations the agent has at once. */
readonly max: number;
/** The name of the queue. */
readonly name: string;
};

export type DocumentAgent = {
/** The account belongs to a program. */
readonly bot?: boolean;
/** In slots. A conversation takes the `slots_per_chat` of its queue. */
readonly capacity?: number;
/** The account cannot sign in. */
readonly disabled?: boolean;
/** The address with which the agent signs in. */
readonly email: string;
/** For queues that require the visitor's language. */
readonly languages?: (string)[];
/** The name that visitors and colleagues see. */
readonly name: string;
/** The queues that the agent serves, most important first. All queues if absent. */
readonly queues?: (string | DocumentQueueWithALimit)[];
/** A supervisor may also watch conversations and change settings. */
readonly role?: "agent" | "supervisor";
/** The agent's level in each skill. */
readonly skills?: Record<string, number>;
};

export type DocumentCalendar = {
/** Shifts that replace those of the week, by date (`2026-12-24`). `[]` closes the date. */
readonly holidays?: Record<string, (string)[]>;
/** The name by which queues, routes and rules refer to the calendar. */
readonly name: string;
/** Shifts such as `09:00-17:30`, by weekday (`mon`) or range of weekdays (`mon-fri`). */
readonly week?: Record<string, (string)[]>;
/** A name of the IANA database, such as `Europe/Berlin`. */
readonly zone: string;
};

export type DocumentLocalizedText = Record<string, string>;

export type DocumentConsent = {
/** The address of the full text. */
readonly link?: string;
/** The text that visitors accept, by language. */
readonly text?: DocumentLocalizedText;
/** Change it with the text, so that visitors accept again. */
readonly version: string;
};

export type DocumentField = {
/** Only for the kind `choice`. */
readonly choices?: (string)[];
/** The kind of value. */
readonly kind?: "text" | "number" | "date" | "choice";
/** The name in the API. */
readonly name: string;
/** A person of the staff cannot close a conversation in which the field is empty. */
readonly required?: boolean;
/** The name that staff see. `name` if absent. */
readonly title?: string;
};

export type DocumentIdentity = {
/** Visitors may chat without a JWT. */
readonly allow_anonymous?: boolean;
/** Public Ed25519 keys that verify the JWTs of customers, as PEM or Base64. */
readonly public_keys?: (string)[];
};

export type DocumentIncomingAddress = {
/** Must not contain `+`. */
readonly address: string;
/** The queue for mail to this address. The routes choose it if absent. */
readonly queue?: string;
};

export type DocumentMailTemplate = {
/** By language. */
readonly subject?: DocumentLocalizedText;
/** By language. `{name}` stands for the customer's name. */
readonly text?: DocumentLocalizedText;
};

export type DocumentMail = {
/** The addresses at which the site receives mail. */
readonly addresses?: (DocumentIncomingAddress)[];
/** The address from which mails come. The site sends no mail if it is absent. */
readonly sender_address?: string;
/** The site's title if absent. */
readonly sender_name?: string;
/** The mails that the action `mail` sends, by name. */
readonly templates?: Record<string, DocumentMailTemplate>;
/** An answer is mailed if the visitor has not read it after this time. */
readonly unread_after?: string;
};

export type DocumentPriority = {
/** The head start in the queue. No two priorities have the same. */
readonly minutes: number;
/** Must begin with a letter. */
readonly name: string;
/** The name that staff see. `name` if absent. */
readonly title?: string;
};

export type DocumentGreeting = {
/** The text, by language. */
readonly a?: DocumentLocalizedText;
/** A second variant. */
readonly b?: DocumentLocalizedText;
/** A third variant. */
readonly c?: DocumentLocalizedText;
/** A fourth variant. */
readonly d?: DocumentLocalizedText;
/** The share of visitors who see nothing, from `0%` to `90%`. */
readonly nothing?: string;
};

export type DocumentAction = {
/** In a document, a name begins with a letter, and a duration does not. */
readonly priority: string;
} | {
/** A queue of a site. 1–64 characters of `[a-z0-9-]`. */
readonly queue: string;
} | "notify" | {
/** One text in several languages, by BCP 47 tag. Never empty. */
readonly message?: DocumentLocalizedText;
} | "close" | {
/** A question of a site. 1–64 characters of `[a-z0-9-]`. */
readonly ask: string;
} | {
readonly tag: string;
} | {
/** Each visitor sees one variant of the greeting. */
readonly invite?: DocumentGreeting;
} | {
readonly mail: string;
} | "transcript" | {
readonly webhook: string;
} | {
readonly park: string;
};

export type DocumentChoice = {
/** The actions after the visitor has made this choice. */
readonly do?: (DocumentAction)[];
/** The text of the button, by language. */
readonly label?: DocumentLocalizedText;
/** The name by which rules refer to the choice. */
readonly name: string;
};

export type DocumentQuestion = {
/** Only for the kind `choice`. Frontdesk adds the choice `person`. */
readonly choices?: (DocumentChoice)[];
/** The actions after the answer. Not for the kind `choice`. */
readonly do?: (DocumentAction)[];
/** The kind of answer. */
readonly kind: "choice" | "text" | "phone" | "email" | "stars" | "score" | "code";
/** The name by which rules refer to the question. */
readonly name: string;
/** The question, by language. */
readonly text?: DocumentLocalizedText;
};

export type DocumentAlarm = {
/** How long the state may last; at least 5s for `visitor-lost`. Not for `answer-overdue` and `abandoned`. */
readonly after?: string;
/** The actions, in this order. */
readonly do?: (DocumentAction)[];
/** The state. */
readonly on: "answer-overdue" | "long-wait" | "unanswered" | "abandoned" | "visitor-lost";
};

export type DocumentLanguageRule = {
/** After this waiting time, agents of any language are suitable. Never if absent. */
readonly relax_after?: string;
/** Agents must speak the visitor's language, if it is known. */
readonly require: boolean;
};

export type DocumentSkillStep = {
/** The waiting time after which the step begins. The first step begins at once. */
readonly after?: string;
/** The lowest level in each skill. Every agent is suitable if absent. */
readonly require?: Record<string, number>;
};

export type DocumentUnservedPolicy = "wait" | {
/** A queue of a site. 1–64 characters of `[a-z0-9-]`. */
readonly queue: string;
} | "form" | "callback";

export type DocumentQueue = {
/** How an agent gets a conversation. */
readonly acceptance?: "offer" | "auto";
/** Which of several suitable agents is asked first. */
readonly agent_selection?: "least-loaded" | "longest-idle" | "best-proficiency" | "round-robin";
/** Actions for states that last too long. Without an alarm on `visitor-lost`, a conversation ends with a message after its visitor has been away for 5 minutes. */
readonly alarms?: (DocumentAlarm)[];
/** The SLA target for the first answer. */
readonly answer_within?: string;
/** After this wait the visitor is asked for contact details, and keeps the place in the queue. `0s`: never. */
readonly ask_for_contact_after?: string;
/** The calendar with the opening hours. Always open if absent. */
readonly hours?: string;
/** Whether agents must speak the visitor's language. */
readonly language?: DocumentLanguageRule;
/** How many conversations of the queue all agents together may have at once. The limit may be exceeded briefly, because the agents' states may be slightly outdated. */
readonly max_active?: number;
/** How many conversations of the queue one agent may have at once. */
readonly max_per_agent?: number;
/** The longest wait in this queue. Only opening hours count. */
readonly max_wait?: string;
/** The queue is full when so many conversations are waiting. */
readonly max_waiting?: number;
/** The name by which pages, routes and agents refer to the queue. */
readonly name: string;
/** How long an agent may take to answer an offer. */
readonly offer_timeout?: string;
/** A head start over other queues, in whole minutes of waiting time. */
readonly priority?: string;
/** The SLA target for each further answer. */
readonly reply_within?: string;
/** How long a transferred conversation waits before it returns to the agent who transferred it. `0s`: it never returns. */
readonly return_transfer_after?: string;
/** The skills that agents need, at first and after some waiting time. No step may require more than the step before it. */
readonly skills?: (DocumentSkillStep)[];
/** How much of an agent's capacity one conversation takes. */
readonly slots_per_chat?: number;
/** The SLA target for the end of a conversation. The customer's turns do not count. */
readonly solve_within?: string;
/** The name that staff see. `name` if absent. */
readonly title?: string;
/** How long a returning conversation waits for its previous agent, if that agent is signed in but has no free slots. */
readonly wait_for_previous_agent?: string;
/** For a conversation that arrives outside the opening hours. */
readonly when_closed?: DocumentUnservedPolicy;
/** For a conversation that arrives when the queue is full. `wait` is not possible. */
readonly when_full?: DocumentUnservedPolicy;
/** For a conversation that has waited for `max_wait`. `wait` is not possible. */
readonly when_max_wait_reached?: DocumentUnservedPolicy;
/** How long the slots stay taken after a conversation. */
readonly wrap_up?: string;
};

export type DocumentRetention = {
/** For a file, counted from its upload. As long as its conversation if absent. */
readonly attachments?: string;
/** For a conversation, counted from its end. Forever if absent. */
readonly closed?: string;
};

export type DocumentRouteConditions = {
/** Values by the name of an attribute. `*` matches any value that is present. */
readonly attributes?: Record<string, (string)[]>;
/** How the visitor comes, such as `web`. */
readonly channel?: (string)[];
/** Holds while this calendar is open. */
readonly during?: string;
/** The visitor's language. `de` also matches `de-AT`. */
readonly language?: (string)[];
/** Patterns for the address of the page. `*` stands for any text. */
readonly page?: (string)[];
/** Words of the message, in upper or lower case. */
readonly text?: (string)[];
};

export type DocumentRoute = {
/** The name that supervisors see. */
readonly name: string;
/** A head start in addition to the queue's, in whole minutes of waiting time. */
readonly priority?: string;
/** The queue that gets the conversation. */
readonly queue: string;
/** Without a condition, the route always matches. */
readonly when?: DocumentRouteConditions;
};

export type DocumentRuleConditions = {
/** The visitor's last answer to this question is the choice `yes`. */
readonly agreed?: string;
/** The name of the visitor's choice. */
readonly answer?: (string)[];
/** Values by the name of an attribute. `*` matches any value that is present. */
readonly attributes?: Record<string, (string)[]>;
/** The person who has ended the conversation. */
readonly by?: "agent" | "visitor";
/** How the visitor comes, such as `web`. */
readonly channel?: (string)[];
/** The number of the visitor's conversations up to this one. The rule needs `after`. */
readonly chats?: string | number;
/** Holds while this calendar is open. */
readonly during?: string;
/** The name of the event that the page reports. */
readonly event?: (string)[];
/** The visitor's language. `de` also matches `de-AT`. */
readonly language?: (string)[];
/** Holds while this calendar is closed. */
readonly outside?: string;
/** Patterns for the address of the page. `*` stands for any text. */
readonly page?: (string)[];
/** The question that the visitor has answered. */
readonly question?: (string)[];
/** The conversation's queue. */
readonly queue?: (string)[];
/** Whether the visitor has rated the conversation since it was last opened. */
readonly rated?: boolean;
/** The visitor's rating, from 1 to 5. */
readonly rating?: string | number;
/** The answer to a question for stars or a score. */
readonly score?: string | number;
/** Whether an agent has had the conversation since it began to wait. */
readonly served?: boolean;
/** A tag of the conversation. */
readonly tag?: (string)[];
/** The SLA target that was missed. */
readonly target?: ("answer" | "reply" | "solve")[];
/** Words of the message, in upper or lower case. */
readonly text?: (string)[];
/** The number of the visit to the web site, such as `2..`, `..3`, `2..4` or `5`. */
readonly visits?: string | number;
};

export type DocumentRule = {
/** The delay: up to 1h on `visit` and `event`, up to 7days on `late` and `unanswered`, and up to 90days on `closed`. */
readonly after?: string;
/** The rule does not fire. */
readonly disabled?: boolean;
/** The actions, in this order. */
readonly do?: (DocumentAction)[];
/** How long a visitor does not see a greeting again. Forever if absent. */
readonly every?: string;
/** The name that staff see. */
readonly name: string;
/** The cause of the rule. */
readonly on: "visit" | "event" | "started" | "message" | "answered" | "unanswered" | "late" | "due" | "closed" | "rated" | "hand";
/** The conditions under which the rule fires. Not every cause has every condition. */
readonly when?: DocumentRuleConditions;
};

export type DocumentWebhook = {
/** The webhook gets the events that this audience sees. */
readonly audience?: "public" | "internal";
/** The types of events that the webhook gets, such as `message`. All types if absent. */
readonly events?: (string)[];
/** The name by which rules refer to the webhook. */
readonly name: string;
/** The webhook gets only the events of the rules that name it. */
readonly only_from_rules?: boolean;
/** The address to which Frontdesk posts the events. */
readonly url: string;
};

export type DocumentWidget = {
/** The colour of the button and the header, such as `"#7a1fa2"`. YAML needs the quotes. */
readonly color?: string;
/** The id of an uploaded image. */
readonly logo?: string;
/** The side of the page. If absent, the side on which the visitor's lines of text end. */
readonly position?: "left" | "right";
/** Agents see what a visitor types before it is sent. Mention this in your privacy notice. */
readonly show_typing_text?: boolean;
/** The id of an uploaded image. */
readonly team_picture?: string;
/** Texts that replace the widget's own, by language and key. Together at most 6 KiB. */
readonly texts?: Record<string, Record<string, string>>;
/** Follows the visitor's system if absent. */
readonly theme?: "light" | "dark";
};

export type DocumentSite = {
/** Accounts to create or change. Other accounts stay as they are, also with `--prune`. */
readonly agents?: (DocumentAgent)[];
/** An agent who misses so many offers in a row is set to Away. No limit if absent. */
readonly away_after_missed?: number;
/** Opening hours to which queues, routes and rules can refer. */
readonly calendars?: (DocumentCalendar)[];
/** Visitors must accept this text before they start a conversation. */
readonly consent?: DocumentConsent;
/** The queue for conversations that name no queue and match no route. At first, the first queue. */
readonly default_queue?: string;
/** The fields of a conversation that the staff fills in. */
readonly fields?: (DocumentField)[];
/** Kinds of files that may be uploaded, such as `pdf`. Every kind if absent. */
readonly file_extensions?: (string)[];
/** How signed-in customers are recognised, and whether others may chat. */
readonly identity?: DocumentIdentity;
/** The sender of mails, the incoming addresses and the templates. */
readonly mail?: DocumentMail;
/** Pages that may show the widget, besides those of the gateway itself. */
readonly origins?: (string)[];
/** Query parameters that stay in the address of a visitor's page. */
readonly page_parameters?: (string)[];
/** The priorities that agents and rules give to conversations. */
readonly priorities?: (DocumentPriority)[];
/** The difficulty of the proof of work for new anonymous visitors. No proof if absent. */
readonly proof_of_work_bits?: number;
/** Questions that rules can ask. */
readonly questions?: (DocumentQuestion)[];
/** A site needs at least one queue. */
readonly queues?: (DocumentQueue)[];
/** How long conversations and files are kept. */
readonly retention?: DocumentRetention;
/** Choose the queue if a conversation names none. The first route that matches decides. */
readonly routes?: (DocumentRoute)[];
/** Greetings, automatic actions, macros and canned replies. Rules with the same cause fire in this order. */
readonly rules?: (DocumentRule)[];
/** The name of the site in mails and pages. Stays as it is if absent. */
readonly title?: string;
/** Programs that get the events of conversations. */
readonly webhooks?: (DocumentWebhook)[];
/** The look and the texts of the widget. */
readonly widget?: DocumentWidget;
};
