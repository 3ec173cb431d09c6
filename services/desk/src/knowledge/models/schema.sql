-- How much a site has used its models on the last day with a call. Days count from 1970, in UTC.
CREATE TABLE model_calls (
    site text PRIMARY KEY REFERENCES sites (id),
    day bigint NOT NULL,
    calls bigint NOT NULL,
    tokens bigint NOT NULL,
    millis bigint NOT NULL
);
