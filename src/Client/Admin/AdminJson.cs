using System.Text.Json;
using System.Text.Json.Serialization;

namespace ActiveActive.Client.Admin;

/// <summary>Serializer contract for requests and for passed-through responses.</summary>
[JsonSourceGenerationOptions(JsonSerializerDefaults.Web, DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull)]
[JsonSerializable(typeof(JsonElement))]
[JsonSerializable(typeof(ParkedActRequest))]
[JsonSerializable(typeof(ConflictReplayRequest))]
[JsonSerializable(typeof(RepairRequest))]
internal sealed partial class AdminJson : JsonSerializerContext;
