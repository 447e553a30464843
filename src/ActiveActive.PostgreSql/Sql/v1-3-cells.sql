-- The states and results beneath the logs of strong state. CellSet and StoredGroup define every answer.
-- Second indexes are partial, with a condition that always holds, so that only statements that repeat it can use them. Otherwise the
-- plan for a table that is still empty might look a key up through one.

CREATE TABLE aa.cell (
    grp integer, generation text COLLATE "C", id uuid, place bigint NOT NULL, patches integer NOT NULL, is_deleted boolean NOT NULL,
    name bytea NOT NULL, state bytea NOT NULL, PRIMARY KEY (grp, generation, id)
) WITH (autovacuum_vacuum_scale_factor = 0.05, vacuum_truncate = false);
ALTER TABLE aa.cell ALTER state SET STORAGE EXTERNAL;
CREATE INDEX ON aa.cell (grp, generation, place) WHERE place >= 0;
CREATE INDEX ON aa.cell (grp, generation, place) WHERE is_deleted;

CREATE TABLE aa.cell_patch (
    grp integer, generation text COLLATE "C", cell uuid, number integer, bytes bytea NOT NULL, PRIMARY KEY (grp, generation, cell, number));

-- Results of format 1, which belong to their cell.
CREATE TABLE aa.cell_result (
    grp integer, generation text COLLATE "C", cell uuid, operation text COLLATE "C", stamp bigint NOT NULL, value bytea NOT NULL,
    PRIMARY KEY (grp, generation, cell, operation));
CREATE INDEX ON aa.cell_result (grp, generation, stamp) WHERE stamp >= 0;

-- Results of format 2. Each is listed in a batch, by which it is copied and expires.
CREATE TABLE aa.result (
    key uuid, grp integer, generation text COLLATE "C", stamp bigint NOT NULL, value bytea NOT NULL, PRIMARY KEY (key, grp, generation)
) WITH (autovacuum_vacuum_scale_factor = 0.05, vacuum_truncate = false);

CREATE TABLE aa.batch (
    grp integer, generation text COLLATE "C", place bigint, newest bigint NOT NULL, keys uuid[] NOT NULL,
    PRIMARY KEY (grp, generation, place));
ALTER TABLE aa.batch ALTER keys SET STORAGE EXTERNAL;
CREATE INDEX ON aa.batch (grp, generation, newest) WHERE newest >= 0;

CREATE TYPE aa.patch_data AS (place bigint, bytes bytea);
CREATE TYPE aa.result_data AS (operation text, stamp bigint, value bytea);
CREATE TYPE aa.cell_data AS (
    id uuid, name bytea, place bigint, state_place bigint, state bytea, patches aa.patch_data[], results aa.result_data[],
    forgotten text[]);
CREATE TYPE aa.record_data AS (key uuid, stamp bigint, value bytea);
CREATE TYPE aa.batch_data AS (place bigint, records aa.record_data[]);
CREATE TYPE aa.standing_data AS (
    life text, base bigint, lineage text, horizon bigint, is_format_two boolean, is_merging boolean, is_sound boolean, has_more boolean,
    copy text, is_full boolean, since bigint, cursor bigint, reach bigint, term text);

CREATE FUNCTION aa.cell_of(_grp integer, _generation text, _id uuid) RETURNS aa.cell_data LANGUAGE plpgsql STABLE AS $$
BEGIN
    RETURN (
        SELECT (c.id, c.name, c.place, c.place, c.state,
            CASE WHEN c.patches = 0 THEN '{}' ELSE ARRAY(SELECT (c.place, p.bytes)::aa.patch_data FROM aa.cell_patch p
                WHERE (p.grp, p.generation, p.cell) = (_grp, _generation, _id) ORDER BY p.number) END,
            ARRAY(SELECT (r.operation, r.stamp, r.value)::aa.result_data FROM aa.cell_result r
                WHERE (r.grp, r.generation, r.cell) = (_grp, _generation, _id)),
            '{}')::aa.cell_data
        FROM aa.cell c WHERE (c.grp, c.generation, c.id) = (_grp, _generation, _id));
END $$;

CREATE FUNCTION aa.records_of(_grp integer, _generation text, _keys uuid[]) RETURNS aa.record_data[] LANGUAGE plpgsql STABLE AS $$
BEGIN
    RETURN ARRAY(
        SELECT (k, r.stamp, r.value)::aa.record_data FROM unnest(_keys) k,
        LATERAL (SELECT stamp, value FROM aa.result WHERE (key, grp, generation) = (k, _grp, _generation) LIMIT 1) r);
END $$;

