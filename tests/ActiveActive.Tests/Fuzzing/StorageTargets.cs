using System.Text.Json;
using ActiveActive.Silo.Import;
using ActiveActive.Tests.Formats;
using ActiveActive.Tests.Sharing;
using static ActiveActive.Tests.Formats.Capture;
using static ActiveActive.Tests.Fuzzing.FuzzTarget;

namespace ActiveActive.Tests.Fuzzing;

/// <summary>The decoders of strong state as a storage provider, and of its import.</summary>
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
    ];
}
