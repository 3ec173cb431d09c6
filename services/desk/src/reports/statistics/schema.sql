-- Anonymous counts of goals, invitations and canned replies. Days are counted from 1970, in UTC.
CREATE TABLE rule_counts (
    site text NOT NULL REFERENCES sites (id),
    day bigint NOT NULL,
    rule text NOT NULL,
    variant text NOT NULL,
    step text NOT NULL,
    goal text NOT NULL,
    count bigint NOT NULL,
    PRIMARY KEY (site, day, rule, variant, step, goal)
) /*sqlite WITHOUT ROWID*/;
