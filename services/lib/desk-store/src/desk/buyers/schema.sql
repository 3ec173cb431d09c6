-- The sites whose conversations belong in a buyer's inbox. `buyer` is her id on the platform.
CREATE TABLE buyer_sites (
    buyer uuid NOT NULL,
    site text NOT NULL REFERENCES sites (id),
    PRIMARY KEY (buyer, site)
) /*sqlite WITHOUT ROWID*/;

CREATE INDEX buyers_of_site ON buyer_sites (site);
