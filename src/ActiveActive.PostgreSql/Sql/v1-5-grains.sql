-- Replicated state: see IGrainTable. Keys are bytes, so that they sort as in every other store.
-- Locks are taken in this order: the incarnation's, partitions by their number, the caller's count of writes.
-- Whoever changes a grain first locks its partition.

CREATE TABLE aa.identity (
    one boolean PRIMARY KEY DEFAULT true CHECK (one), incarnation text NOT NULL DEFAULT '', run text NOT NULL DEFAULT '',
    history text NOT NULL DEFAULT '', flushes_first boolean NOT NULL DEFAULT false, restoring text NOT NULL DEFAULT '');
INSERT INTO aa.identity DEFAULT VALUES;

-- See WriteCounts.
CREATE TABLE aa.write_count (writer integer PRIMARY KEY, counts bigint[] NOT NULL) WITH (fillfactor = 10);

-- It counts its rows in other tables, which would take too long to count each time.
CREATE TABLE aa.partition (
    number integer PRIMARY KEY, last_life bigint NOT NULL DEFAULT 0, last_shipment bigint NOT NULL DEFAULT 0,
    confirmed bigint NOT NULL DEFAULT 0, grains bigint NOT NULL DEFAULT 0, dirty bigint NOT NULL DEFAULT 0,
    tombstones bigint NOT NULL DEFAULT 0, conflicts bigint NOT NULL DEFAULT 0, retired bigint NOT NULL DEFAULT 0
) WITH (fillfactor = 10);
INSERT INTO aa.partition (number) SELECT generate_series(0, 63);

CREATE TABLE aa.bucket (partition integer, number integer, digest bigint NOT NULL, PRIMARY KEY (partition, number)) WITH (fillfactor = 50);

-- No column that a write changes has an index, so that it stays within its page.
CREATE TABLE aa.grain (
    key bytea PRIMARY KEY, id bigint GENERATED ALWAYS AS IDENTITY, version bigint NOT NULL, digest bigint NOT NULL,
    last_dot bigint NOT NULL, operation_count bigint NOT NULL, archived_count bigint NOT NULL, archived_newest bigint NOT NULL,
    conflict_count bigint NOT NULL, schema integer NOT NULL, patches integer NOT NULL, write_name text NOT NULL, life text NOT NULL,
    lost text, state bytea NOT NULL,
    dot_before bigint -- only so that an UPDATE can return what last_dot was
) WITH (fillfactor = 70, autovacuum_vacuum_scale_factor = 0.05, vacuum_truncate = false);
ALTER TABLE aa.grain ALTER state SET STORAGE EXTERNAL;

CREATE TABLE aa.grain_patch (grain bigint, number integer, bytes bytea NOT NULL, PRIMARY KEY (grain, number));
CREATE TABLE aa.grain_operation (grain bigint, slot integer, at bigint NOT NULL, content bytea NOT NULL, PRIMARY KEY (grain, slot))
    WITH (fillfactor = 90);
CREATE TABLE aa.grain_conflict (grain bigint, slot integer, content bytea NOT NULL, PRIMARY KEY (grain, slot));

-- What a grain has to ship; an empty delta stands for its state. Without a row, everything up to its last dot is in the hub.
CREATE TABLE aa.outbox (
    key bytea PRIMARY KEY, partition integer NOT NULL, waits_since bigint NOT NULL, since bigint NOT NULL, from_dot bigint NOT NULL,
    to_dot bigint NOT NULL, shipped bigint NOT NULL, life text NOT NULL, delta bytea NOT NULL
) WITH (fillfactor = 70, autovacuum_vacuum_scale_factor = 0, autovacuum_vacuum_threshold = 2000, autovacuum_vacuum_cost_delay = 0,
    vacuum_truncate = false);
ALTER TABLE aa.outbox ALTER delta SET STORAGE EXTERNAL;
CREATE INDEX ON aa.outbox (partition, waits_since);

CREATE TABLE aa.tombstone (key bytea PRIMARY KEY, partition integer NOT NULL, since bigint NOT NULL);
CREATE INDEX ON aa.tombstone (partition, since);

CREATE TABLE aa.conflict (name bytea PRIMARY KEY, partition integer NOT NULL, at bigint NOT NULL);
CREATE INDEX ON aa.conflict (partition, at, name) WHERE at >= 0;

