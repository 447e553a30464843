-- The logs of strong state. GroupLog and StoredGroup define every answer, and tests hold these functions against them.
-- Whoever changes anything of a group first locks its row of "log".

CREATE TABLE aa.mark (one boolean PRIMARY KEY DEFAULT true CHECK (one), life text NOT NULL, forgotten_probes bigint NOT NULL);
INSERT INTO aa.mark (life, forgotten_probes) VALUES ('', 0);

CREATE TABLE aa.probe (silo text COLLATE "C" PRIMARY KEY, count bigint NOT NULL) WITH (fillfactor = 10);

CREATE TABLE aa.log (
    grp integer PRIMARY KEY, life text NOT NULL, epoch bigint NOT NULL DEFAULT 0, nonce text NOT NULL DEFAULT '',
    base bigint NOT NULL DEFAULT 0, base_epoch bigint NOT NULL DEFAULT 0, trimmed_by bigint NOT NULL DEFAULT 0,
    trimmable bigint NOT NULL DEFAULT 0, committed bigint NOT NULL DEFAULT 0,
    last bigint NOT NULL DEFAULT 0, last_epoch bigint NOT NULL DEFAULT 0,
    attempt bigint NOT NULL DEFAULT 0, is_receiving boolean NOT NULL DEFAULT false, installs bigint NOT NULL DEFAULT 0
) WITH (fillfactor = 10);

CREATE TABLE aa.entry (
    grp integer, place bigint, epoch bigint NOT NULL, operation text NOT NULL, body bytea NOT NULL, PRIMARY KEY (grp, place)
) WITH (autovacuum_vacuum_scale_factor = 0, autovacuum_vacuum_threshold = 2000, autovacuum_vacuum_cost_delay = 0, vacuum_truncate = false);
ALTER TABLE aa.entry ALTER body SET STORAGE EXTERNAL;

-- Entries that came during an attempt to join.
CREATE TABLE aa.received (LIKE aa.entry INCLUDING ALL);

-- How the cells beneath a log stand: see CellStanding and StagedCopy. "merging" and "copy" name generations, or are empty.
CREATE TABLE aa.cell_head (
    grp integer PRIMARY KEY, generation text NOT NULL, is_format_two boolean NOT NULL DEFAULT false,
    lineage text NOT NULL DEFAULT '', horizon bigint NOT NULL DEFAULT 0, has_lost boolean NOT NULL DEFAULT false,
    merging text NOT NULL DEFAULT '', copy text NOT NULL DEFAULT '',
    copy_epoch bigint NOT NULL DEFAULT 0, copy_attempt bigint NOT NULL DEFAULT 0, copy_is_full boolean NOT NULL DEFAULT false,
    copy_since bigint NOT NULL DEFAULT 0, copy_cursor bigint NOT NULL DEFAULT 0, copy_reach bigint NOT NULL DEFAULT 0,
    copy_term text NOT NULL DEFAULT ''
) WITH (fillfactor = 50);

-- Every generation that may have cells.
CREATE TABLE aa.generation (grp integer, name text COLLATE "C", PRIMARY KEY (grp, name));

CREATE TYPE aa.holder_data AS (grp integer, life text, epoch bigint, nonce text);
CREATE TYPE aa.entry_data AS (epoch bigint, operation text, body bytea);
CREATE TYPE aa.append_data AS (holder aa.holder_data, after bigint, committed bigint, trimmable bigint, entries aa.entry_data[]);
CREATE TYPE aa.reply_data AS (status text, life text, confirmed bigint, epoch bigint, committed bigint);
CREATE TYPE aa.log_data AS (
    life text, epoch bigint, base bigint, base_epoch bigint, committed bigint, last bigint, installs bigint, is_receiving boolean,
    is_merging boolean, generation text, is_format_two boolean, lineage text, entries aa.entry_data[]);

