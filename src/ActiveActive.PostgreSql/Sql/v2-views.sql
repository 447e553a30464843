-- Views of state classes: see IViewTable. A write of a state only notes its name, so that no index or lock of a user can hold it up.

-- A program runs on a later schema than its own, unless that is older than "oldest": silos are updated one by one.
ALTER TABLE aa.format ADD oldest integer NOT NULL DEFAULT 2;
UPDATE aa.format SET version = 2;

-- "shape" is what rows are written with, "whole" what all of them have. "fill" is where the noting of all states goes on.
CREATE TABLE aa.projection (
    name text COLLATE "C" PRIMARY KEY, is_strong boolean NOT NULL, skipped integer NOT NULL, prefix bytea NOT NULL, suffix bytea NOT NULL,
    shape text[] NOT NULL DEFAULT '{}', whole text[] NOT NULL DEFAULT '{}', fill text[], keeper uuid, round text,
    kept_until timestamptz NOT NULL DEFAULT '-infinity', as_of timestamptz, trouble text
) WITH (fillfactor = 10);

-- A fill has rows of its own, so that it never waits for a write or makes one wait. The stamp is the write's transaction.
CREATE TABLE aa.projection_change (
    projection text COLLATE "C", id uuid, is_fill boolean, grp integer NOT NULL, stamp bigint NOT NULL, name bytea NOT NULL,
    PRIMARY KEY (projection, id, is_fill)
) WITH (fillfactor = 70, autovacuum_vacuum_scale_factor = 0, autovacuum_vacuum_threshold = 2000, vacuum_truncate = false);

-- The subquery makes a view read-only.
CREATE VIEW aa.views AS SELECT name, as_of AS current_as_of, NOT whole @> shape AS is_building, trouble FROM (TABLE aa.projection) p;

CREATE FUNCTION aa.id_of(_name bytea) RETURNS uuid LANGUAGE sql IMMUTABLE AS $$
    SELECT encode(substring(sha256(_name) FOR 16), 'hex')::uuid $$;

CREATE FUNCTION aa.note_cell() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN
    INSERT INTO aa.projection_change
    VALUES (TG_ARGV[0], coalesce(NEW.id, OLD.id), false, coalesce(NEW.grp, OLD.grp), txid_current(), coalesce(NEW.name, OLD.name))
    ON CONFLICT (projection, id, is_fill) DO UPDATE SET stamp = excluded.stamp;
    RETURN NULL;
END $$;

CREATE FUNCTION aa.note_grain() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN
    INSERT INTO aa.projection_change
    VALUES (TG_ARGV[0], aa.id_of(coalesce(NEW.key, OLD.key)), false, 0, txid_current(), coalesce(NEW.key, OLD.key))
    ON CONFLICT (projection, id, is_fill) DO UPDATE SET stamp = excluded.stamp;
    RETURN NULL;
END $$;

-- The condition that a column names one of a view's states.
CREATE FUNCTION aa.naming(_p aa.projection, _column text) RETURNS text LANGUAGE sql STABLE AS $$
    SELECT format('substr(%1$s, %2$s, %3$s) = %4$L::bytea AND substr(%1$s, length(%1$s) + 1 - %5$s) = %6$L::bytea',
        _column, _p.skipped + 1, length(_p.prefix), _p.prefix, length(_p.suffix), _p.suffix) $$;

-- Before a change of triggers. This lock holds up no write, and makes autovacuum yield. Writes queue behind the next, so that is not
-- waited for long.
CREATE FUNCTION aa.reserve_table(_table text) RETURNS void LANGUAGE plpgsql AS $$
BEGIN
    EXECUTE format('LOCK aa.%I IN SHARE UPDATE EXCLUSIVE MODE', _table);
    SET LOCAL lock_timeout = '200ms';
END $$;

-- With the owner's rights, for silos that may create nothing. A trigger waits for the writes in flight, so the fill misses none.
CREATE FUNCTION aa.make_view(_p aa.projection) RETURNS void LANGUAGE plpgsql
SECURITY DEFINER SET search_path = pg_catalog, pg_temp AS $$
DECLARE
    source text := CASE WHEN _p.is_strong THEN 'cell' ELSE 'grain' END;
    named text := CASE WHEN _p.is_strong THEN '.name' ELSE '.key' END;
    watch text := 'CREATE TRIGGER %1$I AFTER %2$s ON aa.%3$s FOR EACH ROW WHEN (%4$s) EXECUTE FUNCTION aa.note_%3$s(%5$L)';
