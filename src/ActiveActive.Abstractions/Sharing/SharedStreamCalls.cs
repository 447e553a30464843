using System.IO.Hashing;
using System.Text;

namespace ActiveActive;

/// <summary>What silos and front ends agree on about the calls by which Orleans' clients subscribe and publish.</summary>
internal static class SharedStreamCalls
{
    /// <summary>In the request context of a subscription: its consumer can be called through every site.</summary>
    public const string Roams = "aa.stream.roams";

    /// <summary>Begins the key of each property of <see cref="Stream"/> whose value names a shared provider.</summary>
    public const string ProviderProperty = "aa.shared.";

    public static readonly GrainType Stream = GrainType.Create("aa.stream");

    public static readonly GrainType Rendezvous = GrainType.Create("pubsubrendezvous");

    public static readonly GrainType Queue = GrainType.Create("memorystreamqueue");

    /// <summary>The key of a rendezvous or a queue begins with its provider: with the name, or with a hash of it.</summary>
    public static bool BelongsTo(GrainId grain, string provider) => grain.Type == Queue
        ? grain.GetGuidKey().ToByteArray().AsSpan().StartsWith(XxHash64.Hash(Encoding.Unicode.GetBytes(provider)))
        : $"{grain.Key}".StartsWith($"{provider}/", StringComparison.Ordinal);
}
