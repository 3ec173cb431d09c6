-- `examples_revision` rises with each change of an article or of a sorted question, and `revision`
-- only with articles. Each change locks this row first, so revisions are committed in order.
CREATE TABLE article_revisions (
    site text NOT NULL PRIMARY KEY REFERENCES sites (id),
    revision bigint NOT NULL,
    examples_revision bigint NOT NULL
);

-- The latest version of each article, and the site's revision that brought it.
CREATE TABLE articles (
    site text NOT NULL REFERENCES sites (id),
    id uuid NOT NULL,
    slug text NOT NULL,
    version bigint NOT NULL,
    revision bigint NOT NULL,
    position bigint NOT NULL DEFAULT 0,
    PRIMARY KEY (site, id),
    UNIQUE (site, slug)
);

-- `content` is an Article in JSON.
CREATE TABLE article_versions (
    site text NOT NULL,
    article uuid NOT NULL,
    version bigint NOT NULL,
    created_at bigint NOT NULL,
    author_name text NOT NULL,
    content text NOT NULL,
    PRIMARY KEY (site, article, version),
    FOREIGN KEY (site, article) REFERENCES articles (site, id) ON DELETE CASCADE
);

-- The rows of site_images that any version shows. The sweep of unused images spares them.
CREATE TABLE article_pictures (
    site text NOT NULL,
    article uuid NOT NULL,
    image text NOT NULL,
    PRIMARY KEY (site, article, image),
    FOREIGN KEY (site, article) REFERENCES articles (site, id) ON DELETE CASCADE
);

-- The embeddings of passages, as little-endian floats. `hash` is a VectorKey.
CREATE TABLE article_vectors (
    site text NOT NULL,
    hash bigint NOT NULL,
    article uuid NOT NULL,
    numbers bytea NOT NULL,
    PRIMARY KEY (site, hash),
    FOREIGN KEY (site, article) REFERENCES articles (site, id) ON DELETE CASCADE
);
CREATE INDEX article_vectors_of_article ON article_vectors (site, article);