CREATE TYPE aa.writer_data AS (incarnation text, writer integer, slot integer, acknowledged bigint[]);
CREATE TYPE aa.slot_data AS (slot integer, at bigint, content bytea);
-- See GrainWrite. Null leaves a value as it is. With the number of a patch, the state is that patch.
CREATE TYPE aa.write_data AS (
    partition integer, bucket integer, key bytea, expected bigint, version bigint, retired bigint, name text, schema integer,
    patch integer, state bytea, digest bigint, digest_change bigint, is_tombstone boolean, life text, ends_life boolean,
    since bigint, from_dot bigint, to_dot bigint, delta bytea, operation_count bigint, operations aa.slot_data[],
    archived_count bigint, archived_newest bigint, lost text, conflict_count bigint, conflicts aa.slot_data[], is_plain boolean);

-- Decides under which incarnation the store goes on: see Incarnations.FindAsync. A restart keeps it only if both runs flushed first.
CREATE FUNCTION aa.admit(
    _run text, _history text, _continues text, _flushes_first boolean, _fresh text, _damaged text, _restored text)
RETURNS text[] LANGUAGE plpgsql AS $$
DECLARE
    was aa.identity;
BEGIN
    PERFORM pg_advisory_xact_lock('aa.identity'::regclass::integer, 0);
    SELECT * INTO was FROM aa.identity WHERE one;
    IF was.restoring <> _restored AND was.restoring || was.incarnation <> '' THEN RETURN ARRAY['restoring', was.restoring]; END IF;
    IF was.incarnation NOT IN ('', _damaged)
        AND (was.run = _run OR (was.flushes_first AND _flushes_first AND starts_with(was.history, _continues))) THEN
        UPDATE aa.identity SET run = _run, history = _history, flushes_first = flushes_first AND _flushes_first WHERE one;
        RETURN ARRAY[was.incarnation, CASE WHEN was.run = _run THEN 'same' ELSE 'kept' END];
    END IF;
    UPDATE aa.identity SET incarnation = _fresh, run = _run, history = _history, flushes_first = _flushes_first, restoring = _restored
    WHERE one;
    UPDATE aa.partition SET last_life = 0, last_shipment = 0, confirmed = 0;
    RETURN ARRAY[_fresh, CASE WHEN was.incarnation = '' THEN 'empty' ELSE 'lost' END];
END $$;

-- The incarnation cannot end before this transaction does (G5).
CREATE FUNCTION aa.require(_incarnation text) RETURNS void LANGUAGE plpgsql AS $$
DECLARE
    actual text := pg_advisory_xact_lock_shared('aa.identity'::regclass::integer, 0);
BEGIN
    SELECT incarnation INTO actual FROM aa.identity WHERE one;
    IF actual <> _incarnation THEN RAISE 'the incarnation is %', actual USING ERRCODE = 'AA002'; END IF;
END $$;

CREATE FUNCTION aa.lock_partition(_number integer, _incarnation text) RETURNS aa.partition LANGUAGE plpgsql AS $$
DECLARE
    p aa.partition;
BEGIN
    PERFORM aa.require(_incarnation);
    SELECT * INTO STRICT p FROM aa.partition WHERE number = _number FOR NO KEY UPDATE;
    RETURN p;
END $$;

-- Ends a write that must not be lost unnoticed, and undoes it if an earlier one was.
CREATE FUNCTION aa.count_write(_by aa.writer_data) RETURNS bigint LANGUAGE plpgsql AS $$
DECLARE
    now bigint[];
BEGIN
    LOOP
        UPDATE aa.write_count SET counts[_by.slot] = counts[_by.slot] + 1 WHERE writer = _by.writer RETURNING counts INTO now;
        EXIT WHEN FOUND;
        INSERT INTO aa.write_count VALUES (_by.writer, array_fill(0, ARRAY[cardinality(_by.acknowledged)])) ON CONFLICT DO NOTHING;
    END LOOP;
    FOR i IN 1 .. cardinality(now) LOOP
        IF now[i] - (i = _by.slot)::integer < _by.acknowledged[i] THEN
            RAISE 'acknowledged writes are missing' USING ERRCODE = 'AA003';
        END IF;
    END LOOP;
    RETURN now[_by.slot];
END $$;

CREATE FUNCTION aa.reserve(_by aa.writer_data, _partition integer, _lives integer, _shipments integer, OUT count bigint, OUT last bigint[])
LANGUAGE plpgsql AS $$
BEGIN
    PERFORM aa.require(_by.incarnation);
    UPDATE aa.partition SET last_life = last_life + _lives, last_shipment = last_shipment + _shipments WHERE number = _partition
    RETURNING ARRAY[last_life, last_shipment, confirmed] INTO STRICT last;
    count := aa.count_write(_by);
