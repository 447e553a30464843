using System.ComponentModel;
using System.Reflection;
using System.Security.Cryptography;
using System.Text;
using Microsoft.Extensions.Logging;
using StackExchange.Redis;

namespace ActiveActive.Store;

/// <summary>
/// Runs scripts on a site's store. Nothing is sent over a connection before the server behind it has been checked.
/// </summary>
/// <remarks>
/// <para>A closed connection is never reopened silently (<see cref="StoreLink"/>). The next call looks for the writable server and asks
/// <see cref="IStoreAdmission"/>, unless it is the previous server with all its data. So no write can bypass the check and reach a server
/// that restarted or was temporarily demoted.</para>
/// <para>Scripts are called by digest and never loaded on demand: a server that lacks them has not been checked since it started, whatever
/// sits between it and this class.</para>
/// <para>Thread-safe. A call is sent once, unless it is known not to have run. Retrying is up to the caller, who knows whether the call is
/// idempotent.</para>
/// </remarks>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class ScriptedStore : IAsyncDisposable, IStoreSession
{
    /// <summary>A call may hit a closed connection, and then a server whose scripts were flushed.</summary>
    private const int MostLooks = 2;

    /// <summary>The simplest write. It is a script like all others, so it is refused whenever they are.</summary>
    private static readonly StoreScript Trial = new("trial", "return redis.call('HSET', KEYS[1], 't', 1)");

    private readonly ServerLookout _lookout;
    private readonly ScriptedStoreOptions _options;
    private StoreWatch? _watch;

    private ScriptedStore(ScriptedStoreOptions options, IStoreAdmission admission, IReadOnlyList<StoreScript> scripts, ILogger logger)
    {
        _options = options;
        _lookout = new ServerLookout(options, admission, options.Standings is null ? scripts : [.. scripts, Trial], logger);
    }

    /// <summary>The server that was admitted last; null before the first call.</summary>
    public StoreServerFacts? Server => _lookout.Current?.Facts;

    /// <summary>Whether the server is in a cluster, where a script's keys must share a hash tag.</summary>
    public bool IsClustered => _lookout.Current is { Link.IsClustered: true };

    /// <inheritdoc/>
    AdmittedServer IStoreSession.Admitted => Server is not { } facts ? throw new InvalidOperationException("nothing is admitted yet") : new(
        facts.RunId, StoreSettingsCheck.Durability(facts), StoreSettingsCheck.Describe(facts), facts.MayBePromoted,
        StoreSettingsCheck.Refusal(facts, _options.Needed));

    /// <summary>Connects. Admission happens here too, so that a server that must not be used is refused at start-up.</summary>
    /// <param name="options">How to reach the server.</param>
    /// <param name="scripts">Every script that will be run.</param>
    /// <param name="admission">Decides whether to admit it.</param>
    /// <param name="logger">One line per admission and refusal.</param>
    /// <param name="cancellationToken">Gives up.</param>
    /// <exception cref="StoreException">The server cannot be reached or was refused; not applied.</exception>
    public static async Task<ScriptedStore> ConnectAsync(
        ScriptedStoreOptions options, IReadOnlyList<StoreScript> scripts, IStoreAdmission admission, ILogger logger,
        CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(options);
        var store = new ScriptedStore(options, admission, scripts, logger);
        try
        {
            await store._lookout.LookAsync(null, isAnother: false, cancellationToken).ConfigureAwait(false);
            store._watch = options.Standings?.Watch(() => store.RunAsync(Trial, [options.TrialKey], []), logger);
            return store;
        }
        catch
        {
            await store.DisposeAsync().ConfigureAwait(false);
            throw;
        }
    }

    /// <summary>Runs a script.</summary>
    /// <param name="script">One of the scripts given on connect.</param>
    /// <param name="keys">The keys it touches; on a clustered store they share a hash tag, which keeps them together.</param>
    /// <param name="arguments">Its arguments. Not copied: must not change until the call has returned.</param>
    /// <param name="cancellationToken">Gives up waiting; the script may still run.</param>
    /// <exception cref="StoreException">It did not run, or its outcome is unknown.</exception>
    public Task<RedisResult> RunAsync(
        StoreScript script, RedisKey[] keys, RedisValue[] arguments, CancellationToken cancellationToken = default) =>
        RunAsync(script, keys, arguments, _watch, cancellationToken);

    /// <summary>
    /// Runs a read-only script with a result of any shape. A reply says nothing about writes, which may be waiting for a disk.
    /// </summary>
    /// <inheritdoc cref="RunAsync(StoreScript, RedisKey[], RedisValue[], CancellationToken)"/>
    internal Task<RedisResult> QueryAsync(
        StoreScript script, RedisKey[] keys, RedisValue[] arguments, CancellationToken cancellationToken = default) =>
        RunAsync(script, keys, arguments, null, cancellationToken);

    /// <summary>Runs a read-only script: one round trip instead of many.</summary>
    /// <param name="script">One of the scripts given on connect.</param>
    /// <param name="keys">The keys it reads; on a clustered store all carry the same hash tag.</param>
    /// <param name="arguments">Its arguments. Not copied: must not change until the call has returned.</param>
    /// <param name="cancellationToken">Gives up.</param>
    /// <exception cref="StoreException">The store did not answer. Reads are safe to retry.</exception>
    public async Task<RedisValue[]> ReadAsync(
        StoreScript script, RedisKey[] keys, RedisValue[] arguments, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(script);
        return (RedisValue[])(await AskAsync(db => db.ScriptEvaluateAsync(script.Hash, keys, arguments), cancellationToken)
            .ConfigureAwait(false))!;
    }

    /// <summary>
    /// Checks and admits the server again. For a caller whose script found that the store's identity has changed.
    /// </summary>
    /// <param name="cancellationToken">Gives up.</param>
    /// <exception cref="StoreException">The server cannot be reached or was refused; not applied.</exception>
    public Task ReadmitAsync(CancellationToken cancellationToken = default) =>
        _lookout.LookAsync(_lookout.Current, isAnother: true, cancellationToken);

    /// <summary>
    /// Verifies that <see cref="Server"/> is still the responding process, with its data, and requests admission if not. Catches changes
    /// that nothing else reveals: reads need no script, a server may be demoted and promoted again while connections stay open, and a proxy
    /// may switch them to another server.
    /// </summary>
    /// <param name="cancellationToken">Gives up.</param>
    /// <exception cref="StoreException">The server cannot be reached or was refused; not applied.</exception>
    public async Task RecognizeAsync(CancellationToken cancellationToken = default)
    {
        var current = await _lookout.CurrentAsync(cancellationToken).ConfigureAwait(false);
        StoreServerFacts now;
        try
        {
            now = await StoreServerReader.ReadIdentityAsync(current.Link.Server).WaitAsync(cancellationToken).ConfigureAwait(false);
        }
        catch (Exception error) when (StoreFailures.IsOfTheStore(error))
        {
            throw new StoreException(CallOutcome.NotApplied, $"the store did not report its identity: {error.Message}", error);
        }

        if (!now.Continues(current.Facts)) await _lookout.LookAsync(current, isAnother: true, cancellationToken).ConfigureAwait(false);
    }

    /// <summary>
    /// Brings <see cref="Server"/> up to date with settings that were changed while it runs. It stays admitted: a change of settings in
    /// both sites must not stop both. A server that hides them is not asked again and again.
    /// </summary>
    /// <exception cref="StoreException">The store did not answer.</exception>
    async Task IStoreSession.RereadSettingsAsync(CancellationToken cancellationToken)
    {
        var current = await _lookout.CurrentAsync(cancellationToken).ConfigureAwait(false);
        if (current.Facts is not { Kind: StoreServerKind.Redis, HidesSettings: false }) return;
        var now = await AskAsync(_ => StoreServerReader.ReadAsync(current.Link.Server), cancellationToken).ConfigureAwait(false);
        if (!now.Settings.ToHashSet().SetEquals(current.Facts.Settings))
            await _lookout.LookAsync(current, isAnother: false, cancellationToken).ConfigureAwait(false);
    }

    /// <summary>Checks that the store still has what it acknowledged, and admits it again if not.</summary>
    /// <exception cref="StoreException">The store did not answer, or was refused; not applied.</exception>
    internal async Task AuditAsync(IStoreAudit audit, CancellationToken cancellationToken)
    {
        if (!await AskAsync(audit.HasAllAsync, cancellationToken).ConfigureAwait(false))
            await ReadmitAsync(cancellationToken).ConfigureAwait(false);
    }

    /// <summary>Reads fields of a hash, outside any script.</summary>
    /// <exception cref="StoreException">The store did not answer. Reads are safe to retry.</exception>
    public Task<RedisValue[]> ReadAsync(RedisKey key, RedisValue[] fields, CancellationToken cancellationToken = default) =>
        AskAsync(db => db.HashGetAsync(key, fields), cancellationToken);

    /// <summary>Reads every field of a hash, outside any script.</summary>
    /// <exception cref="StoreException">The store did not answer. Reads are safe to retry.</exception>
    public Task<HashEntry[]> ReadAllAsync(RedisKey key, CancellationToken cancellationToken = default) =>
        AskAsync(db => db.HashGetAllAsync(key), cancellationToken);

    /// <summary>Names of a hash's fields, without their values. For hashes with a bounded number of fields.</summary>
    /// <exception cref="StoreException">The store did not answer. Reads are safe to retry.</exception>
    public Task<RedisValue[]> ReadFieldNamesAsync(RedisKey key, CancellationToken cancellationToken = default) =>
        AskAsync(db => db.HashKeysAsync(key), cancellationToken);

    /// <summary>Number of fields of a hash.</summary>
    /// <exception cref="StoreException">The store did not answer. Reads are safe to retry.</exception>
    public Task<long> CountFieldsAsync(RedisKey key, CancellationToken cancellationToken = default) =>
        AskAsync(db => db.HashLengthAsync(key), cancellationToken);

    /// <summary>Number of members of a sorted set.</summary>
    /// <exception cref="StoreException">The store did not answer. Reads are safe to retry.</exception>
    public Task<long> CountSortedAsync(RedisKey key, CancellationToken cancellationToken = default) =>
        AskAsync(db => db.SortedSetLengthAsync(key), cancellationToken);

    /// <summary>Reads the members of a sorted set with the lowest scores, outside any script.</summary>
    /// <exception cref="StoreException">The store did not answer. Reads are safe to retry.</exception>
    public Task<SortedSetEntry[]> ReadLowestAsync(RedisKey key, int most, CancellationToken cancellationToken = default) =>
        AskAsync(db => db.SortedSetRangeByRankWithScoresAsync(key, 0, most - 1), cancellationToken);

    /// <summary>Reads the members of a sorted set within a range of scores, highest first, outside any script.</summary>
    /// <param name="key">The set.</param>
    /// <param name="least">Lowest score.</param>
    /// <param name="highest">Highest score.</param>
    /// <param name="skip">Members to skip at the start.</param>
    /// <param name="most">Maximum members.</param>
    /// <param name="cancellationToken">Gives up.</param>
    /// <exception cref="StoreException">The store did not answer. Reads are safe to retry.</exception>
    public Task<SortedSetEntry[]> ReadHighestAsync(
        RedisKey key, double least, double highest, int skip, int most, CancellationToken cancellationToken = default) =>
        AskAsync(db => db.SortedSetRangeByScoreWithScoresAsync(key, least, highest, Exclude.None, Order.Descending, skip, most),
            cancellationToken);

    /// <summary>A page of a sorted set whose members all have the same score, in ordinal order.</summary>
    /// <param name="key">The set.</param>
    /// <param name="after">Last member of the previous page; empty for the first.</param>
    /// <param name="most">Maximum members.</param>
    /// <param name="before">Exclusive upper bound; null for none.</param>
    /// <param name="cancellationToken">Gives up.</param>
    /// <exception cref="StoreException">The store did not answer. Reads are safe to retry.</exception>
    public async Task<IReadOnlyList<string>> ReadRangeAsync(
        RedisKey key, string after, int most, string? before = null, CancellationToken cancellationToken = default)
    {
        var exclude = (after.Length == 0 ? Exclude.None : Exclude.Start) | (before is null ? Exclude.None : Exclude.Stop);
        var page = await AskAsync(
            db => db.SortedSetRangeByValueAsync(
                key, after.Length == 0 ? RedisValue.Null : after, before ?? RedisValue.Null, exclude, Order.Ascending, 0, most),
            cancellationToken).ConfigureAwait(false);
        return [.. page.Select(member => member.ToString())];
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        _lookout.Stop();
        if (_watch is { } watch) await _options.Standings!.EndAsync(watch).ConfigureAwait(false);
        if (_lookout.Current is { } current) await current.Link.DisposeAsync().ConfigureAwait(false);
    }

    private async Task<RedisResult> RunAsync(
        StoreScript script, RedisKey[] keys, RedisValue[] arguments, StoreWatch? watch, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(script);
        ArgumentNullException.ThrowIfNull(keys);
        ArgumentNullException.ThrowIfNull(arguments);
        watch?.Sent();
        try
        {
            // By digest only: given the text, the client library would load the script into a server that has forgotten it.
            var answer = await SendAsync(
                (Hash: script.Hash, keys, arguments), static (
                    link, call) => link.Database.ScriptEvaluateAsync(call.Hash, call.keys, call.arguments, link.Flags), cancellationToken)
                    .ConfigureAwait(false);
            watch?.Answered();
            return answer;
        }
        catch (Exception error)
        {
            watch?.Failed(error);
            if (!StoreFailures.IsOfTheStore(error)) throw;
            throw StoreFailures.OutcomeOf(error) == CallOutcome.NotApplied
                ? new StoreException(
                    CallOutcome.NotApplied,
                    $"the store is unreachable or rejects writes, and '{script.Name}' has changed nothing: {error.Message}", error)
                : new StoreException(
                    CallOutcome.Unknown, $"'{script.Name}' was sent to the store and its outcome is unknown: {error.Message}", error);
        }
    }

    private async Task<TAnswer> AskAsync<TAnswer>(Func<IDatabase, Task<TAnswer>> question, CancellationToken cancellationToken)
    {
        try
        {
            return await SendAsync(question, static (link, question) => question(link.Database), cancellationToken).ConfigureAwait(false);
        }
        catch (Exception error) when (StoreFailures.IsOfTheStore(error))
        {
            throw new StoreException(CallOutcome.NotApplied, $"the store did not answer a read: {error.Message}", error);
        }
    }

    /// <summary>Sends a call to the writable server. Retries only if the call is known not to have run.</summary>
    private async Task<TAnswer> SendAsync<TCall, TAnswer>(
        TCall call, Func<StoreLink, TCall, Task<TAnswer>> send, CancellationToken cancellationToken)
    {
        for (var looks = 0; ; looks++)
        {
            var current = await _lookout.CurrentAsync(cancellationToken).ConfigureAwait(false);
            try
            {
                return await send(current.Link, call).WaitAsync(cancellationToken).ConfigureAwait(false);
            }
            catch (RedisException error) when (looks < MostLooks && StoreFailures.IsElsewhere(error))
            {
                await _lookout.LookAsync(current, isAnother: false, cancellationToken).ConfigureAwait(false);
            }
            catch (TimeoutException) when (_options.CallTimeout >= Stalls.Tolerance)
            {
                // A replica may have taken the silent server's place. The client library would keep the socket for four such timeouts.
                current.Link.End();
                throw;
            }
            catch (Exception error) when (error is not (RedisException or TimeoutException) && !cancellationToken.IsCancellationRequested)
            {
                throw StoreFailures.OfConnection(error);
            }
        }
    }
}