CREATE FUNCTION aa.count_probe(_silo text, OUT life text, OUT count bigint) LANGUAGE plpgsql AS $$
BEGIN
    -- Shared, or a count that is being forgotten would begin again below what it was.
    PERFORM pg_advisory_xact_lock_shared('aa.mark'::regclass::integer, 0);
    SELECT m.life, m.forgotten_probes + 1 INTO life, count FROM aa.mark m WHERE one;
    INSERT INTO aa.probe AS p VALUES (_silo, count) ON CONFLICT (silo) DO UPDATE SET count = p.count + 1 RETURNING p.count INTO count;
END $$;

CREATE FUNCTION aa.forget_silos(_kept text[]) RETURNS void LANGUAGE plpgsql AS $$
BEGIN
    PERFORM pg_advisory_xact_lock('aa.mark'::regclass::integer, 0);
    WITH gone AS (DELETE FROM aa.probe WHERE silo <> ALL (_kept) RETURNING count)
    UPDATE aa.mark SET forgotten_probes = greatest(forgotten_probes, (SELECT max(count) FROM gone)) WHERE one;
END $$;

-- Whoever means another incarnation is refused from here on, and it takes a full copy to trust the cells again.
CREATE FUNCTION aa.mark_life(_life text) RETURNS void LANGUAGE plpgsql AS $$
DECLARE
    g integer;
BEGIN
    PERFORM pg_advisory_xact_lock('aa.mark'::regclass::integer, 0);
    FOR g IN SELECT grp FROM aa.log WHERE life <> _life ORDER BY grp LOOP
        UPDATE aa.log SET life = _life WHERE grp = g;
        UPDATE aa.cell_head SET has_lost = true, copy = '' WHERE grp = g;
    END LOOP;
    UPDATE aa.mark SET life = _life WHERE one;
END $$;

-- Locks a log and raises its fence, if the holder's is higher (S3). With _makes, a log that is not there is made, empty.
CREATE FUNCTION aa.hold(_holder aa.holder_data, _makes boolean) RETURNS aa.log LANGUAGE plpgsql AS $$
DECLARE
    l aa.log;
BEGIN
    IF _makes AND NOT EXISTS (SELECT FROM aa.log WHERE grp = _holder.grp) THEN
        PERFORM pg_advisory_xact_lock_shared('aa.mark'::regclass::integer, 0);
        INSERT INTO aa.log (grp, life) SELECT _holder.grp, _holder.life FROM aa.mark WHERE one AND life IN ('', _holder.life)
        ON CONFLICT DO NOTHING;
        IF FOUND THEN INSERT INTO aa.cell_head (grp, generation) VALUES (_holder.grp, _holder.life); END IF;
    END IF;
    SELECT * INTO l FROM aa.log WHERE grp = _holder.grp FOR NO KEY UPDATE;
    IF l.life = _holder.life AND l.epoch < _holder.epoch THEN
        UPDATE aa.log SET epoch = _holder.epoch, nonce = _holder.nonce, attempt = 0 WHERE grp = _holder.grp RETURNING * INTO l;
        DELETE FROM aa.received WHERE grp = l.grp;
    END IF;
    RETURN l;
END $$;

CREATE FUNCTION aa.is_held(_log aa.log, _holder aa.holder_data) RETURNS boolean LANGUAGE sql IMMUTABLE AS $$
    SELECT (_log.life = _holder.life AND _log.epoch = _holder.epoch AND _log.nonce = _holder.nonce) IS TRUE $$;

CREATE FUNCTION aa.epoch_at(_log aa.log, _place bigint) RETURNS bigint LANGUAGE plpgsql AS $$
BEGIN
    IF _place = _log.base THEN RETURN _log.base_epoch; END IF;
    RETURN coalesce((SELECT epoch FROM aa.entry WHERE grp = _log.grp AND place = _place), 0);
END $$;