END $$;

-- The version of the retired lives rises to that of the grain, and a new grain's begins there: a key's versions never repeat.
CREATE FUNCTION aa.remove_grain(INOUT _p aa.partition, _key bytea, _id bigint, _version bigint) LANGUAGE plpgsql AS $$
BEGIN
    DELETE FROM aa.grain WHERE key = _key;
    _p.grains := _p.grains - FOUND::integer;
    DELETE FROM aa.outbox WHERE key = _key;
    _p.dirty := _p.dirty - FOUND::integer;
    DELETE FROM aa.tombstone WHERE key = _key;
    _p.tombstones := _p.tombstones - FOUND::integer;
    DELETE FROM aa.grain_patch WHERE grain = _id;
    DELETE FROM aa.grain_operation WHERE grain = _id;
    DELETE FROM aa.grain_conflict WHERE grain = _id;
    _p.retired := greatest(_p.retired, _version);
END $$;

-- Writes the row of a grain, a new one if it has no id, and its operations. Answers its id.
CREATE FUNCTION aa.put_grain(w aa.write_data, INOUT _id bigint) LANGUAGE plpgsql AS $$
BEGIN
    IF _id IS NULL THEN
        INSERT INTO aa.grain VALUES (
            w.key, DEFAULT, w.version, w.digest, coalesce(w.to_dot, 0), coalesce(w.operation_count, 0), coalesce(w.archived_count, 0),
            coalesce(w.archived_newest, 0), coalesce(w.conflict_count, 0), w.schema, 0, w.name, coalesce(w.life, ''), w.lost, w.state)
        RETURNING id INTO _id;
    ELSE
        UPDATE aa.grain SET version = w.version, digest = w.digest, schema = w.schema, write_name = w.name, life = coalesce(w.life, life),
            last_dot = greatest(CASE WHEN w.life IS NULL THEN last_dot ELSE 0 END, w.to_dot),
            patches = w.patch, state = CASE WHEN w.patch = 0 THEN w.state ELSE state END,
            operation_count = coalesce(w.operation_count, operation_count), lost = coalesce(w.lost, lost),
            archived_count = coalesce(w.archived_count, archived_count), archived_newest = coalesce(w.archived_newest, archived_newest),
            conflict_count = coalesce(w.conflict_count, conflict_count)
        WHERE key = w.key;
    END IF;
    IF cardinality(w.operations) = 0 THEN RETURN; END IF;
    INSERT INTO aa.grain_operation SELECT _id, o.* FROM unnest(w.operations) o
    ON CONFLICT (grain, slot) DO UPDATE SET at = excluded.at, content = excluded.content;
END $$;

-- The parts of a write that few have: patches, the end of a life, a tombstone and conflicts.
CREATE FUNCTION aa.write_rest(INOUT _p aa.partition, _w aa.write_data, _id bigint, _now bigint) LANGUAGE plpgsql AS $$
DECLARE
    c aa.slot_data;
    mark bytea;
BEGIN
    IF _w.patch > 0 THEN
        INSERT INTO aa.grain_patch VALUES (_id, _w.patch, _w.state) ON CONFLICT (grain, number) DO UPDATE SET bytes = excluded.bytes;
    ELSE
        DELETE FROM aa.grain_patch WHERE grain = _id;
    END IF;
    IF _w.ends_life THEN
        DELETE FROM aa.outbox WHERE key = _w.key;
        _p.dirty := _p.dirty - FOUND::integer;
    END IF;
    IF _w.is_tombstone THEN
        DELETE FROM aa.tombstone WHERE key = _w.key;
        _p.tombstones := _p.tombstones + 1 - FOUND::integer;
        INSERT INTO aa.tombstone VALUES (_w.key, _p.number, _now);
    END IF;
    FOREACH c IN ARRAY coalesce(_w.conflicts, '{}') LOOP
        INSERT INTO aa.grain_conflict VALUES (_id, c.slot, c.content) ON CONFLICT (grain, slot) DO UPDATE SET content = excluded.content;
        mark := convert_to(c.slot || ':', 'UTF8') || _w.key;
        DELETE FROM aa.conflict WHERE name = mark;
        _p.conflicts := _p.conflicts + 1 - FOUND::integer;
        INSERT INTO aa.conflict VALUES (mark, _p.number, greatest(c.at, 0));
    END LOOP;