CREATE FUNCTION aa.is_ahead(_log aa.log, _generation text) RETURNS boolean LANGUAGE plpgsql STABLE AS $$
BEGIN
    RETURN coalesce((SELECT place FROM aa.cell WHERE grp = _log.grp AND generation = _generation AND place >= 0
        ORDER BY place DESC LIMIT 1) > _log.base, false);
END $$;

-- Null for anybody but the holder.
CREATE FUNCTION aa.standing(_holder aa.holder_data, _has_more boolean) RETURNS aa.standing_data LANGUAGE plpgsql STABLE AS $$
BEGIN
    RETURN (
        SELECT (l.life, l.base, h.lineage, h.horizon, h.is_format_two, h.merging <> '',
            h.is_format_two AND h.merging = '' AND NOT h.has_lost AND NOT aa.is_ahead(l, h.generation), _has_more,
            h.copy, h.copy_is_full, h.copy_since, h.copy_cursor, h.copy_reach, h.copy_term)::aa.standing_data
        FROM aa.log l JOIN aa.cell_head h USING (grp) WHERE grp = _holder.grp AND aa.is_held(l, _holder));
END $$;

-- The generation that the holder may read; no row for anybody else, or while a copy is merged.
CREATE FUNCTION aa.readable(_holder aa.holder_data) RETURNS TABLE (grp integer, generation text, is_format_two boolean)
LANGUAGE plpgsql STABLE ROWS 1 AS $$
BEGIN
    RETURN QUERY SELECT h.grp, h.generation, h.is_format_two FROM aa.log l JOIN aa.cell_head h USING (grp)
    WHERE l.grp = _holder.grp AND aa.is_held(l, _holder) AND h.merging = '';
END $$;

-- Cells in the order of their ids, which writes do not change: at most so many, and none more once there are so many bytes.
CREATE FUNCTION aa.list_cells(_grp integer, _generation text, _after uuid, _most integer, _bytes bigint) RETURNS aa.cell_data[]
LANGUAGE plpgsql STABLE AS $$
DECLARE
    cells aa.cell_data[] := '{}';
    next uuid;
BEGIN
    FOR next IN SELECT id FROM aa.cell WHERE grp = _grp AND generation = _generation AND id > _after ORDER BY id LIMIT _most LOOP
        cells := array_append(cells, aa.cell_of(_grp, _generation, next));
        _bytes := _bytes - pg_column_size(cells[cardinality(cells)]);
        EXIT WHEN _bytes <= 0;
    END LOOP;
    RETURN cells;
END $$;

-- A page has all of a place or nothing. No row if it is refused, or if the last page would lack a cell that is ahead of the base.
CREATE FUNCTION aa.read_changes(_holder aa.holder_data, _after bigint)
RETURNS TABLE (source aa.standing_data, up_to bigint, cells aa.cell_data[], batches aa.batch_data[]) LANGUAGE plpgsql STABLE AS $$
DECLARE
    gen text := (SELECT generation FROM aa.readable(_holder) WHERE is_format_two);
    change record;
    reached bigint := _after;
    bytes bigint := 0;
BEGIN
    IF gen IS NULL THEN RETURN; END IF;
    source := aa.standing(_holder, false);
    up_to := source.base;
    cells := '{}';
    batches := '{}';
    FOR change IN
        (SELECT place, id, NULL::uuid[] AS keys FROM aa.cell
            WHERE grp = _holder.grp AND generation = gen AND place > _after AND place >= 0 ORDER BY place)
        UNION ALL
        (SELECT place, NULL, keys FROM aa.batch
            WHERE grp = _holder.grp AND generation = gen AND place > _after AND place <= source.base ORDER BY place)
        ORDER BY place
    LOOP
        IF change.place > source.base THEN RETURN; END IF;
        IF change.place > reached AND (bytes > 262144 OR cardinality(cells) + cardinality(batches) >= 256) THEN
            up_to := change.place - 1;
            EXIT;
        END IF;
        reached := change.place;
        IF change.id IS NULL THEN
            batches := array_append(batches, (reached, aa.records_of(_holder.grp, gen, change.keys))::aa.batch_data);
            bytes := bytes + pg_column_size(batches[cardinality(batches)]);
        ELSE
            cells := array_append(cells, aa.cell_of(_holder.grp, gen, change.id));
            bytes := bytes + pg_column_size(cells[cardinality(cells)]);
        END IF;
    END LOOP;
    RETURN NEXT;
END $$;

-- Takes what is later than the cell: a state never goes back. Results count in any case.
CREATE FUNCTION aa.fold_cell(_grp integer, _generation text, _cell aa.cell_data) RETURNS void LANGUAGE plpgsql AS $$
DECLARE
    stored bigint;
    count integer;
    patch aa.patch_data;
    gone text;
