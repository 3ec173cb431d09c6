-- The last time that each article was deleted, or lost a public text. `withdrawal` is an
-- ArticleWithdrawal as JSON. The row outlasts its article.
CREATE TABLE withdrawn_articles (
    site text NOT NULL REFERENCES sites (id),
    article uuid NOT NULL,
    withdrawn_at bigint NOT NULL,
    withdrawal text NOT NULL,
    PRIMARY KEY (site, article)
);
