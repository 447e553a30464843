using System.Text.Json;
using System.Text.Json.Serialization;

namespace ActiveActive.Drills.Runs;

/// <summary>
/// A process of a local world that exited on its own and has not served since: an item of the launcher's <c>GET /ended</c>.
/// </summary>
/// <param name="Name">Its name.</param>
/// <param name="Since">When it first exited.</param>
/// <param name="Why">How it last exited, or why restarts stopped.</param>
/// <param name="IsGivenUp">Whether it is restarted only on command.</param>
/// <param name="Log">Its log file.</param>
/// <param name="LastWords">The last lines that it wrote before it ended, oldest first.</param>
internal sealed record EndedProcess(
    string Name, DateTimeOffset Since, string Why, bool IsGivenUp, string Log, IReadOnlyList<string> LastWords);

/// <summary>Serializer contract: camel case.</summary>
[JsonSourceGenerationOptions(JsonSerializerDefaults.Web)]
[JsonSerializable(typeof(IReadOnlyList<EndedProcess>))]
internal sealed partial class EndedJson : JsonSerializerContext;