BEGIN
    EXECUTE format(
        'CREATE TABLE aa.%1$I (id uuid PRIMARY KEY, version bigint NOT NULL, key text NOT NULL, name bytea NOT NULL, state jsonb NOT NULL)
            WITH (fillfactor = 80, autovacuum_vacuum_scale_factor = 0.05);
        CREATE VIEW aa.%2$I AS SELECT key, version, state FROM (TABLE aa.%1$I) r;
        GRANT SELECT, INSERT, UPDATE, DELETE ON aa.%1$I, aa.%2$I TO SESSION_USER',
        _p.name || '_rows', _p.name || '_view');
    PERFORM aa.reserve_table(source);
    EXECUTE format(watch, _p.name || '_written', 'INSERT OR UPDATE OF state', source, aa.naming(_p, 'NEW' || named), _p.name);
    EXECUTE format(watch, _p.name || '_deleted', 'DELETE', source, aa.naming(_p, 'OLD' || named), _p.name);
END $$;
REVOKE EXECUTE ON FUNCTION aa.make_view FROM PUBLIC;

-- For people. A silo that still has the view makes it again. Its notes may be many, so they go when writes are free again.
CREATE PROCEDURE aa.drop_view(_name text) LANGUAGE plpgsql AS $$
DECLARE
    source text := (SELECT CASE WHEN is_strong THEN 'cell' ELSE 'grain' END FROM aa.projection WHERE name = _name FOR UPDATE);
BEGIN
    IF source IS NULL THEN RAISE 'there is no view %: see aa.views', quote_literal(_name); END IF;
    UPDATE aa.projection SET keeper = NULL, round = NULL, kept_until = 'infinity', as_of = NULL, trouble = 'aa.drop_view has not finished'
    WHERE name = _name;
    EXECUTE format('DROP VIEW IF EXISTS aa.%I; DROP TABLE IF EXISTS aa.%I', _name || '_view', _name || '_rows');
    PERFORM aa.reserve_table(source);
    EXECUTE format(
        'DROP TRIGGER IF EXISTS %I ON aa.%3$s; DROP TRIGGER IF EXISTS %2$I ON aa.%3$s', _name || '_written', _name || '_deleted', source);
    COMMIT;
    DELETE FROM aa.projection WHERE name = _name AND kept_until = 'infinity';
    IF FOUND THEN DELETE FROM aa.projection_change WHERE projection = _name; END IF;
END $$;

-- No row while another silo keeps the view. A round belongs to one run: what was read from a primary is not written to its standby.
CREATE FUNCTION aa.begin_round(
    _name text, _is_strong boolean, _skipped integer, _prefix bytea, _suffix bytea, _shape text[], _keeper uuid)
RETURNS TABLE (id text, began timestamptz, must_fill boolean) LANGUAGE plpgsql AS $$
DECLARE
    p aa.projection;
BEGIN
    SELECT * INTO p FROM aa.projection WHERE name = _name;
    IF NOT FOUND THEN
        INSERT INTO aa.projection VALUES (_name, _is_strong, _skipped, _prefix, _suffix) ON CONFLICT DO NOTHING RETURNING * INTO p;
        IF NOT FOUND THEN RETURN; END IF;
        PERFORM aa.make_view(p);
    ELSIF (p.is_strong, p.prefix, p.suffix) <> (_is_strong, _prefix, _suffix) THEN
        RAISE 'the view shows another state. Choose another name, or run CALL aa.drop_view(%)', quote_literal(_name);
    END IF;
    RETURN QUERY UPDATE aa.projection SET keeper = _keeper, kept_until = now() + interval '5 s',
        round = (SELECT r.id FROM aa.run r) || gen_random_uuid(),
        fill = CASE WHEN shape = _shape THEN fill ELSE '{}' END,
        whole = CASE WHEN shape = _shape THEN whole ELSE ARRAY(SELECT unnest(whole) INTERSECT SELECT unnest(_shape)) END,
        shape = CASE WHEN shape = _shape THEN shape ELSE _shape END
    WHERE name = _name AND (keeper = _keeper OR kept_until < now()) RETURNING round, now(), fill IS NOT NULL;
END $$;

-- Begins every write of a round: a silo that was paused must not put old rows over new ones.
CREATE FUNCTION aa.hold_round(_name text, _round text) RETURNS aa.projection LANGUAGE plpgsql AS $$
DECLARE
    p aa.projection;
BEGIN
    UPDATE aa.projection SET kept_until = now() + interval '5 s'
    WHERE name = _name AND round = _round AND starts_with(round, (SELECT id FROM aa.run)) RETURNING * INTO p;
    IF NOT FOUND THEN RAISE 'another round has begun' USING ERRCODE = 'AA004'; END IF;
    RETURN p;
END $$;

-- Notes the view's states among the next few thousand, of every generation. Whether there may be more.
CREATE FUNCTION aa.fill_view(_name text, _round text) RETURNS boolean LANGUAGE plpgsql AS $$
DECLARE
    p aa.projection := aa.hold_round(_name, _round);
