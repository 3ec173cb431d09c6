-- The account that has saved the view, and may still change it after sharing it. Version 0.1 leaves
-- it empty.
ALTER TABLE saved_views ADD COLUMN author uuid;
