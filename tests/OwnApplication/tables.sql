-- The tables of Orleans' providers for PostgreSQL, with the queries that those look up here.
CREATE TABLE OrleansQuery (QueryKey text PRIMARY KEY, QueryText text NOT NULL);
CREATE TABLE OrleansStorage
(
    GrainIdHash integer NOT NULL, GrainIdN0 bigint NOT NULL, GrainIdN1 bigint NOT NULL, GrainTypeHash integer NOT NULL,
    GrainTypeString text NOT NULL, GrainIdExtensionString text, ServiceId text NOT NULL, PayloadBinary bytea, Version integer NOT NULL,
    UNIQUE NULLS NOT DISTINCT (ServiceId, GrainTypeString, GrainIdHash, GrainIdN0, GrainIdN1, GrainIdExtensionString)
);
CREATE TABLE Reminders
(
    ServiceId text, GrainId text, ReminderName text, StartTime timestamptz NOT NULL, Period bigint NOT NULL, GrainHash integer NOT NULL,
    Version integer NOT NULL, PRIMARY KEY (ServiceId, GrainId, ReminderName)
);

INSERT INTO OrleansQuery
SELECT key, replace(replace(text,
    'THE_STATE', 'ServiceId = @ServiceId AND GrainTypeString = @GrainTypeString AND GrainIdN0 = @GrainIdN0 AND GrainIdN1 = @GrainIdN1
        AND GrainIdExtensionString IS NOT DISTINCT FROM @GrainIdExtensionString AND GrainIdHash = @GrainIdHash'),
    'SELECT REMINDERS', 'SELECT GrainId, ReminderName, StartTime, Period, Version FROM Reminders WHERE ServiceId = @ServiceId')
FROM (VALUES
    ('ReadFromStorageKey', 'SELECT PayloadBinary, now() AS ReadTime, Version FROM OrleansStorage WHERE THE_STATE'),
    ('WriteToStorageKey', 'WITH changed AS (
            UPDATE OrleansStorage SET PayloadBinary = @PayloadBinary, Version = Version + 1
            WHERE THE_STATE AND Version = @GrainStateVersion::int RETURNING Version),
        added AS (
            INSERT INTO OrleansStorage
            SELECT @GrainIdHash, @GrainIdN0, @GrainIdN1, @GrainTypeHash, @GrainTypeString, @GrainIdExtensionString, @ServiceId, @PayloadBinary, 1
            WHERE @GrainStateVersion::int IS NULL ON CONFLICT DO NOTHING RETURNING Version)
        SELECT coalesce((SELECT Version FROM changed), (SELECT Version FROM added), @GrainStateVersion::int) AS NewGrainStateVersion'),
    ('ClearStorageKey', 'UPDATE OrleansStorage SET PayloadBinary = NULL, Version = Version + 1
        WHERE THE_STATE AND Version = @GrainStateVersion::int RETURNING Version'),
    ('DeleteStorageKey', 'DELETE FROM OrleansStorage WHERE THE_STATE AND Version = @GrainStateVersion::int RETURNING Version + 1'),
    ('ReadReminderRowKey', 'SELECT REMINDERS AND GrainId = @GrainId AND ReminderName = @ReminderName'),
    ('ReadReminderRowsKey', 'SELECT REMINDERS AND GrainId = @GrainId'),
    ('ReadRangeRows1Key', 'SELECT REMINDERS AND GrainHash > @BeginHash AND GrainHash <= @EndHash'),
    ('ReadRangeRows2Key', 'SELECT REMINDERS AND (GrainHash > @BeginHash OR GrainHash <= @EndHash)'),
    ('UpsertReminderRowKey', 'INSERT INTO Reminders VALUES (@ServiceId, @GrainId, @ReminderName, @StartTime, @Period, @GrainHash, 0)
        ON CONFLICT (ServiceId, GrainId, ReminderName)
        DO UPDATE SET StartTime = excluded.StartTime, Period = excluded.Period, Version = Reminders.Version + 1 RETURNING Version'),
    ('DeleteReminderRowKey', 'WITH gone AS (DELETE FROM Reminders
            WHERE ServiceId = @ServiceId AND GrainId = @GrainId AND ReminderName = @ReminderName AND Version = @Version RETURNING 1)
        SELECT count(*)::int FROM gone'),
    ('DeleteReminderRowsKey', 'DELETE FROM Reminders WHERE ServiceId = @ServiceId')
) AS queries (key, text);
