using ActiveActive.Protocol.Ownership;
using ActiveActive.Store;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using StackExchange.Redis;

namespace ActiveActive.Arbitration;

/// <summary>Connects strong state to redis-server or Garnet.</summary>
internal sealed class RedisStrongProvider(bool scriptsSpanGroups = true) : IStrongStoreProvider
{
    public async Task<IStrongData> ConnectAsync(
        ScriptedStoreOptions options, string serviceId, StrongStoreAdmission admission, ILogger logger)
    {
        var keys = new StrongKeys(serviceId);
        options.TrialKey = keys.Trial;
        var store = await ScriptedStore.ConnectAsync(options, RedisStrongData.Scripts, new Admission(admission, keys), logger)
            .ConfigureAwait(false);
        return new RedisStrongData(store, keys, admission.Groups, scriptsSpanGroups);
    }

    /// <remarks>Silos take a loaded script as a sign that the server was admitted, so one that writes is loaded only if needed.</remarks>
    public async Task<IStrongInspection> InspectAsync(
        ScriptedStoreOptions options, string serviceId, bool mayFence, CancellationToken cancellationToken) => new RedisInspection(
        await ScriptedStore.ConnectAsync(
            options, mayFence ? [StrongBackup.Script, GroupLogStore.Script] : [StrongBackup.Script], new AdmitAny(), NullLogger.Instance,
            cancellationToken).ConfigureAwait(false),
        new(serviceId));

    private sealed class Admission(StrongStoreAdmission admission, StrongKeys keys) : IStoreAdmission
    {
        public ValueTask<string?> AdmitAsync(StoreServerFacts facts, IStoreEvaluator store, CancellationToken cancellationToken)
        {
            var run = new StoreRun(facts.RunId, StoreSettingsCheck.Durability(facts) == StoreDurability.PowerLoss, facts.MayBePromoted)
            {
                ReplicationId = facts.ReplicationId.Length == 0 ? null : facts.ReplicationId,
            };
            return admission.AdmitAsync(run, new RedisMarks(store, keys), cancellationToken);
        }
    }
}

/// <inheritdoc cref="IStoreMarks"/>
internal sealed class RedisMarks(IStoreEvaluator store, StrongKeys keys) : IStoreMarks
{
    public static StoreScript Mark { get; } = StoreScript.FromResource(typeof(RedisMarks).Assembly, "store-mark");

    /// <summary>Sets the store incarnation in a group's log.</summary>
    public static StoreScript Adopt { get; } = GroupScripts.Of("log-adopt");

    public async Task<string> ReadAsync() => (string?)await AskAsync("read").ConfigureAwait(false) ?? string.Empty;

    public async Task<long> CountProbesAsync(string silo) => (long)await AskAsync("probes", silo).ConfigureAwait(false);

    public async Task MarkAsync(string life, int groups)
    {
        await Task.WhenAll(Enumerable.Range(0, groups).Select(group => store.EvaluateAsync(Adopt, [keys.Log(new(group))], [life])))
            .ConfigureAwait(false);
        await AskAsync("mark", life).ConfigureAwait(false);
    }

    public async Task ForgetSilosAsync(IReadOnlyList<string> kept)
    {
        try
        {
            await AskAsync(["forget", .. kept]).ConfigureAwait(false);
        }
        catch (RedisServerException)
        {
            // The next silo to start tries again.
        }
    }

    private Task<RedisResult> AskAsync(params RedisValue[] arguments) => store.EvaluateAsync(Mark, [keys.Store], arguments);
}
