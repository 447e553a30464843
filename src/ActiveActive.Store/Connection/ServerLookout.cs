using System.Diagnostics;
using System.Net;
using Microsoft.Extensions.Logging;
using StackExchange.Redis;

namespace ActiveActive.Store;

/// <summary>
/// Keeps track of the server that a <see cref="ScriptedStore"/> may use. A <i>look</i> finds the server that takes writes, and admits it
/// unless it is the previous one with all its data. Thread-safe.
/// </summary>
internal sealed partial class ServerLookout
{
    /// <summary>After a failed look, callers get its failure for this long instead of starting another.</summary>
    private static readonly TimeSpan LookPause = TimeSpan.FromMilliseconds(100);

    private readonly ConfigurationOptions _configuration;
    private readonly StoreFinder _finder;
    private readonly ScriptedStoreOptions _options;
    private readonly IStoreAdmission _admission;
    private readonly IReadOnlyList<StoreScript> _scripts;
    private readonly ILogger _logger;
    private readonly Lock _gate = new();
    private Task _looking = Task.CompletedTask;
    private long _lookEnded;
    private volatile FoundStore? _current;
    private volatile bool _isSuspect;
    private volatile bool _isStopped;

    /// <exception cref="StoreException">The connection string cannot be used.</exception>
    public ServerLookout(ScriptedStoreOptions options, IStoreAdmission admission, IReadOnlyList<StoreScript> scripts, ILogger logger)
    {
        _configuration = Configure(options);
        (_finder, _options, _admission, _scripts, _logger) = (new StoreFinder(_configuration), options, admission, scripts, logger);
    }

    /// <summary>The server that was admitted last; null before the first look.</summary>
    public FoundStore? Current => _current;

    /// <summary>From now on a look closes any connection it opens.</summary>
    public void Stop() => _isStopped = true;

    /// <summary>The admitted server; looks for one first if its connection has ended.</summary>
    public ValueTask<FoundStore> CurrentAsync(CancellationToken cancellationToken) =>
        _current is { Link.IsOver: false } current ? new(current) : new(FindAsync(_current, cancellationToken));

    /// <summary>
    /// Callers that noticed the same change share one look, which continues if they cancel. If each restarted it, it would never finish on
    /// a server that is slow after a restart.
    /// </summary>
    /// <param name="seen">The server that the caller used. If it is no longer the current one, somebody else has looked since.</param>
    /// <param name="isAnother">Whether to admit the server again even if it seems the same.</param>
    /// <param name="cancellationToken">Gives up waiting.</param>
    public Task LookAsync(FoundStore? seen, bool isAnother, CancellationToken cancellationToken)
    {
        lock (_gate)
        {
            if (seen is not null && !ReferenceEquals(_current, seen)) return Task.CompletedTask;
            _isSuspect |= isAnother;
            if (_looking.IsCompletedSuccessfully || (_looking.IsCompleted && Stopwatch.GetElapsedTime(_lookEnded) >= LookPause))
                _looking = Task.Run(() => LookAsync(seen), CancellationToken.None);
            return _looking.WaitAsync(cancellationToken);
        }
    }

    private static ConfigurationOptions Configure(ScriptedStoreOptions options)
    {
        ConfigurationOptions configuration;
        try
        {
            configuration = StoreConnectionString.Parse(options.ConnectionString, options.Password);
            if (options.CurrentPassword is { } password) configuration.FollowPassword(password);
        }
        catch (FormatException error)
        {
            throw new StoreException(CallOutcome.NotApplied, $"the store's connection string cannot be used: {error.Message}.");
        }

        options.ConfigureClient?.Invoke(configuration);
        configuration.AbortOnConnectFail = true;
        configuration.AllowAdmin = true; // CONFIG GET
        configuration.AsyncTimeout = configuration.SyncTimeout = (int)options.CallTimeout.TotalMilliseconds;
        // A call that waits for a connection would be sent at an unpredictable time: fail it instead.
        configuration.BacklogPolicy = BacklogPolicy.FailFast;
        // We determine the writable server ourselves, not from a tie-breaker key or other clients' announcements.
        configuration.TieBreaker = configuration.ConfigurationChannel = "";
        if (configuration.ServiceName is null) configuration.SetDefaultPorts();
        return configuration;
    }

    private async Task<FoundStore> FindAsync(FoundStore? seen, CancellationToken cancellationToken)
    {
        await LookAsync(seen, isAnother: false, cancellationToken).ConfigureAwait(false);
        return _current!;
    }