CREATE FUNCTION aa.reply(_log aa.log, _status text, _confirmed bigint) RETURNS aa.reply_data LANGUAGE plpgsql AS $$
BEGIN
    RETURN (_status, _log.life, _confirmed, aa.epoch_at(_log, _confirmed), _log.committed)::aa.reply_data;
END $$;

CREATE FUNCTION aa.refuse(_log aa.log, _holder aa.holder_data) RETURNS aa.reply_data LANGUAGE plpgsql AS $$
BEGIN
    IF _log.grp IS NULL THEN RETURN ('OtherIncarnation', (SELECT life FROM aa.mark WHERE one), 0, 0, 0)::aa.reply_data; END IF;
    RETURN aa.reply(_log, CASE
        WHEN _log.life <> _holder.life THEN 'OtherIncarnation' WHEN _log.epoch > _holder.epoch THEN 'LowerEpoch' ELSE 'OtherNonce' END,
        _log.last);
END $$;

-- The entries are read afterwards: a caller that stops reading a long answer must not hold a lock meanwhile.
CREATE FUNCTION aa.fence(_holder aa.holder_data) RETURNS aa.reply_data LANGUAGE plpgsql AS $$
DECLARE
    l aa.log := aa.hold(_holder, false);
BEGIN
    IF NOT aa.is_held(l, _holder) THEN RETURN aa.refuse(l, _holder); END IF;
    UPDATE aa.log SET is_receiving = false WHERE grp = l.grp AND is_receiving;
    DELETE FROM aa.received WHERE grp = l.grp;
    UPDATE aa.cell_head SET copy = '' WHERE grp = l.grp AND copy <> '';
    RETURN aa.reply(l, 'Accepted', l.last);
END $$;

-- A committed position never gets another operation, and a new holder never has less than is committed here.
CREATE FUNCTION aa.contradicts(_log aa.log, _append aa.append_data) RETURNS boolean LANGUAGE plpgsql AS $$
DECLARE
    reach bigint := _append.after + cardinality(_append.entries);
BEGIN
    RETURN (_append.after < _log.base AND _log.epoch > _log.trimmed_by) OR EXISTS (
        SELECT FROM aa.entry e WHERE e.grp = _log.grp AND e.place > _append.after AND e.place <= least(reach, _log.committed) AND (
            (_append.entries[e.place - _append.after]).operation <> e.operation OR (_append.entries[e.place - _append.after]).body <> e.body
            OR (e.epoch <> _log.epoch AND reach < _log.committed)));
END $$;

CREATE FUNCTION aa.append(_append aa.append_data) RETURNS aa.reply_data LANGUAGE plpgsql AS $$
DECLARE
    l aa.log := aa.hold(_append.holder, false);
    reach bigint := _append.after;
    e aa.entry_data;
BEGIN
    IF NOT aa.is_held(l, _append.holder) THEN RETURN aa.refuse(l, _append.holder); END IF;
    IF l.is_receiving THEN
        INSERT INTO aa.received SELECT l.grp, reach + u.ordinality, l.epoch, u.operation, u.body
        FROM unnest(_append.entries) WITH ORDINALITY u
        ON CONFLICT (grp, place) DO UPDATE SET operation = excluded.operation, body = excluded.body;
        RETURN aa.reply(l, 'Accepted', reach + cardinality(_append.entries));
    END IF;
    IF reach > l.last OR (reach > greatest(_append.committed, l.base) AND aa.epoch_at(l, reach) <> l.epoch) THEN
        RETURN aa.reply(l, 'Gap', l.last);
    END IF;
    IF aa.contradicts(l, _append) THEN RETURN aa.reply(l, 'Diverged', l.last); END IF;
    FOREACH e IN ARRAY _append.entries LOOP
        reach := reach + 1;
        IF reach > l.last THEN
            INSERT INTO aa.entry VALUES (l.grp, reach, l.epoch, e.operation, e.body);
            l.last := reach;
            CONTINUE;
        END IF;
        UPDATE aa.entry SET epoch = l.epoch, operation = e.operation, body = e.body
        WHERE grp = l.grp AND place = reach AND epoch <> l.epoch;
        CONTINUE WHEN NOT FOUND;
        -- What an earlier holder left uncommitted after this place goes with it.
        l.last := greatest(reach, l.committed);
        DELETE FROM aa.entry WHERE grp = l.grp AND place > l.last;
    END LOOP;
    l.committed := greatest(l.committed, least(_append.committed, reach));
    UPDATE aa.log SET last = l.last, last_epoch = aa.epoch_at(l, l.last), committed = l.committed,
        trimmable = greatest(trimmable, least(_append.trimmable, l.committed))
    WHERE grp = l.grp;
    RETURN aa.reply(l, 'Accepted', reach);