/// <summary>A Lua script of the store, called by its digest only. Immutable; make one per script and keep it.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class StoreScript
{
    /// <summary>Creates a script.</summary>
    /// <param name="name">For logs and errors.</param>
    /// <param name="text">The Lua source.</param>
    public StoreScript(string name, string text)
    {
        ArgumentException.ThrowIfNullOrWhiteSpace(name);
        ArgumentException.ThrowIfNullOrWhiteSpace(text);
        Name = name;
        Text = text;
#pragma warning disable CA5350 // SHA-1 is the name the server gives a script, not a defence.
        Hash = SHA1.HashData(Encoding.UTF8.GetBytes(text));
#pragma warning restore CA5350
        Digest = Convert.ToHexStringLower(Hash);
    }

    /// <summary>For logs and errors.</summary>
    public string Name { get; }

    /// <summary>The Lua source.</summary>
    public string Text { get; }

    /// <summary>The server's name for it: SHA-1 of the source, lower-case hexadecimal.</summary>
    public string Digest { get; }

    internal byte[] Hash { get; }

    /// <summary>Reads a script that an assembly carries as a resource ending in <c>{name}.lua</c>.</summary>
    /// <exception cref="InvalidOperationException">The assembly carries none or several of that name.</exception>
    public static StoreScript FromResource(Assembly assembly, string name)
    {
        ArgumentNullException.ThrowIfNull(assembly);
        var matches = assembly.GetManifestResourceNames().Where(r => r.EndsWith($".{name}.lua", StringComparison.Ordinal)).ToArray();
        if (matches.Length != 1)
            throw new InvalidOperationException(
                $"{assembly.GetName().Name} carries {matches.Length} resources ending in '.{name}.lua', not one.");
        using var reader = new StreamReader(assembly.GetManifestResourceStream(matches[0])!, Encoding.UTF8);
        return new StoreScript(name, reader.ReadToEnd());
    }
}