BEGIN
    EXECUTE format(
        'WITH page AS (SELECT *, row_number() OVER () AS n FROM (%s LIMIT 4096) s), noted AS (
            INSERT INTO aa.projection_change SELECT $2, aa.id_of(name), true, grp, 0, name FROM page WHERE %s ON CONFLICT DO NOTHING)
        SELECT reached FROM page WHERE n = 4096',
        CASE WHEN p.is_strong
            THEN 'SELECT grp, name, ARRAY[grp::text, generation, id::text] AS reached FROM aa.cell
                WHERE $1[1] IS NULL OR (grp, generation, id) > ($1[1]::integer, $1[2], $1[3]::uuid) ORDER BY grp, generation, id'
            ELSE 'SELECT 0 AS grp, key AS name, ARRAY[key::text] AS reached FROM aa.grain
                WHERE $1[1] IS NULL OR key > $1[1]::bytea ORDER BY key' END,
        aa.naming(p, 'name'))
    INTO p.fill USING p.fill, _name;
    UPDATE aa.projection SET fill = p.fill WHERE name = _name;
    RETURN p.fill IS NOT NULL;
END $$;

-- The cells of a copy are noted when they arrive, and become the current ones without another note.
CREATE VIEW aa.group_head AS
SELECT l.*, h.generation, l.is_receiving OR h.copy <> '' OR h.merging <> '' AS is_being_copied
FROM aa.log l JOIN aa.cell_head h USING (grp);

-- As of one moment: the next 512 changed states, and none more once they have a few megabytes.
CREATE FUNCTION aa.read_view_changes(_name text, _is_strong boolean, _after uuid) RETURNS TABLE (
    id uuid, name bytea, grp integer, stamp bigint, is_being_copied boolean, version bigint, state bytea, patches bytea[], schema integer,
    digest bigint) LANGUAGE plpgsql STABLE AS $$
DECLARE
    c aa.projection_change;
    bytes bigint := 0;
BEGIN
    FOR c IN SELECT * FROM aa.projection_change x WHERE projection = _name AND x.id > _after ORDER BY x.id, is_fill LIMIT 512 LOOP
        CONTINUE WHEN c.id = id;
        id := c.id;
        name := c.name;
        grp := c.grp;
        stamp := c.stamp;
        IF _is_strong THEN
            SELECT h.is_being_copied, s.place, s.state, ARRAY(SELECT p.bytes FROM unnest(s.patches) p)
            INTO is_being_copied, version, state, patches FROM aa.group_head h, aa.cell_of(c.grp, h.generation, c.id) s WHERE h.grp = c.grp;
        ELSE
            SELECT g.version, g.state, g.schema, g.digest,
                ARRAY(SELECT p.bytes FROM aa.grain_patch p WHERE grain = g.id AND g.patches > 0 ORDER BY number)
            INTO version, state, schema, digest, patches FROM aa.grain g WHERE key = c.name;
        END IF;
        RETURN NEXT;
        bytes := bytes + coalesce(length(state), 0);
        EXIT WHEN bytes > 4194304;
    END LOOP;
END $$;

-- A state of null removes its row, and a stamp of null leaves it noted. The notes go last, since a write of their state waits for that.
CREATE FUNCTION aa.write_view(
    _name text, _round text, _ids uuid[], _versions bigint[], _keys text[], _names bytea[], _states text[], _stamps bigint[])
RETURNS void LANGUAGE plpgsql AS $$
BEGIN
    PERFORM aa.hold_round(_name, _round);
    EXECUTE format(
        'WITH gone AS (DELETE FROM aa.%1$I WHERE id = ANY (ARRAY(SELECT id FROM unnest($1, $5) u (id, state) WHERE state IS NULL)))
        INSERT INTO aa.%1$I AS r SELECT * FROM unnest($1, $2, $3, $4, $5::jsonb[]) u (id, version, key, name, state) WHERE state IS NOT NULL
        ON CONFLICT (id) DO UPDATE SET version = excluded.version, state = excluded.state
        WHERE (r.version, r.state) <> (excluded.version, excluded.state)', _name || '_rows')
    USING _ids, _versions, _keys, _names, _states;
    DELETE FROM aa.projection_change WHERE ctid = ANY (ARRAY(
        SELECT c.ctid FROM unnest(_ids, _stamps) u (id, stamp), LATERAL (
            SELECT ctid FROM aa.projection_change WHERE projection = _name AND id = u.id AND (is_fill OR stamp = u.stamp)
            FOR UPDATE SKIP LOCKED) c
        WHERE u.stamp IS NOT NULL));
END $$;

CREATE FUNCTION aa.end_round(_name text, _round text, _is_whole boolean, _as_of timestamptz, _trouble text) RETURNS void
LANGUAGE plpgsql AS $$
BEGIN
    PERFORM aa.hold_round(_name, _round);
    UPDATE aa.projection SET as_of = greatest(as_of, _as_of), trouble = _trouble,
        whole = CASE WHEN _is_whole AND whole <> shape THEN shape ELSE whole END
    WHERE name = _name;
END $$;
