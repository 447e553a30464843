-- What replicated state forgets in time: see ITombstoneTable and IOperationTable.

-- The head of a RetiredLivesLog. Its version is in "partition", where commits check it.
CREATE TABLE aa.lives (
    partition integer PRIMARY KEY, intervals bigint NOT NULL DEFAULT 0, untold text NOT NULL DEFAULT '', trimmed bigint NOT NULL DEFAULT 0,
    last_part bigint NOT NULL DEFAULT 0, weight bigint NOT NULL DEFAULT 0, one_value bytea NOT NULL DEFAULT ''
) WITH (fillfactor = 50);
INSERT INTO aa.lives (partition) SELECT number FROM aa.partition;

CREATE TABLE aa.lives_part (partition integer, place bigint, content bytea NOT NULL, PRIMARY KEY (partition, place));

CREATE TABLE aa.archive (
    grain uuid, operation uuid, partition integer NOT NULL, mark bigint NOT NULL, at bigint NOT NULL, fingerprint bigint NOT NULL,
    PRIMARY KEY (grain, operation)
) WITH (autovacuum_vacuum_scale_factor = 0.05, vacuum_truncate = false);
CREATE INDEX ON aa.archive (partition, at);

CREATE FUNCTION aa.settle_tombstones(
    _incarnation text, _partition integer, _living bytea[], _versions bigint[], _postponed bytea[], _now bigint) RETURNS void
LANGUAGE plpgsql AS $$
DECLARE
    gone integer := 0;
BEGIN
    PERFORM aa.lock_partition(_partition, _incarnation);
    FOR i IN 1 .. cardinality(_living) LOOP
        -- One that was written since may have been emptied again.
        DELETE FROM aa.tombstone WHERE key = _living[i] AND (SELECT version FROM aa.grain WHERE key = _living[i]) = _versions[i];
        gone := gone + FOUND::integer;
    END LOOP;
    UPDATE aa.tombstone SET since = _now WHERE key = ANY (_postponed);
    UPDATE aa.partition SET tombstones = tombstones - gone WHERE number = _partition;
END $$;

CREATE FUNCTION aa.retire(_p aa.partition, _intervals integer, _are_untold boolean) RETURNS void LANGUAGE plpgsql AS $$
BEGIN
    UPDATE aa.partition SET retired = _p.retired + 1 WHERE number = _p.number;
    UPDATE aa.lives SET intervals = _intervals, untold = CASE WHEN _are_untold THEN (_p.retired + 1)::text ELSE untold END
    WHERE partition = _p.number;
END $$;

CREATE FUNCTION aa.replace_lives(
    _incarnation text, _partition integer, _version bigint, _lives bytea, _intervals integer, _are_untold boolean) RETURNS boolean
LANGUAGE plpgsql AS $$
DECLARE
    p aa.partition := aa.lock_partition(_partition, _incarnation);
BEGIN
    IF p.retired <> _version THEN RETURN false; END IF;
    UPDATE aa.lives SET one_value = _lives WHERE partition = _partition;
    PERFORM aa.retire(p, _intervals, _are_untold);
    RETURN true;
END $$;

-- A part without weight only repeats what is retired.
CREATE FUNCTION aa.append_lives(
    _incarnation text, _partition integer, _part bytea, _weight integer, _intervals integer, _are_untold boolean) RETURNS void
LANGUAGE plpgsql AS $$
DECLARE
    p aa.partition := aa.lock_partition(_partition, _incarnation);
BEGIN
    WITH head AS (UPDATE aa.lives SET last_part = last_part + 1, weight = weight + _weight WHERE partition = _partition RETURNING last_part)
    INSERT INTO aa.lives_part SELECT _partition, last_part, _part FROM head;
    IF _weight > 0 THEN PERFORM aa.retire(p, _intervals, _are_untold); END IF;
END $$;

CREATE FUNCTION aa.trim_lives(_incarnation text, _partition integer, _last bigint, _one_value bytea) RETURNS void LANGUAGE plpgsql AS $$
BEGIN
    PERFORM aa.lock_partition(_partition, _incarnation);
    DELETE FROM aa.lives_part WHERE partition = _partition AND place <= _last;
    UPDATE aa.lives SET trimmed = greatest(trimmed, _last), weight = 0, one_value = coalesce(nullif(one_value, _one_value), '')
    WHERE partition = _partition;
END $$;

CREATE FUNCTION aa.note_told(_incarnation text, _partition integer, _untold text) RETURNS void LANGUAGE plpgsql AS $$
BEGIN
    PERFORM aa.lock_partition(_partition, _incarnation);
    UPDATE aa.lives SET untold = '' WHERE partition = _partition AND untold = _untold;
END $$;

-- One that is only copied again keeps its lowest mark: a backup that has seen that mark needs it.
CREATE FUNCTION aa.archive_operations(
    _by aa.writer_data, _partition integer, _grain uuid, _mark bigint, _operations uuid[], _times bigint[], _fingerprints bigint[],
    OUT count bigint, OUT nothing bigint[]) LANGUAGE plpgsql AS $$
BEGIN
    PERFORM aa.lock_partition(_partition, _by.incarnation);
    INSERT INTO aa.archive AS a SELECT _grain, u.operation, _partition, _mark, u.at, u.fingerprint
    FROM unnest(_operations, _times, _fingerprints) u (operation, at, fingerprint)
    ON CONFLICT (grain, operation) DO UPDATE SET mark = _mark, at = excluded.at, fingerprint = excluded.fingerprint
    WHERE a.at < excluded.at OR (a.at = excluded.at AND a.mark > _mark);
    count := aa.count_write(_by);
    nothing := '{}';
END $$;

-- The counts go when the ring is empty. What is archived is older than the ring, so it has expired too.
CREATE FUNCTION aa.expire_ring(_partition integer, _key bytea, _before bigint) RETURNS void LANGUAGE plpgsql AS $$
BEGIN
    PERFORM FROM aa.partition WHERE number = _partition FOR NO KEY UPDATE;
    DELETE FROM aa.grain_operation WHERE grain = (SELECT id FROM aa.grain WHERE key = _key) AND at < _before;
    UPDATE aa.grain g SET operation_count = 0, archived_count = 0, archived_newest = 0, lost = NULL
    WHERE key = _key AND operation_count > 0 AND (SELECT min(slot) FROM aa.grain_operation WHERE grain = g.id) IS NULL;
END $$;
