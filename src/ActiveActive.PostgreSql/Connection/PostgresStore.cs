using System.Diagnostics;
using ActiveActive.Store;
using Microsoft.Extensions.Logging;
using Npgsql;

namespace ActiveActive.PostgreSql;

/// <summary>Sends statements to a site's PostgreSQL, and none to a server that this process has not admitted since it started.</summary>
/// <remarks>Thread-safe. A write is sent once, unless it is known not to have run.</remarks>
internal sealed partial class PostgresStore(ScriptedStoreOptions options, string serviceId, PostgresAdmission? admission, ILogger logger)
    : PostgresCalls, IStoreSession
{
    public const string StrongTables = "aa.log, aa.entry, aa.cell_head, aa.cell, aa.cell_patch, aa.cell_result, aa.result, aa.batch";

    private static readonly Statement<bool> Trial = new("UPDATE aa.format SET version = version", [], _ => true, Writes: true)
    {
        IsUrgent = true,
        StandsFor = $"{StrongTables}, aa.site_state, aa.projection_change, "
            + "aa.identity, aa.write_count, aa.partition, aa.bucket, aa.grain, aa.grain_patch, aa.grain_operation, aa.grain_conflict, "
            + "aa.outbox, aa.tombstone, aa.conflict, aa.inbox, aa.parked, aa.lives, aa.lives_part, aa.archive",
    };

    /// <summary>A probe changes a row in place, which a full disk allows. So it fails for this long after a real write has.</summary>
    private static readonly TimeSpan FullFor = TimeSpan.FromSeconds(5);

    /// <summary>A call may meet a closed connection, and then a new run.</summary>
    private const int MostAttempts = 3;

    /// <summary>After a failed look, callers get its failure for this long instead of starting another.</summary>
    private static readonly TimeSpan LookPause = TimeSpan.FromMilliseconds(200);

    /// <summary>A server whose commits hang must not be given one pool after the other.</summary>
    private static readonly TimeSpan PoolPause = TimeSpan.FromMinutes(1);

    private readonly NpgsqlConnectionStringBuilder _address = Parse(options.ConnectionString);
    private readonly Lock _gate = new();
    private Task _looking = Task.CompletedTask;
    private long _lookEnded;

    /// <summary>Rises when an admission is asked for. Only a look that began since then counts.</summary>
    private int _round;
    private volatile Found? _found;
    private volatile PostgresSettings? _settings;
    private volatile bool _isDisposed;
    private StoreWatch? _watch;
    private volatile Refusal? _full;

    public PostgresSchema Schema { get; } = new(serviceId);

    public AdmittedServer Admitted => _settings is not { } settings ? throw new InvalidOperationException("nothing is admitted yet")
        : new(_found!.Server.Run, settings.Durability, settings.DurabilityName, MayBePromoted: false, settings.Refusal(options.Needed));

    public string Name =>
        $"{_address.Host}{(_address.Host!.Contains(':', StringComparison.Ordinal) ? "" : $":{_address.Port}")}/{_address.Database}";

    /// <summary>Admits the server now, not at the first call, and begins to watch it. Disposes this if that fails.</summary>
    public async Task<PostgresStore> ConnectAsync(CancellationToken cancellationToken)
    {
        try
        {
            await CurrentAsync(Timeout.InfiniteTimeSpan, cancellationToken).ConfigureAwait(false);
            _watch = options.Standings?.Watch(() => SendAsync(Trial, CancellationToken.None), logger);
            return this;
        }
        catch
        {
            await DisposeAsync().ConfigureAwait(false);
            throw;
        }
    }

    public override async Task<List<T>> SendAsync<T>(Statement<T> statement, CancellationToken cancellationToken)
    {
        var watch = statement.Writes ? _watch : null;
        watch?.Sent();
        try
        {
            if (statement.StandsFor is not null && _full is var (cause, at) && Stopwatch.GetElapsedTime(at) < FullFor)
                throw new StoreException(CallOutcome.NotApplied, $"the store rejects writes: {cause.Message}.", cause);
            var rows = await SendToCurrentAsync(statement, cancellationToken).ConfigureAwait(false);
            watch?.Answered();
            return rows;
        }
        catch (Exception error)
        {
            if (statement is { Writes: true, StandsFor: null } && PostgresFailures.IsOfTheDisk(error))
                _full = new(error.InnerException!, Stopwatch.GetTimestamp());
            watch?.Failed(error);
            throw;
        }
    }

    public Task RecognizeAsync(CancellationToken cancellationToken) => ReadAsync<int>("SELECT 1", [], cancellationToken);

    /// <summary>Unlike a call, it waits for an admission however long that takes.</summary>
    public async Task PingAsync()
    {
        await CurrentAsync(Timeout.InfiniteTimeSpan, default).ConfigureAwait(false);
        await RecognizeAsync(default).ConfigureAwait(false);
    }

    public Task ReadmitAsync(CancellationToken cancellationToken)
    {
        Interlocked.Increment(ref _round);
        return CurrentAsync(Timeout.InfiniteTimeSpan, cancellationToken).AsTask();
    }

    public async Task RereadSettingsAsync(CancellationToken cancellationToken)
    {
        var (before, now) = (_settings!, (await ReadAsync(
            PostgresSettings.Query, [], row => PostgresSettings.Read(row, options.Declared), cancellationToken).ConfigureAwait(false))[0]);
        Interlocked.CompareExchange(ref _settings, now, before);
    }

    public async ValueTask DisposeAsync()
    {
        _isDisposed = true;
        if (_watch is { } watch) await options.Standings!.EndAsync(watch).ConfigureAwait(false);
        if (_found is { } found) await found.Link.DisposeAsync().ConfigureAwait(false);
    }

    private static NpgsqlConnectionStringBuilder Parse(string connectionString)
    {
        try
        {
            return PostgresConnectionString.Parse(connectionString);
        }
        catch (FormatException error)
        {
            throw new StoreException(CallOutcome.NotApplied, $"the store's connection string cannot be used: it {error.Message}.");
        }
    }

    private async Task<List<T>> SendToCurrentAsync<T>(Statement<T> statement, CancellationToken cancellationToken)
    {
        var began = Stopwatch.GetTimestamp();
        for (var attempt = 1; ; attempt++)
        {
            var found = await CurrentAsync(options.CallTimeout, cancellationToken).ConfigureAwait(false);
            try
            {
                return await found.Link.SendAsync(statement, options.CallTimeout).WaitAsync(cancellationToken).ConfigureAwait(false);
            }
            catch (StoreException error) when (error.Outcome == CallOutcome.NotApplied && attempt < MostAttempts)
            {
                var wasClosed =
                    error.InnerException is IOException or StoreRejectionException { Code: ['5', '7', 'P', ..] or ['0', '8', ..] };
                if (PostgresFailures.IsElsewhere(error) || (found.Link.IsExhausted && attempt == 1))
                    Interlocked.CompareExchange(ref _round, found.Round + 1, found.Round);
                else if (!wasClosed || attempt > 1 || Stopwatch.GetElapsedTime(began) > options.CallTimeout / 2) throw;
            }
        }
    }

    /// <summary>Callers share one look, which goes on when they give up.</summary>
    private async ValueTask<Found> CurrentAsync(TimeSpan patience, CancellationToken cancellationToken)
    {
        for (var round = Volatile.Read(ref _round); ;)
        {
            if (_found is { } found && found.Round >= round) return found;
            Task looking;
            lock (_gate)
            {
                if (_found?.Round >= round) continue;
                if (_looking.IsCompletedSuccessfully || (_looking.IsCompleted && Stopwatch.GetElapsedTime(_lookEnded) >= LookPause))
                    _looking = Task.Run(LookAsync, CancellationToken.None);
                looking = _looking;
            }

            try
            {
                await looking.WaitAsync(patience, cancellationToken).ConfigureAwait(false);
            }
            catch (TimeoutException error)
            {
                throw new StoreException(CallOutcome.NotApplied, $"the store at {Name} is still being checked; nothing was sent.", error);
            }
        }
    }

    private async Task LookAsync()
    {
        var (round, before, link) = (Volatile.Read(ref _round), _found, default(PostgresLink));
        using var deadline = new CancellationTokenSource(options.AdmissionTimeout);
        try
        {
            var server = await FindAsync(deadline.Token).WaitAsync(deadline.Token).ConfigureAwait(false);
            // Another run may number its types differently, and the driver remembers them.
            link = before?.Server == server && !(before.Link.IsExhausted && before.Link.Age > PoolPause)
                ? before.Link : new(Pool(), Schema, server, _address.MaxPoolSize);
            var calls = new Admitting(link, options.AdmissionTimeout);
            // The first call opens a connection and loads the types, which is too slow for a caller's timeout.
            if (admission is null) await calls.ReadAsync<int>("SELECT 1", [], deadline.Token).ConfigureAwait(false);
            else if (await admission(server, calls, deadline.Token).ConfigureAwait(false) is { } refusal) throw Refused(refusal);
            (_found, _settings) = (new(link, server, round), server.Settings);
            LogAdmitted(logger, Name, server.Settings.Major, Schema.Name, server.Run, server.History, server.Settings.DurabilityName);
            if (server.HidesTimeline && !server.Settings.FailsOverWhole) LogHidesHistory(logger, Name);
        }
        catch (Exception error) when (error is not (ActiveActiveException { Outcome: CallOutcome.NotApplied } or OutOfMemoryException))
        {
            var cause = PostgresFailures.Of(error, mayHaveWritten: false).InnerException!;
            throw new StoreException(
                CallOutcome.NotApplied,
                $"the store at {Name} cannot be reached: check Store:ConnectionString and that it runs ({cause.Message})", cause);
        }
        finally
        {
            _lookEnded = Stopwatch.GetTimestamp();
            foreach (var unused in (PostgresLink?[])[before?.Link, link])
                if (unused is not null && (unused != _found?.Link || _isDisposed)) await unused.DisposeAsync().ConfigureAwait(false);
        }
    }

    private async Task<PostgresServer> FindAsync(CancellationToken cancellationToken)
    {
        await using var pool = Builder().ConfigureTypeLoading(types => types.EnableTypeLoading(false)).Build();
        await using var connection = await pool.OpenConnectionAsync(cancellationToken).ConfigureAwait(false);
        var (server, refusal) = await PostgresServer.FindAsync(connection, Schema, options, cancellationToken).ConfigureAwait(false);
        return server ?? throw Refused(refusal!);
    }

    private NpgsqlDataSource Pool()
    {
        var builder = Builder().ConfigureTypeLoading(types => types.SetTypeLoadingSchemas(Schema.Name));
        foreach (var type in (Type[])[.. HolderData.Types, .. WriteData.Types])
            builder.MapComposite(type, $"{Schema.Name}.{builder.DefaultNameTranslator.TranslateTypeName(type.Name)}");
        return builder.Build();
    }

    private NpgsqlDataSourceBuilder Builder()
    {
        var builder = new NpgsqlDataSourceBuilder(_address.ConnectionString);
        if ((options.CurrentPassword ?? (options.Password is { } given ? () => given : null)) is { } password)
            builder.UsePasswordProvider(_ => password(), (_, _) => new(password()));
        options.ConfigureClient?.Invoke(builder);
        return builder;
    }

    private StoreException Refused(string reason)
    {
        LogRefused(logger, Name, reason);
        return new(CallOutcome.NotApplied, $"the store at {Name} is refused: {reason}");
    }

    private sealed record Refusal(Exception Cause, long At);

    private sealed record Found(PostgresLink Link, PostgresServer Server, int Round);

    private sealed class Admitting(PostgresLink link, TimeSpan timeout) : PostgresCalls
    {
        public override Task<List<T>> SendAsync<T>(Statement<T> statement, CancellationToken cancellationToken) =>
            link.SendAsync(statement, timeout).WaitAsync(cancellationToken);
    }

    [LoggerMessage(1, LogLevel.Information,
        "store {Address} admitted: PostgreSQL {Version}, schema {Schema}, run {RunId}, history {History}, durability {Durability}")]
    private static partial void LogAdmitted(
        ILogger logger, string address, int version, string schema, string runId, string history, string durability);

    [LoggerMessage(2, LogLevel.Error, "store {Address} refused: {Reason}")]
    private static partial void LogRefused(ILogger logger, string address, string reason);

    [LoggerMessage(3, LogLevel.Warning,
        "store {Address} hides its timeline, so a restart cannot be told from a failover, and counts as data loss. Allow "
        + "pg_control_system, pg_current_wal_lsn and pg_walfile_name; or, if a failover loses nothing, set Store:Durability to PowerLoss")]
    private static partial void LogHidesHistory(ILogger logger, string address);
}

/// <summary>Settles the incarnation of a server, through calls that reach no other.</summary>
/// <returns>Null to admit it; otherwise why not.</returns>
internal delegate ValueTask<string?> PostgresAdmission(PostgresServer server, PostgresCalls calls, CancellationToken cancellationToken);
