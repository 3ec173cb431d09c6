-- `LaggingPositions` as JSON. It stays empty until data format 2 is active.
ALTER TABLE stream_positions ADD COLUMN lagging_positions text;
