CREATE INDEX unfinished_replays ON subscriptions (site) WHERE replay_from IS NOT NULL;