END $$;

-- Any write, to a partition that is locked. Answers a GrainCommitStatus; the version found for a conflict, else the dot that is shipped;
-- and how many conflicts the partition had no room for.
CREATE FUNCTION aa.commit_one(w aa.write_data, _now bigint, _most_dirty integer, _most_conflicts integer) RETURNS bigint[]
LANGUAGE plpgsql AS $$
DECLARE
    p aa.partition;
    g record;
    dot bigint;
BEGIN
    SELECT * INTO STRICT p FROM aa.partition WHERE number = w.partition;
    SELECT id, version, last_dot, patches, life, (SELECT shipped FROM aa.outbox WHERE key = w.key) INTO g FROM aa.grain WHERE key = w.key;
    IF coalesce(g.version, 0) <> w.expected THEN RETURN ARRAY[1, coalesce(g.version, 0), 0]; END IF;
    IF w.retired <> p.retired THEN RETURN '{4, 0, 0}'; END IF;
    IF w.to_dot IS NOT NULL AND g.shipped IS NULL AND p.dirty >= _most_dirty THEN RETURN '{3, 0, 0}'; END IF;
    -- Dots begin again in a new life.
    dot := CASE WHEN (w.life IS NULL OR w.ends_life) AND w.state <> '' THEN coalesce(g.shipped, g.last_dot, 0) ELSE 0 END;
    INSERT INTO aa.bucket AS b VALUES (w.partition, w.bucket, w.digest_change)
    ON CONFLICT (partition, number) DO UPDATE SET digest = b.digest + excluded.digest;
    IF w.state = '' THEN
        p := aa.remove_grain(p, w.key, g.id, g.version);
    ELSE
        p.grains := p.grains + (g.id IS NULL)::integer;
        g.id := aa.put_grain(w, g.id);
        IF w.to_dot IS NOT NULL THEN
            INSERT INTO aa.outbox
            VALUES (w.key, w.partition, _now, w.since, w.from_dot, w.to_dot, dot, coalesce(w.life, g.life, ''), w.delta)
            ON CONFLICT (key) DO UPDATE
            SET since = w.since, from_dot = w.from_dot, to_dot = w.to_dot, shipped = dot, life = excluded.life, delta = w.delta;
            p.dirty := p.dirty + (g.shipped IS NULL)::integer;
        ELSIF w.life IS NOT NULL THEN
            UPDATE aa.outbox SET shipped = 0, life = w.life WHERE key = w.key;
        END IF;
        IF w.patch > 0 OR g.patches > 0 OR w.ends_life OR w.is_tombstone OR w.conflicts IS NOT NULL THEN
            p := aa.write_rest(p, w, g.id, _now);
        END IF;
    END IF;
    IF p.conflicts > _most_conflicts THEN
        DELETE FROM aa.conflict WHERE name = ANY (ARRAY(
            SELECT name FROM aa.conflict WHERE partition = p.number AND at >= 0 ORDER BY at, name LIMIT p.conflicts - _most_conflicts));
    END IF;
    UPDATE aa.partition SET grains = p.grains, dirty = p.dirty, tombstones = p.tombstones, retired = p.retired,
        conflicts = least(p.conflicts, _most_conflicts)
    WHERE number = p.number;
    RETURN ARRAY[0, dot, greatest(p.conflicts - _most_conflicts, 0)];
END $$;

