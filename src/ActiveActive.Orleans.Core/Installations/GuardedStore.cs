using ActiveActive.Arbitration;
using ActiveActive.Replication;
using ActiveActive.Store;
using Microsoft.Extensions.Logging.Abstractions;

namespace ActiveActive.Silo;

/// <summary>One of a silo's stores, reached without admitting it. Every method may throw <see cref="StoreException"/>.</summary>
internal sealed class GuardedStore(SiloSettings settings, SiteConnections connections, int number, string key, StoreOptions options)
{
    private readonly Func<string>? _password = PasswordFile.Follow(
        $"{key}:PasswordFile", options.PasswordFile, "the store", keepsSpaces: true);

    public int Number => number;

    public StoreClaim Claim { get; init; } = options.Claim ?? new(settings.Silo.ServiceId, settings.Site, number);

    public string Name => Claim.Label.Name!;

    /// <summary>Writes nothing.</summary>
    public async Task<Look> LookAsync(CancellationToken cancellationToken)
    {
        try
        {
            var data = await ConnectAsync(onlyReads: true, cancellationToken);
            await using var session = data.Session;
            var label = (await LayoutNotes.ReadAsync(data, cancellationToken)).Label;
            var use = await data.ReadUseAsync(cancellationToken);
            var look = new Look(label, Mark: "", use.Restoring, use.IsUsed);
            if (settings.Arbiter.Kind.Length == 0) return look;
            var reach = Reach(onlyReads: true);
            await using var strong = await IStrongStoreProvider.Of(reach).InspectAsync(reach, Claim.ServiceId, false, cancellationToken);
            return look with { Mark = await strong.ReadMarkAsync(cancellationToken) };
        }
        catch (Exception error) when (error is EmptyStoreException or NotSupportedException)
        {
            return new(StoreLabel.None, Mark: "", Restoring: "", IsUsed: false);
        }
    }

    public async Task LabelAsync(CancellationToken cancellationToken)
    {
        var data = await ConnectAsync(onlyReads: false, cancellationToken);
        await using var session = data.Session;
        // Without an arbiter's word: a store that has been filled from this site is another site's.
        if (Claim.Label.Installation is not null
            || await data.Shipping.ReadInboxesAsync([new(0, settings.Site)]) is [{ WholeUnder: null or "" }])
            await LayoutNotes.LabelAsync(data, Claim.Label, cancellationToken);
    }

    private Task<IReplicatedData> ConnectAsync(bool onlyReads, CancellationToken cancellationToken)
    {
        var reach = Reach(onlyReads);
        return IReplicatedStoreProvider.Of(reach).ConnectAsync(
            new() { ServiceId = Claim.ServiceId, Partitions = settings.Replication.Partitions, Connection = reach },
            incarnations: null, TimeProvider.System, NullLogger.Instance, cancellationToken);
    }

    private ScriptedStoreOptions Reach(bool onlyReads) => new()
    {
        Provider = options.Provider, ConnectionString = options.ConnectionString, CurrentPassword = _password, OnlyReads = onlyReads,
        Needed = StoreDurability.None, Declared = options.Durability, CallTimeout = settings.Store.CommandTimeout,
        ConfigureClient = connections.For(key, options),
    };

    /// <param name="Label">What the store says of itself.</param>
    /// <param name="Mark">Its incarnation of strong state; empty if it has none, or there is no arbiter.</param>
    /// <param name="Restoring">The restore or the move that has closed it; empty for none.</param>
    /// <param name="IsUsed">Whether it has an incarnation of replicated state.</param>
    public sealed record Look(StoreLabel Label, string Mark, string Restoring, bool IsUsed);
}
