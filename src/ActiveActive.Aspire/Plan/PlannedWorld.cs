using System.Text.Json;
using System.Text.Json.Serialization;

namespace ActiveActive.Planning;

/// <summary>
/// What runs in a local world, as printed by the launcher's <c>plan</c> command. The launcher compiles this file too: it is the only
/// definition of the contract between the two programs.
/// </summary>
/// <param name="Key">The key of the operators' pages.</param>
/// <param name="Processes">The processes.</param>
internal sealed record PlannedWorld(string Key, IReadOnlyList<PlannedProcess> Processes)
{
    /// <summary>Those of a gateway's variables that <c>AddActiveActiveClient</c> needs.</summary>
    public static IEnumerable<KeyValuePair<string, string>> ClientSettings(IReadOnlyDictionary<string, string> gateway) =>
        gateway.Where(setting =>
            setting.Key is "Gateway__Site" or "Gateway__ServiceId" or "WebKeys__SecretFile"
            || setting.Key.StartsWith("Clusters__", StringComparison.Ordinal));
}

/// <summary>One process.</summary>
internal sealed record PlannedProcess
{
    /// <summary>Its name in the world, e.g. <c>store-a</c> or <c>a-1</c>.</summary>
    public required string Name { get; init; }

    /// <summary>The command line, program first; empty for the application's own programs (silos and gateways).</summary>
    public required IReadOnlyList<string> Command { get; init; }

    /// <summary>Its environment variables.</summary>
    public required IReadOnlyDictionary<string, string> Environment { get; init; }

    /// <summary>Its addresses by name.</summary>
    public required IReadOnlyDictionary<string, Uri> Addresses { get; init; }

    /// <summary>Its readiness probe; null for a process that runs to completion.</summary>
    public PlannedQuestion? Question { get; init; }
}

/// <summary>A readiness probe for a process.</summary>
/// <param name="Address">HTTP, where any status in the 200s passes, or TCP, which uses the other parameters.</param>
/// <param name="Sent">The bytes to send.</param>
/// <param name="At">Offset of the expected bytes in the response.</param>
/// <param name="Expected">The expected bytes.</param>
/// <param name="Otherwise">What another answer means.</param>
internal sealed record PlannedQuestion(Uri Address, byte[] Sent, int At, byte[] Expected, string Otherwise);

/// <summary>Serializer contract of <see cref="PlannedWorld"/>.</summary>
[JsonSourceGenerationOptions(JsonSerializerDefaults.Web)]
[JsonSerializable(typeof(PlannedWorld))]
internal sealed partial class PlannedWorldJson : JsonSerializerContext;