-- Those of the writes that only replace a grain's state within its life, as most do, in one statement: starting one costs more than
-- changing a row. Answers the number of each that it has made, and its dot that is shipped.
CREATE FUNCTION aa.commit_plain(_writes aa.write_data[], _now bigint, _has_room boolean, OUT made bigint[], OUT dots bigint[])
LANGUAGE plpgsql SET enable_hashjoin = off SET enable_mergejoin = off SET enable_material = off AS $$
BEGIN
    WITH done AS (
        UPDATE aa.grain g SET version = w.version, digest = w.digest, schema = w.schema, write_name = w.name, state = w.state,
            dot_before = g.last_dot, last_dot = greatest(g.last_dot, w.to_dot),
            operation_count = coalesce(w.operation_count, g.operation_count)
        FROM unnest(_writes) WITH ORDINALITY w
        WHERE g.ctid = (SELECT ctid FROM aa.grain WHERE key = w.key AND version = w.expected AND patches = 0)
            AND w.is_plain AND (_has_room OR w.to_dot IS NULL)
        RETURNING w.ordinality, w.partition, w.bucket, w.key, w.digest_change, w.since, w.from_dot, w.to_dot, w.delta, w.operations,
            g.id, g.life, g.dot_before, (SELECT shipped FROM aa.outbox WHERE key = w.key)
    ), digests AS (
        INSERT INTO aa.bucket AS b SELECT partition, bucket, sum(digest_change) FROM done GROUP BY 1, 2
        ON CONFLICT (partition, number) DO UPDATE SET digest = b.digest + excluded.digest
    ), pending AS (
        INSERT INTO aa.outbox SELECT key, partition, _now, since, from_dot, to_dot, dot_before, life, delta FROM done
        WHERE to_dot IS NOT NULL
        ON CONFLICT (key) DO UPDATE
        SET since = excluded.since, from_dot = excluded.from_dot, to_dot = excluded.to_dot, delta = excluded.delta
    ), counted AS (
        INSERT INTO aa.partition AS p (number, dirty)
        SELECT partition, count(*) FROM done WHERE to_dot IS NOT NULL AND shipped IS NULL GROUP BY 1
        ON CONFLICT (number) DO UPDATE SET dirty = p.dirty + excluded.dirty
    ), remembered AS (
        INSERT INTO aa.grain_operation SELECT id, o.* FROM done, unnest(operations) o
        ON CONFLICT (grain, slot) DO UPDATE SET at = excluded.at, content = excluded.content)
    SELECT array_agg(ordinality), array_agg(coalesce(shipped, dot_before)) INTO made, dots FROM done;
END $$;

-- One write of each of several grains, with three numbers each as commit_one answers.
CREATE FUNCTION aa.commit_grains(
    _by aa.writer_data, _partitions integer[], _writes aa.write_data[], _now bigint, _most_dirty integer, _most_conflicts integer,
    OUT count bigint, OUT answers bigint[]) LANGUAGE plpgsql AS $$
DECLARE
    fullest bigint;
    plain record;
BEGIN
    PERFORM aa.require(_by.incarnation);
    SELECT max(dirty) INTO fullest
    FROM (SELECT dirty FROM aa.partition WHERE number = ANY (_partitions) ORDER BY number FOR NO KEY UPDATE) p;
    plain := aa.commit_plain(_writes, _now, fullest + cardinality(_writes) <= _most_dirty);
    FOR i IN 1 .. cardinality(_writes) LOOP
        answers := answers || CASE WHEN i = ANY (plain.made) THEN ARRAY[0, plain.dots[array_position(plain.made, i::bigint)], 0]
            ELSE aa.commit_one(_writes[i], _now, _most_dirty, _most_conflicts) END;
    END LOOP;
    count := aa.count_write(_by);
END $$;

CREATE FUNCTION aa.renew_grain(_incarnation text, _partition integer, _key bytea, _now bigint) RETURNS void LANGUAGE plpgsql AS $$
BEGIN
    PERFORM aa.lock_partition(_partition, _incarnation);
    UPDATE aa.grain SET version = greatest(version + 1, _now), write_name = 'renewed', life = '', last_dot = 0 WHERE key = _key;
    IF NOT FOUND THEN RETURN; END IF;
    DELETE FROM aa.outbox WHERE key = _key;
    UPDATE aa.partition SET dirty = dirty + 1 - FOUND::integer WHERE number = _partition;
    INSERT INTO aa.outbox VALUES (_key, _partition, _now, _now, 0, 0, 0, '', '');
END $$;

-- _starts has where the keys of each bucket from _first on begin, and where the last one's end. Answers the next bucket, and the grains.
CREATE FUNCTION aa.count_digests(_partition integer, _first integer, _starts bytea[], _enough integer) RETURNS integer[]
LANGUAGE plpgsql AS $$
DECLARE
    counted record;
    grains integer := 0;
BEGIN
    PERFORM FROM aa.partition WHERE number = _partition FOR NO KEY UPDATE;
    FOR i IN 1 .. cardinality(_starts) - 1 LOOP
        SELECT count(*), coalesce(sum(digest), 0) AS sum INTO counted FROM aa.grain WHERE key > _starts[i] AND key < _starts[i + 1];
        INSERT INTO aa.bucket VALUES (_partition, _first, counted.sum) ON CONFLICT (partition, number) DO UPDATE
        SET digest = excluded.digest;
        _first := _first + 1;
        grains := grains + counted.count;
        EXIT WHEN grains >= _enough;
    END LOOP;
    RETURN ARRAY[_first, grains];
END $$;
