CREATE INDEX marks_of_site ON site_marks (site);
