-- A server that hides one part of its history still shows the others. Programs that know version 2 read the result as before.

UPDATE aa.format SET version = 3;

-- The history stays across restarts, and changes with a promotion, a point-in-time recovery or a restored dump.
-- A hidden timeline is replaced by "r" and a part of the run, so that any restart may have been a promotion.
CREATE OR REPLACE FUNCTION aa.identify(OUT run text, OUT history text) LANGUAGE plpgsql AS $$
DECLARE
    system text;
    timeline text;
BEGIN
    INSERT INTO aa.run AS r (id, started, home) VALUES (gen_random_uuid(), pg_postmaster_start_time(), 'aa.run'::regclass)
    ON CONFLICT (one) DO UPDATE SET id = excluded.id, started = excluded.started, home = excluded.home
    WHERE (r.started, r.home) <> (excluded.started, excluded.home);
    SELECT r.id INTO run FROM aa.run r;
    BEGIN
        system := (pg_control_system()).system_identifier;
    EXCEPTION WHEN insufficient_privilege OR feature_not_supported OR object_not_in_prerequisite_state OR undefined_function THEN
        system := 'hidden';
    END;
    BEGIN
        -- The control file learns of a new timeline only at the next checkpoint.
        timeline := left(pg_walfile_name(pg_current_wal_lsn()), 8);
    EXCEPTION WHEN insufficient_privilege OR feature_not_supported OR object_not_in_prerequisite_state OR undefined_function THEN
        timeline := 'r' || left(run, 7);
    END;
    history := concat_ws('/', system, (SELECT oid FROM pg_database WHERE datname = current_database()), 'aa.run'::regclass::oid, timeline);
END $$;
