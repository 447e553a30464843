-- The server's identity, and the state that belongs to one site.

-- CREATE SCHEMA needs a right on the database even if the schema is there.
DO $$ BEGIN IF to_regnamespace('aa') IS NULL THEN CREATE SCHEMA aa; END IF; END $$;

CREATE TABLE aa.format (one boolean PRIMARY KEY DEFAULT true CHECK (one), version integer NOT NULL) WITH (fillfactor = 10);
INSERT INTO aa.format (version) VALUES (1);

-- Names one run of the server. A crash or a promotion empties it, a clean restart changes the start, a restored dump the table's oid.
CREATE UNLOGGED TABLE aa.run (
    one boolean PRIMARY KEY DEFAULT true CHECK (one), id text NOT NULL, started timestamptz NOT NULL, home oid NOT NULL);

-- The history stays across restarts, and changes with a promotion, a point-in-time recovery or a restored dump. Null if it is hidden.
CREATE FUNCTION aa.identify(OUT run text, OUT history text) LANGUAGE plpgsql AS $$
BEGIN
    INSERT INTO aa.run AS r (id, started, home) VALUES (gen_random_uuid(), pg_postmaster_start_time(), 'aa.run'::regclass)
    ON CONFLICT (one) DO UPDATE SET id = excluded.id, started = excluded.started, home = excluded.home
    WHERE (r.started, r.home) <> (excluded.started, excluded.home);
    SELECT r.id INTO run FROM aa.run r;
    BEGIN
        -- The control file learns of a new timeline only at the next checkpoint.
        history := concat_ws('/',
            (pg_control_system()).system_identifier, (SELECT oid FROM pg_database WHERE datname = current_database()),
            'aa.run'::regclass::oid, left(pg_walfile_name(pg_current_wal_lsn()), 8));
    EXCEPTION WHEN insufficient_privilege OR feature_not_supported OR object_not_in_prerequisite_state OR undefined_function THEN
        history := NULL;
    END;
END $$;

-- Begins every transaction: pools reconnect silently, and share sessions, so nothing else can say which server this is.
-- _backend is the process that the caller believes it has, if it relies on that to prepare statements; else 0.
CREATE FUNCTION aa.enter(_run text, _backend integer, _timeout text) RETURNS void LANGUAGE plpgsql AS $$
DECLARE
    unused text;
BEGIN
    PERFORM FROM aa.run r WHERE r.id = _run AND r.started = pg_postmaster_start_time() AND r.home = r.tableoid;
    IF NOT FOUND OR _backend NOT IN (0, pg_backend_pid()) OR current_setting('transaction_isolation') <> 'read committed' THEN
        RAISE 'this is not the server that was admitted' USING ERRCODE = 'AA001';
    END IF;
    IF current_setting('synchronous_commit') IN ('off', 'local') THEN unused := set_config('synchronous_commit', 'on', true); END IF;
    -- Every statement is meant to follow an index. Plans are kept, and one made for an empty queue must serve a full one.
    unused := set_config('statement_timeout', _timeout, true) || set_config('plan_cache_mode', 'force_generic_plan', true)
        || set_config('enable_seqscan', 'off', true) || set_config('enable_bitmapscan', 'off', true)
        || set_config('enable_sort', 'off', true) || set_config('jit', 'off', true);
END $$;

-- Names are bytes, since keys may have any character, and are found by a digest, since they may have any length.
CREATE TABLE aa.site_state (id uuid PRIMARY KEY, name bytea NOT NULL, etag text NOT NULL, data bytea NOT NULL) WITH (fillfactor = 80);
ALTER TABLE aa.site_state ALTER data SET STORAGE EXTERNAL;

CREATE TABLE aa.site_note (key text COLLATE "C", part text COLLATE "C", value bytea NOT NULL, PRIMARY KEY (key, part));
