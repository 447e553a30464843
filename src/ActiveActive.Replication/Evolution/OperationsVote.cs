using System.Buffers;
using ActiveActive.SiteLink;
using Orleans.Metadata;

namespace ActiveActive.Replication;

/// <summary>
/// Whether operations are sent with their writes: a silo of 0.3.0 would refuse both. They are in a new store, and in an older one once
/// every other site has agreed. After a rollback they stop. Thread-safe.
/// </summary>
internal sealed class OperationsVote(SiteVotes votes, StoreConnection connection, SiteRegistry registry, TimeProvider time)
    : ISiteLinkHandler
{
    public const string Name = "replication.takes-operations";

    private const string GrainProperty = "aa.operations";
    private const string Note = "operations";

    private volatile bool _isPassed;

    public bool IsPassed => _isPassed;

    /// <summary>Reads what is noted, before this silo registers its site.</summary>
    /// <remarks>The note is written before a site is registered, so it is read after the sites.</remarks>
    /// <exception cref="ActiveActiveException">The store did not answer.</exception>
    public async Task ReadAsync(CancellationToken cancellationToken)
    {
        if (await registry.ListAsync(cancellationToken) is []) await PassAsync(cancellationToken);
        else _isPassed = (await connection.Store.ReadClassNotesAsync(cancellationToken)).ContainsKey(Note);
    }

    // What fails is the store's note, and the next round writes it again.
    public Task RunAsync(CancellationToken stopping) =>
        new Periodic(SiteVotes.Patience, time) { RunsAtOnce = true, OnError = _ => { } }.RunAsync(AskAsync, stopping);

    public ValueTask HandleAsync(SiteLinkRequest request, IBufferWriter<byte> response, CancellationToken cancellationToken)
    {
        response.Write([(byte)votes.Read(GrainProperty)]);
        return ValueTask.CompletedTask;
    }

    private async Task AskAsync(CancellationToken stopping)
    {
        if (_isPassed) _isPassed = !(await votes.AskConnectedAsync(Name, stopping)).Contains(FormatVote.No);
        else if (FormatVotes.AreUnanimous(await votes.AskAsync(Name, stopping))) await PassAsync(stopping);
    }

    private async Task PassAsync(CancellationToken cancellationToken)
    {
        await connection.Store.NoteClassAsync(Note, "yes", cancellationToken);
        _isPassed = true;
    }

    /// <summary>Puts this silo's vote into its manifest.</summary>
    internal sealed class Property : IGrainPropertiesProvider
    {
        public void Populate(Type grainClass, GrainType grainType, Dictionary<string, string> properties) =>
            properties[GrainProperty] = "yes";
    }
}
