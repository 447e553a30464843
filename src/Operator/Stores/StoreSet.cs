using ActiveActive.Arbitration;
using ActiveActive.Client.World;
using ActiveActive.Protocol.Ownership;
using ActiveActive.Replication;
using ActiveActive.Store;

namespace ActiveActive.Operator.Stores;

/// <summary>The stores that were named for one site, by number. Each method may throw <see cref="StoreException"/>.</summary>
internal sealed record StoreSet(SiteId Site, IReadOnlyDictionary<int, string> Connections, string ServiceId)
{
    public StoreSet(SiteId site, string connection, string serviceId)
        : this(site, new Dictionary<int, string> { [0] = connection }, serviceId)
    {
    }

    /// <inheritdoc cref="SiteStore.CallTimeout"/>
    public TimeSpan CallTimeout { get; init; } = TimeSpan.FromSeconds(30);

    public StoreDurability Needed { get; init; } = StoreDurability.None;

    public int Partitions { get; init; } = ReplicatedKeys.Partitions;

    /// <summary>Null if the site has only ever had one store, or before it is read.</summary>
    public StoreLayout? Layout { get; private init; }

    public int[] Used => Layout?.Used() ?? [0];

    /// <exception cref="UsageException">It was not named.</exception>
    public SiteStore this[int number] => Connections.TryGetValue(number, out var connection)
        ? new(connection, ServiceId) { CallTimeout = CallTimeout, Needed = Needed, Partitions = Partitions }
        : throw new UsageException($"site {Site} keeps data in store {number}: name it with --store {Site}/{number}=CONNECTION.");

    public int StoreOf(int partition) => Layout?.Partitions[partition] ?? 0;

    /// <summary>The same stores, with the site's layout and number of partitions as they are now.</summary>
    /// <param name="arbiter">Null to go by the copy in store 0, which has every move before that takes effect.</param>
    /// <param name="cancellationToken">Gives up.</param>
    public async Task<StoreSet> ReadAsync(IArbiter? arbiter, CancellationToken cancellationToken)
    {
        var notes = await this[0].ReadNotesAsync(cancellationToken).ConfigureAwait(false);
        notes.RequireName(Site, 0);
        var recorded = arbiter is null ? null : await new LayoutRecord(arbiter, Site).ReadAsync().ConfigureAwait(false);
        var layout = new[] { recorded, notes.Layout }.MaxBy(each => each?.Version);
        return this with { Layout = layout, Partitions = notes.Partitions ?? layout?.Partitions.Length ?? Partitions };
    }

    /// <exception cref="ConflictException">Data is on its way between them.</exception>
    public StoreSet RequireAtRest() => Layout?.Move is not { } move ? this : throw new ConflictException(
        $"site {Site} is moving {move}: wait until 'activeactive spread' has finished.");

    /// <summary>Spreads a site that has no groups yet over all these stores. Partitions that are in use move once its silos run.</summary>
    /// <returns>As <see cref="ReadAsync"/>.</returns>
    public async Task<StoreSet> LayOutAsync(IArbiter arbiter, int groups, CancellationToken cancellationToken)
    {
        var read = await ReadAsync(arbiter, cancellationToken).ConfigureAwait(false);
        if (Connections.Count == 1) return read;
        var spread = Spreading.First(read.Partitions, groups, [.. Connections.Keys.Order()]);
        var (isUsed, _) = await this[0].UseAsync(data => data.ReadUseAsync(cancellationToken), cancellationToken).ConfigureAwait(false);
        foreach (var number in spread.Over.Reverse())
            await this[number].UseAsync(data => ClaimAsync(data, number), cancellationToken).ConfigureAwait(false);
        var layout = await new LayoutRecord(arbiter, Site).ChangeAsync(found => found switch
        {
            null when read.Layout is null => isUsed ? spread with { Partitions = new int[read.Partitions] } : spread,
            { Version: 0, Over: [0] } => found with { Version = 1, Groups = spread.Groups, Over = spread.Over },
            _ => null,
        }).ConfigureAwait(false) ?? read.Layout!;
        // A silo that was given only store 0 looks nowhere else.
        await this[0].UseAsync(data => LayoutNotes.WriteAsync(data, layout), cancellationToken).ConfigureAwait(false);
        return read with { Layout = layout };
    }

    /// <summary>Tells each of them whose it is.</summary>
    public async Task LabelAsync(Installation? installation, CancellationToken cancellationToken)
    {
        foreach (var number in Connections.Keys)
        {
            var label = new StoreLabel(StoreLabel.NameOf(Site, number), installation?.Id);
            await this[number].UseAsync(data => LayoutNotes.LabelAsync(data, label, cancellationToken), cancellationToken)
                .ConfigureAwait(false);
        }
    }

    /// <summary>Connects on first use.</summary>
    public ShardedStrongStore OpenStrong(int groups, IArbiter arbiter)
    {
        var layout = new SiteLayout(Site, groups, new LayoutRecord(arbiter, Site), TimeProvider.System);
        layout.Take(Layout ?? Spreading.First(Partitions, groups, over: [0]));
        return layout.Current.Groups.Length == groups
            ? new(Used.ToDictionary(number => number, number => this[number].OpenStrong(Site, groups, arbiter, number)), layout)
            : throw new ConflictException(
                $"the stores of site {Site} are laid out for {layout.Current.Groups.Length} groups, not {groups}.");
    }

    private async Task<LayoutNotes> ClaimAsync(IReplicatedData data, int number)
    {
        var notes = await LayoutNotes.ReadAsync(data).ConfigureAwait(false);
        await notes.ClaimAsync(data, Site, number).ConfigureAwait(false);
        return notes;
    }
}
