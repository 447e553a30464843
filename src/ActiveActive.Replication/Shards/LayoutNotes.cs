using System.Globalization;
using ActiveActive.Store;

namespace ActiveActive.Replication;

/// <summary>What one store has in <see cref="Register.Layout"/>.</summary>
/// <param name="Name">Its site and number, such as <c>a/1</c>; null until the site has several.</param>
/// <param name="Partitions">Their number; null for the usual, or in a new store.</param>
/// <param name="Layout">A copy, at least as new as any under which the store was used.</param>
/// <param name="Departure">The latest version in which partitions began to leave it. Unlike the copy, no late write takes it back.</param>
internal sealed record LayoutNotes(string? Name, int? Partitions, StoreLayout? Layout, long Departure)
{
    /// <summary>Marks a store that was filled from a backup or another store. All stores of one restore have one value.</summary>
    public const string Restored = "restore";

    /// <summary>Beside it in store 0, if that backup was made before a refill had ended.</summary>
    public const string Incomplete = "restore-incomplete";

    private const string DepartureOf = "departure-";

    public StoreLabel Label { get; private init; } = StoreLabel.None;

    public static async Task<LayoutNotes> ReadAsync(IReplicatedData store, CancellationToken cancellationToken = default)
    {
        var notes = await store.Notes.ReadAsync(Register.Layout, cancellationToken).ConfigureAwait(false);
        return new(
            notes.GetValueOrDefault(StoreLabel.NameNote),
            int.TryParse(notes.GetValueOrDefault("partitions"), CultureInfo.InvariantCulture, out var partitions) ? partitions : null,
            notes.TryGetValue("layout", out var layout) ? StoreLayout.Decode(layout) : null,
            notes.Where(note => note.Key.StartsWith(DepartureOf, StringComparison.Ordinal))
                .Select(note => long.Parse(note.Value, CultureInfo.InvariantCulture)).DefaultIfEmpty().Max())
        {
            Label = StoreLabel.In(notes),
        };
    }

    /// <summary>Adds what a store's label lacks. A label is never changed.</summary>
    /// <exception cref="StoreException">It has another.</exception>
    public static async Task<StoreLabel> LabelAsync(IReplicatedData store, StoreLabel label, CancellationToken cancellationToken)
    {
        var found = (await ReadAsync(store, cancellationToken).ConfigureAwait(false)).Label;
        if (label.Refuse(found) is null && found.Name is null)
            found = found with { Name = await NoteAsync(StoreLabel.NameNote, label.Name!).ConfigureAwait(false) };
        if (label.Refuse(found) is null && found.Installation is null && label.Installation is { } id)
            found = found with { Installation = await NoteAsync(StoreLabel.InstallationNote, id).ConfigureAwait(false) };
        return label.Refuse(found) is { } refusal ? throw Refusal(refusal) : found;

        Task<string> NoteAsync(string name, string value) =>
            store.Notes.RegisterAsync(Register.Layout, name, value, isNew: true, cancellationToken);
    }

    public static Task<string> WriteAsync(IReplicatedData store, StoreLayout layout) =>
        store.Notes.RegisterAsync(Register.Layout, "layout", layout.Encode(), isNew: false, default);

    public static Task NoteDepartureAsync(IReplicatedData store, StoreLayout layout) =>
        store.Notes.RegisterAsync(Register.Layout, $"{DepartureOf}{layout.Moves}", $"{layout.Version}", isNew: true, default);

    /// <returns>The number that holds.</returns>
    public static async Task<int> NotePartitionsAsync(IReplicatedData store, int partitions) => int.Parse(
        await store.Notes.RegisterAsync(Register.Layout, "partitions", $"{partitions}", isNew: true, default).ConfigureAwait(false),
        CultureInfo.InvariantCulture);

    /// <summary>Names a store that has no name yet.</summary>
    /// <exception cref="StoreException">It is another store than it was given as.</exception>
    public async Task ClaimAsync(IReplicatedData store, SiteId site, int number)
    {
        var name = Name ?? (number > 0 && await HasServedAsync(store).ConfigureAwait(false) ? "0 of a site"
            : await store.Notes.RegisterAsync(Register.Layout, "name", $"{site}/{number}", isNew: true, default).ConfigureAwait(false));
        (this with { Name = name }).RequireName(site, number);
    }

    /// <inheritdoc cref="ClaimAsync" path="/exception"/>
    public void RequireName(SiteId site, int number)
    {
        if (new StoreLabel(StoreLabel.NameOf(site, number), null).Refuse(new(Name, null)) is { } refusal) throw Refusal(refusal);
    }

    /// <summary>Checks a silo's settings against store 0.</summary>
    /// <exception cref="StoreException">They do not fit the data.</exception>
    public async Task RequireAsync(IReplicatedData store, SiteId site, ReplicatedStoreOptions options)
    {
        RequireName(site, 0);
        var partitions = Partitions
            ?? (options.Partitions == ReplicatedKeys.Partitions || await HasServedAsync(store).ConfigureAwait(false)
                // Another silo may have noted them, and begun to serve, since they were read.
                ? (await ReadAsync(store).ConfigureAwait(false)).Partitions ?? ReplicatedKeys.Partitions
                : await NotePartitionsAsync(store, options.Partitions).ConfigureAwait(false));
        if (partitions != options.Partitions)
            throw Refusal($"the site has {partitions} partitions, for the life of its data: set Replication:Partitions to that.");
        if (Layout?.Used().Except(options.Shards.Keys).LastOrDefault() is > 0 and var missing)
            throw Refusal($"the site keeps data in store {missing}: set Store:Shards:{missing}:ConnectionString.");
    }

    private static async Task<bool> HasServedAsync(IReplicatedData store) =>
        (await store.Notes.ReadAsync(Register.Sites, default).ConfigureAwait(false)).Count > 0;

    private static StoreException Refusal(string message) => new(CallOutcome.NotApplied, message);
}