END $$;

-- Group commit, sorted by group. Two statements do for the holder that the log knows, if it goes on after the last entry.
CREATE FUNCTION aa.append_all(_appends aa.append_data[]) RETURNS aa.reply_data[] LANGUAGE plpgsql AS $$
DECLARE
    a aa.append_data;
    h aa.holder_data;
    reach bigint;
    reply aa.reply_data;
    replies aa.reply_data[];
BEGIN
    FOREACH a IN ARRAY _appends LOOP
        h := a.holder;
        reach := a.after + cardinality(a.entries);
        UPDATE aa.log SET last = reach, committed = greatest(committed, least(a.committed, reach)),
            trimmable = greatest(trimmable, least(a.trimmable, greatest(committed, least(a.committed, reach))))
        WHERE grp = h.grp AND life = h.life AND epoch = h.epoch AND nonce = h.nonce AND NOT is_receiving
            AND last = a.after AND last_epoch = h.epoch
        RETURNING 'Accepted', life, last, epoch, committed INTO reply;
        IF NOT FOUND THEN
            reply := aa.append(a);
        ELSIF reach > a.after THEN
            INSERT INTO aa.entry SELECT h.grp, a.after + u.ordinality, h.epoch, u.operation, u.body
            FROM unnest(a.entries) WITH ORDINALITY u;
        END IF;
        replies := array_append(replies, reply);
    END LOOP;
    RETURN replies;
END $$;

CREATE FUNCTION aa.begin_join(_holder aa.holder_data, _attempt bigint) RETURNS aa.reply_data LANGUAGE plpgsql AS $$
DECLARE
    l aa.log := aa.hold(_holder, true);
BEGIN
    IF NOT aa.is_held(l, _holder) THEN RETURN aa.refuse(l, _holder); END IF;
    IF _attempt < greatest(l.attempt, 1) THEN RETURN aa.reply(l, 'StaleJoin', l.last); END IF;
    IF _attempt > l.attempt THEN
        UPDATE aa.log SET attempt = _attempt, is_receiving = true WHERE grp = l.grp;
        DELETE FROM aa.received WHERE grp = l.grp;
    END IF;
    RETURN aa.reply(l, 'Accepted', l.last);
END $$;

-- _copy names the copy in format 2 that it completes; it is empty in format 1.
CREATE FUNCTION aa.install(
    _holder aa.holder_data, _attempt bigint, _at_least bigint, _base bigint, _base_epoch bigint, _committed bigint,
    _entries aa.entry_data[], _copy text, _horizon bigint, _lineage text) RETURNS aa.reply_data LANGUAGE plpgsql AS $$
DECLARE
    l aa.log := aa.hold(_holder, false);
    reach bigint := _base + cardinality(_entries);
    head aa.cell_head;
    is_whole boolean;