    private async Task LookAsync(FoundStore? before)
    {
        FoundStore? found = null;
        // A readmission that is requested from here on is left to the next look.
        var isSuspect = _isSuspect;
        _isSuspect = false;
        try
        {
            found = await FindAsync(before).ConfigureAwait(false);
            found = found with { Facts = found.Facts with { Declared = _options.Declared } };
            // The data decides, whatever the server says of itself.
            if (_admission is IStoreAudit audit && !found.Facts.IsReplica)
                isSuspect |= !await audit.HasAllAsync(found.Link.Database).ConfigureAwait(false);
            // A server that has become one of several masters goes through admission again, which refuses it.
            if (before is null || isSuspect || !found.Facts.Continues(before.Facts) || found.Facts.Masters > 1
                || !await HasScriptsAsync(found.Link.Server).ConfigureAwait(false)) await AdmitAsync(found).ConfigureAwait(false);
            else LogReconnected(_logger, Name(found), found.Facts.RunId);
            _current = found;
            if (before is not null && before.Link != found.Link) _ = before.Link.DisposeAsync().AsTask();
            if (_isStopped) await found.Link.DisposeAsync().ConfigureAwait(false);
        }
        catch (Exception error)
        {
            _isSuspect |= isSuspect;
            before?.Link.End();
            if (found is not null && found.Link != before?.Link) await found.Link.DisposeAsync().ConfigureAwait(false);
            if (!StoreFailures.IsOfTheStore(error) && error is not OperationCanceledException) throw;
            throw new StoreException(CallOutcome.NotApplied, found is null
                ? $"the store at {Name(_configuration.EndPoints)} cannot be reached: check Store:ConnectionString and that "
                + $"it runs ({error.Message})"
                : $"the store went away while it was being checked; nothing was sent to it, and the next call checks "
                + $"it again: {error.Message}", error);
        }
        finally
        {
            _lookEnded = Stopwatch.GetTimestamp();
        }
    }

    /// <summary>The previous server, while it is connected and writable; otherwise the one that is writable now.</summary>
    private async Task<FoundStore> FindAsync(FoundStore? before)
    {
        if (before is { Link.IsOver: false })
        {
            try
            {
                var facts = await StoreServerReader.ReadAsync(before.Link.Server).ConfigureAwait(false);
                if (!facts.IsReplica) return before with { Facts = facts };
            }
            catch (Exception error) when (StoreFailures.IsOfTheStore(error))
            {
                // It ended meanwhile.
            }
        }

        return await _finder.FindAsync(before?.Facts).ConfigureAwait(false);
    }

    private async Task<bool> HasScriptsAsync(IServer server)
    {
        var known = (RedisValue[]?)await server.ExecuteAsync("SCRIPT", ["EXISTS", .. _scripts.Select(script => script.Digest)])
            .ConfigureAwait(false);
        return known is not null && known.All(isKnown => (long)isKnown == 1);
    }

    private async Task AdmitAsync(FoundStore found)
    {
        using var deadline = new CancellationTokenSource(_options.AdmissionTimeout);
        var (link, facts) = found;
        var evaluator = new Evaluator(link);
        var refusal = StoreSettingsCheck.Refusal(facts, _options.Needed)
            ?? (_options.Claim is null ? null : StoreSettingsCheck.RefuseUndeclared(facts))
            ?? (facts.Kind == StoreServerKind.Garnet
                ? await IsolatesScriptsAsync(found).ConfigureAwait(false) ? null : ScriptIsolation.Refusal
                : await ScriptRights.RefusalAsync(evaluator, _scripts, _options.TrialKey).ConfigureAwait(false))
            ?? (_options.Claim is { } claim ? await claim.RefuseAsync(evaluator).ConfigureAwait(false) : null)
            ?? await _admission.AdmitAsync(facts, evaluator, deadline.Token).ConfigureAwait(false);
        if (refusal is not null)
        {
            LogRefused(_logger, Name(found), facts.Kind, facts.RunId, refusal);
            throw new StoreException(CallOutcome.NotApplied, $"the store at {Name(found)} is refused: {refusal}");
        }

        // Checked before and after: a proxy may switch the connection to another process, and every silo could call scripts loaded
        // there until they are flushed.
        await RequireSameAsync(found).ConfigureAwait(false);
        foreach (var script in _scripts) await link.Server.ExecuteAsync("SCRIPT", "LOAD", script.Text).ConfigureAwait(false);
        await RequireSameAsync(found).ConfigureAwait(false);
        LogAdmitted(_logger, Name(found), facts.Kind, facts.Version, facts.RunId, StoreSettingsCheck.Describe(facts));
        if (facts is { Declared: { } declared, HidesSettings: false } && facts.Setting("appendonly") == "no")
            LogKeepsNoLog(_logger, Name(found), declared);
        if (facts is { HidesHistory: true, MayBePromoted: true }) LogHidesHistory(_logger, Name(found));
        if (facts.HidesIdentity) LogHidesIdentity(_logger, Name(found));
    }

