-- A grain may have more than 64 conflicts. Programs that know version 3 fail on a higher slot, so those stand under the negated id of the
-- grain, where such programs do not look.

UPDATE aa.format SET version = 4;

CREATE OR REPLACE FUNCTION aa.remove_grain(INOUT _p aa.partition, _key bytea, _id bigint, _version bigint) LANGUAGE plpgsql AS $$
BEGIN
    DELETE FROM aa.grain WHERE key = _key;
    _p.grains := _p.grains - FOUND::integer;
    DELETE FROM aa.outbox WHERE key = _key;
    _p.dirty := _p.dirty - FOUND::integer;
    DELETE FROM aa.tombstone WHERE key = _key;
    _p.tombstones := _p.tombstones - FOUND::integer;
    DELETE FROM aa.grain_patch WHERE grain = _id;
    DELETE FROM aa.grain_operation WHERE grain = _id;
    DELETE FROM aa.grain_conflict WHERE grain IN (_id, -_id);
    _p.retired := greatest(_p.retired, _version);
END $$;

CREATE OR REPLACE FUNCTION aa.write_rest(INOUT _p aa.partition, _w aa.write_data, _id bigint, _now bigint) LANGUAGE plpgsql AS $$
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
        INSERT INTO aa.grain_conflict VALUES (CASE WHEN c.slot < 64 THEN _id ELSE -_id END, c.slot, c.content)
        ON CONFLICT (grain, slot) DO UPDATE SET content = excluded.content;
        mark := convert_to(c.slot || ':', 'UTF8') || _w.key;
        DELETE FROM aa.conflict WHERE name = mark;
        _p.conflicts := _p.conflicts + 1 - FOUND::integer;
        INSERT INTO aa.conflict VALUES (mark, _p.number, greatest(c.at, 0));
    END LOOP;
END $$;
