using System.ComponentModel;
using System.Diagnostics.CodeAnalysis;

namespace ActiveActive.Store;

/// <summary>Which store a silo means. An address may lead to another at any time, so each server that is admitted is compared.</summary>
[Experimental(Experiments.Providers), EditorBrowsable(EditorBrowsableState.Never)]
public sealed class StoreClaim
{
    private static readonly StoreScript Read = new("label-read", "return redis.call('HMGET', KEYS[1], ARGV[1], ARGV[2])");

    internal StoreClaim(string serviceId, SiteId site, int number) =>
        (ServiceId, Label) = (serviceId, new(StoreLabel.NameOf(site, number), Installation: null));

    internal string ServiceId { get; set; }

    /// <summary>Gains its installation once the arbiter or the store has named it.</summary>
    internal StoreLabel Label { get; set; }

    /// <summary>Why a server must not be written to; null if it may be.</summary>
    /// <param name="layout">What it has in the register <c>Layout</c>.</param>
    public string? Refuse(IReadOnlyDictionary<string, string> layout) => Label.Refuse(StoreLabel.In(layout));

    /// <summary>Where Redis has that register.</summary>
    internal static string KeyOf(string serviceId) => $"{serviceId}/replicated/layout";

    internal async Task<string?> RefuseAsync(IStoreEvaluator redis)
    {
        var found = await redis.EvaluateAsync(Read, [KeyOf(ServiceId)], [StoreLabel.NameNote, StoreLabel.InstallationNote])
            .ConfigureAwait(false);
        return Label.Refuse(new((string?)found[0], (string?)found[1]));
    }
}

/// <summary>A store that is opened with <see cref="ScriptedStoreOptions.OnlyReads"/> has nothing of the service, not even tables.</summary>
[Experimental(Experiments.Providers), EditorBrowsable(EditorBrowsableState.Never)]
[GenerateSerializer, Alias("aa.EmptyStore")]
public sealed class EmptyStoreException(string message) : ActiveActiveException(ErrorSlugs.Conflict, CallOutcome.NotApplied, message);