BEGIN
    IF NOT aa.is_held(l, _holder) THEN RETURN aa.refuse(l, _holder); END IF;
    IF _attempt <> l.attempt OR _attempt < 1 THEN RETURN aa.reply(l, 'StaleJoin', l.last); END IF;
    IF NOT l.is_receiving THEN RETURN aa.reply(l, 'Accepted', l.last); END IF;
    SELECT * INTO head FROM aa.cell_head WHERE grp = l.grp;
    is_whole := _copy = '' OR head.copy_is_full;
    -- The cells must be exactly those beneath the log that comes with them.
    IF reach < _at_least OR (SELECT min(place) FROM aa.received WHERE grp = l.grp) > reach + 1 OR (_copy <> ''
        AND NOT (head.copy = _copy AND head.copy_cursor = _base AND head.copy_reach <= _base AND (is_whole OR l.base <= _base))) THEN
        RETURN aa.reply(l, 'Gap', reach);
    END IF;
    DELETE FROM aa.entry WHERE grp = l.grp;
    INSERT INTO aa.entry SELECT l.grp, _base + u.ordinality, u.epoch, u.operation, u.body FROM unnest(_entries) WITH ORDINALITY u;
    LOOP
        INSERT INTO aa.entry SELECT * FROM aa.received WHERE grp = l.grp AND place = reach + 1;
        EXIT WHEN NOT FOUND;
        reach := reach + 1;
    END LOOP;
    DELETE FROM aa.received WHERE grp = l.grp;
    l.base := _base;
    l.base_epoch := _base_epoch;
    UPDATE aa.log SET base = _base, base_epoch = _base_epoch, trimmed_by = epoch, committed = _committed, trimmable = _base, last = reach,
        last_epoch = aa.epoch_at(l, reach), is_receiving = false, installs = installs + 1
    WHERE grp = l.grp RETURNING * INTO l;
    INSERT INTO aa.generation VALUES (l.grp, head.generation) ON CONFLICT DO NOTHING;
    UPDATE aa.cell_head SET is_format_two = _copy <> '', lineage = _lineage, copy = '', has_lost = false,
        generation = CASE WHEN _copy = '' THEN l.epoch || '.' || l.attempt WHEN is_whole THEN _copy ELSE generation END,
        merging = CASE WHEN is_whole THEN '' ELSE _copy END, horizon = CASE WHEN is_whole THEN _horizon ELSE greatest(horizon, _horizon) END
    WHERE grp = l.grp;
    RETURN aa.reply(l, 'Accepted', l.last);
END $$;

-- Logs of consecutive groups as of one moment, each with its entries after a position until there are so many bytes; null for one that is
-- not there. With _trim, only the entries that one trim up to there would drop.
CREATE FUNCTION aa.read_logs(_first integer, _known bigint[], _bytes bigint, _trim bigint DEFAULT NULL, _most integer DEFAULT NULL)
RETURNS SETOF aa.log_data LANGUAGE plpgsql STABLE AS $$
DECLARE
    l aa.log;
    head aa.cell_head;
    reach bigint;
    e aa.entry_data;
    entries aa.entry_data[];
BEGIN
    FOR i IN 1 .. cardinality(_known) LOOP
        SELECT * INTO l FROM aa.log WHERE grp = _first + i - 1;
        SELECT * INTO head FROM aa.cell_head WHERE grp = l.grp;
        reach := CASE WHEN _trim IS NULL THEN l.last ELSE least(_trim, l.trimmable, l.base + _most) END;
        entries := '{}';
        FOR e IN SELECT epoch, operation, body FROM aa.entry
            WHERE grp = l.grp AND place > greatest(_known[i], l.base) AND place <= reach ORDER BY place
        LOOP
            EXIT WHEN _bytes <= 0;
            entries := array_append(entries, e);
            _bytes := _bytes - length(e.body);
        END LOOP;
        RETURN NEXT (l.life, l.epoch, l.base, l.base_epoch, l.committed, l.last, l.installs, l.is_receiving, head.merging <> '',
            head.generation, head.is_format_two, head.lineage, entries)::aa.log_data;
    END LOOP;
END $$;
