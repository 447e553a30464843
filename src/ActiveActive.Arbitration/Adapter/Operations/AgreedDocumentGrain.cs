using ActiveActive.Protocol.Arbiter;
using Microsoft.Extensions.DependencyInjection;
using Orleans;
using Orleans.Concurrency;

namespace ActiveActive.Arbitration;

/// <summary>Stores a document at the arbiter, split over as many values as needed; its revision is the first value's.</summary>
[StatelessWorker(1), GrainType("aa.agreed-document"), Reentrant]
internal sealed class AgreedDocumentGrain(IServiceProvider services) : Grain, IAgreedDocumentGrain
{
    /// <summary>Silos without strong state have none, and gateways ask them all the same.</summary>
    private readonly IArbiter? _arbiter = services.GetService<IArbiter>();

    private IArbiter Arbiter => _arbiter ?? throw new ArbiterUnreachableException("the silos of this site have no arbiter.");

    private string Root => AgreedKeys.RootOf(this.GetPrimaryKeyString());

    /// <inheritdoc/>
    public async Task<AgreedDocument> ReadAsync(long known)
    {
        if (known > 0 && (await Arbiter.RequireEntryAsync(Part(0), CancellationToken.None)).Revision.Value == known)
            return new AgreedDocument(known, null);
        var parts = (await Arbiter.ListAsync(Root, CancellationToken.None)).RequireEntries();
        return parts.Count == 0 ? new AgreedDocument(0, null)
            : new AgreedDocument(parts[0].Revision.Value, [.. parts.SelectMany(p => p.Value.ToArray())]);
    }

    /// <inheritdoc/>
    public async Task<long?> ReplaceAsync(long expected, byte[] content)
    {
        if (content is not { Length: > 0 and <= IAgreedDocumentGrain.MaxBytes })
            throw new InvalidRequestException(nameof(content), $"use 1 to {IAgreedDocumentGrain.MaxBytes} bytes.");
        var before = (await Arbiter.ListAsync(Root, CancellationToken.None)).RequireEntries();
        if ((before.Count == 0 ? 0 : before[0].Revision.Value) != expected) return null;
        var change = ArbiterTransaction.Empty;
        var parts = content.Chunk(ArbiterLimits.MaxValueBytes).ToArray();
        for (var i = 0; i < parts.Length; i++)
            change = change.Put(Part(i), i < before.Count ? before[i].Revision : ArbiterRevision.Absent, parts[i]);
        for (var i = parts.Length; i < before.Count; i++) change = change.Delete(Part(i), before[i].Revision);
        var made = await Arbiter.CommitAsync(change, CancellationToken.None);
        return made.RequireKnown() ? made.Revision.Value : null;
    }

    private string Part(int number) => AgreedKeys.PartOf(this.GetPrimaryKeyString(), number);
}
