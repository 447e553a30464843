using System.Text.Json;
using ActiveActive.Arbitration;
using ActiveActive.Operations.Web.Core;
using ActiveActive.Protocol.Ownership;
using ActiveActive.Silo.Export;
using ActiveActive.Silo.Import;
using ActiveActive.Silo.Journals;
using ActiveActive.Silo.Streams;
using ActiveActive.Silo.Web.Core;
using ActiveActive.Tests.Formats;
using ActiveActive.Tests.Sharing;
using static ActiveActive.Tests.Formats.Capture;
using static ActiveActive.Tests.Fuzzing.FuzzTarget;

namespace ActiveActive.Tests.Fuzzing;

/// <summary>The decoders of strong state as a storage provider, of its import, and of journals, streams and the outbox.</summary>
internal static class StorageTargets
{
    public static FuzzTarget[] All =>
    [
        new("storage-forms", SamplesOf("storage-*"), b => StorageFormatTests.Forms.Decode<Purse>(b), typeof(FormatException))
        {
            // Orleans looks through the assemblies for a type that it does not know.
            SpareBytes = 1 << 20,
        },
        new("state-handles", SamplesOf("state-handles"), b => StorageFormatTests.Forms.Decode<Handles>(b), typeof(FormatException))
        {
            SpareBytes = 1 << 20,
        },
        Codec("import-request", SamplesOf("import-request"), b => SharedStateRequest.Decode(b), r => r.Encode(), typeof(JsonException)),
        Codec("import-inventory", SamplesOf("import-inventory"), b => SiteInventory.Decode(b), i => i.Encode(), typeof(JsonException)),
        Codec("import-progress", SamplesOf("import-progress"), b => SiteImport.Decode(b), i => i.Encode(), typeof(JsonException)),
        Codec("export-part", SamplesOf("export-part"), b => WrittenPart.Decode(b), part => part.Encode(), typeof(JsonException)),
        new("web-keys", SamplesOf("web-keys"), b => RingSeal.TryOpen(b, WebFormatTests.Secret), typeof(FormatException)),
        new("cache-page", SamplesOf("cache-page"), b => CachePage.Decode(b), typeof(FormatException)),
        new("paged-page", SamplesOf("paged-page"), b => LogPage.Decode(b), typeof(FormatException)),
        new("paged-head", SamplesOf("paged-head"), b => LogHead.Decode(b), typeof(FormatException)),
        new("paged-snapshot", SamplesOf("paged-snapshot"), b => JournalSnapshot.Decode(b), typeof(FormatException)),
        new("paged-subscribers", SamplesOf("paged-subscribers"), b => Subscribers.Decode(b), typeof(FormatException)),
        new("paged-progress", SamplesOf("paged-progress"), b => StreamProgress.Decode(b), typeof(FormatException)),
        new("copy-read", [new CopyRead(new(1), new("life", new(2), "nonce"), 3) { Names = ["a"], Keys = [4] }.Encode()],
            b => CopyRead.Decode(b), typeof(FormatException)),
        new("cell-content", ["""{"name":"a name that is long enough to be changed"}"""u8.ToArray()], b => CellContent.IsWellFormed(b),
            typeof(FormatException)),
        new("installation", [new Installation("1f", "shop").Encode()], b => Installation.Decode(b), typeof(JsonException)),
        new("data-note", ["""["kind/a/b","c"]"""u8.ToArray()], b => DataNotes.Decode(b), typeof(JsonException)),
        new("outbox-envelope", SamplesOf("outbox-envelope"), b => Envelope.Open(b), typeof(FormatException)),
        new("outbox-head", SamplesOf("outbox-head"), b => OutboxHead.Decode(b), typeof(FormatException)),
        new("outbox-queue", SamplesOf("outbox-queue"), b => QueueNote.Decode(b), typeof(FormatException)),
    ];
}
