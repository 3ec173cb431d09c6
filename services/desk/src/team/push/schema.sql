-- The browsers that get pushes. A subscription ends with its sign-in.
CREATE TABLE push_subscriptions (
    site text NOT NULL,
    account uuid NOT NULL,
    sign_in bigint NOT NULL,
    endpoint text NOT NULL,
    public_key bytea NOT NULL,
    auth_secret bytea NOT NULL,
    -- The push service has ended it. The row stays, because the browser may not know.
    is_gone boolean NOT NULL DEFAULT false,
    PRIMARY KEY (account, sign_in),
    FOREIGN KEY (account, sign_in) REFERENCES sign_ins (account, id) ON DELETE CASCADE
);

CREATE INDEX push_subscriptions_by_site ON push_subscriptions (site);
