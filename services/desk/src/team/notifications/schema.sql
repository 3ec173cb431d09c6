-- `muted` is a JSON list of the kinds of emails that the agent has turned off.
CREATE TABLE notification_choices (
    site text NOT NULL REFERENCES sites (id),
    account uuid NOT NULL,
    muted text NOT NULL,
    PRIMARY KEY (site, account)
);

-- The agent has seen the events up to `seq`, or has got an email about them.
CREATE TABLE dismissed_notifications (
    site text NOT NULL REFERENCES sites (id),
    account uuid NOT NULL,
    conversation uuid NOT NULL,
    seq bigint NOT NULL,
    dismissed_at bigint NOT NULL,
    PRIMARY KEY (site, account, conversation)
);

CREATE INDEX dismissed_notifications_of_conversation ON dismissed_notifications (site, conversation);
