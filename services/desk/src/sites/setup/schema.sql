-- Has one row once the installation is set up. Sites that tests create do not count.
CREATE TABLE setup (
    is_done boolean PRIMARY KEY,
    site text NOT NULL,
    administrator uuid NOT NULL
);