BEGIN
    FOREACH gone IN ARRAY _cell.forgotten LOOP
        DELETE FROM aa.cell_result WHERE (grp, generation, cell, operation) = (_grp, _generation, _cell.id, gone);
    END LOOP;
    IF cardinality(_cell.results) > 0 THEN
        INSERT INTO aa.cell_result SELECT _grp, _generation, _cell.id, r.* FROM unnest(_cell.results) r
        ON CONFLICT (grp, generation, cell, operation) DO UPDATE SET stamp = excluded.stamp, value = excluded.value;
    END IF;
    SELECT place, patches INTO stored, count FROM aa.cell WHERE (grp, generation, id) = (_grp, _generation, _cell.id);
    IF stored >= _cell.place THEN RETURN; END IF;
    IF _cell.state_place > stored AND count > 0 THEN
        DELETE FROM aa.cell_patch WHERE (grp, generation, cell) = (_grp, _generation, _cell.id);
    END IF;
    IF stored IS NULL OR _cell.state_place > stored THEN count := 0; END IF;
    FOREACH patch IN ARRAY _cell.patches LOOP
        CONTINUE WHEN patch.place <= stored;
        count := count + 1;
        INSERT INTO aa.cell_patch VALUES (_grp, _generation, _cell.id, count, patch.bytes);
    END LOOP;
    IF stored IS NULL THEN
        INSERT INTO aa.cell
        VALUES (_grp, _generation, _cell.id, _cell.place, count, count = 0 AND _cell.state = '', _cell.name, _cell.state);
    ELSE
        UPDATE aa.cell SET place = _cell.place, patches = count, is_deleted = count = 0 AND _cell.state = '',
            state = CASE WHEN _cell.state_place > stored THEN _cell.state ELSE state END
        WHERE (grp, generation, id) = (_grp, _generation, _cell.id);
    END IF;
END $$;

CREATE FUNCTION aa.drop_cell(_grp integer, _generation text, _id uuid, _with_results boolean) RETURNS void LANGUAGE plpgsql AS $$
BEGIN
    DELETE FROM aa.cell WHERE (grp, generation, id) = (_grp, _generation, _id);
    DELETE FROM aa.cell_patch WHERE (grp, generation, cell) = (_grp, _generation, _id);
    DELETE FROM aa.cell_result WHERE (grp, generation, cell) = (_grp, _generation, _id) AND _with_results;
END $$;

-- A later place replaces the cell. The same place adds to it, because a cell may come in parts.
CREATE FUNCTION aa.put_cell(_grp integer, _generation text, _cell aa.cell_data) RETURNS void LANGUAGE plpgsql AS $$
DECLARE
    stored bigint := (SELECT place FROM aa.cell WHERE (grp, generation, id) = (_grp, _generation, _cell.id));
BEGIN
    IF stored > _cell.place THEN RETURN; END IF;
    IF stored < _cell.place OR stored = _cell.state_place THEN
        PERFORM aa.drop_cell(_grp, _generation, _cell.id, stored < _cell.place);
    END IF;
    PERFORM aa.fold_cell(_grp, _generation, _cell);
END $$;

-- An id that is used again after it has expired has a newer record, which a late part must not replace.
CREATE FUNCTION aa.put_batch(_grp integer, _generation text, _batch aa.batch_data) RETURNS void LANGUAGE plpgsql AS $$
BEGIN
    IF cardinality(_batch.records) = 0 THEN RETURN; END IF;
    INSERT INTO aa.batch AS b SELECT _grp, _generation, _batch.place, greatest(max(stamp), 0), array_agg(key) FROM unnest(_batch.records)
    ON CONFLICT (grp, generation, place) DO UPDATE
    SET newest = greatest(b.newest, excluded.newest), keys = ARRAY(SELECT DISTINCT unnest(b.keys || excluded.keys));
    INSERT INTO aa.result AS r SELECT key, _grp, _generation, stamp, value FROM unnest(_batch.records)
    ON CONFLICT (key, grp, generation) DO UPDATE SET stamp = excluded.stamp, value = excluded.value WHERE r.stamp <= excluded.stamp;
END $$;

-- Records that are newer than the batch are listed in another one too, and stay.
CREATE FUNCTION aa.drop_batch(_batch aa.batch) RETURNS integer LANGUAGE plpgsql AS $$
DECLARE
    gone uuid;
BEGIN
    FOREACH gone IN ARRAY _batch.keys LOOP
        DELETE FROM aa.result WHERE (key, grp, generation) = (gone, _batch.grp, _batch.generation) AND stamp <= _batch.newest;
    END LOOP;
    DELETE FROM aa.batch WHERE (grp, generation, place) = (_batch.grp, _batch.generation, _batch.place);
    RETURN cardinality(_batch.keys);
END $$;