    private async Task<bool> IsolatesScriptsAsync(FoundStore found)
    {
        if (found.Facts.IsolatesScripts) return true;
        await using var other = await StoreLink.ConnectAsync(_configuration, found.Link.Server.EndPoint).ConfigureAwait(false);
        RedisKey key = $"activeactive/isolation/{Guid.NewGuid():N}";
        try
        {
            return await ScriptIsolation.HoldsAsync(new Evaluator(found.Link), other.Database, key).ConfigureAwait(false);
        }
        finally
        {
            await other.Database.KeyDeleteAsync(key).ConfigureAwait(false);
        }
    }

    /// <summary>If another process answers now, flushes its scripts to force admission on the next call.</summary>
    private static async Task RequireSameAsync(FoundStore found)
    {
        if ((await StoreServerReader.ReadIdentityAsync(found.Link.Server).ConfigureAwait(false)).Continues(found.Facts)) return;
        await found.Link.Server.ExecuteAsync("SCRIPT", "FLUSH").ConfigureAwait(false);
        throw new RedisException("it changed during the check.");
    }

    private static string Name(FoundStore found) => Name([found.Link.Server.EndPoint]);

    private static string Name(IEnumerable<EndPoint> endpoints) => string.Join(", ", endpoints.Select(e => e switch
    {
        DnsEndPoint dns => $"{dns.Host}:{dns.Port}",
        _ => e.ToString(),
    }));

    /// <summary>
    /// Runs scripts in the configured database. Sent to the server itself, they would run in whichever the connection used last.
    /// </summary>
    private sealed class Evaluator(StoreLink link) : IStoreEvaluator
    {
        public Task<RedisResult> EvaluateAsync(StoreScript script, RedisKey[] keys, RedisValue[] arguments) =>
            link.Database.ExecuteAsync("EVAL", [script.Text, keys.Length, .. keys.Cast<object>(), .. arguments.Cast<object>()], link.Flags);
    }

    [LoggerMessage(EventId = 1, Level = LogLevel.Information,
        Message = "store {Address} admitted: {Kind} {Version}, run {RunId}, durability {Durability}")]
    private static partial void LogAdmitted(
        ILogger logger, string address, StoreServerKind kind, string version, string runId, string durability);

    [LoggerMessage(EventId = 2, Level = LogLevel.Error, Message = "store {Address} refused: {Kind}, run {RunId}: {Reason}")]
    private static partial void LogRefused(ILogger logger, string address, StoreServerKind kind, string runId, string reason);

    [LoggerMessage(EventId = 3, Level = LogLevel.Information,
        Message = "store {Address} reconnected: run {RunId}, no sign of lost data")]
    private static partial void LogReconnected(ILogger logger, string address, string runId);

    [LoggerMessage(EventId = 5, Level = LogLevel.Warning,
        Message =
            "store {Address} hides its identity (this user may not call INFO), so a server that was demoted and promoted again unnoticed "
            + "is assumed to have all data. Allow it with 'ACL SETUSER name +info'")]
    private static partial void LogHidesIdentity(ILogger logger, string address);

    [LoggerMessage(EventId = 7, Level = LogLevel.Warning,
        Message =
            "store {Address} shows 'appendonly no', and is used only because Store:Durability is {Declared}. Unless it keeps writes by "
            + "other means, set 'appendonly yes' and 'appendfsync always', and remove Store:Durability")]
    private static partial void LogKeepsNoLog(ILogger logger, string address, StoreDurability declared);

    [LoggerMessage(EventId = 8, Level = LogLevel.Warning,
        Message =
            "store {Address} reports no master_replid, so it does not tell when a replica takes over. Whenever it forgets its scripts, "
            + "that counts as data loss. If it loses nothing in a failover, set Store:Durability to PowerLoss")]
    private static partial void LogHidesHistory(ILogger logger, string address);
}
