using System.Text.Json;
using System.Text.Json.Serialization;

namespace ActiveActive.Gateway.Admin.History;

/// <summary>What a gateway saw at one moment. One line of its history file.</summary>
/// <param name="At">When.</param>
/// <param name="Sites">The figures of each site.</param>
/// <param name="Marks">What was in progress, or has ended since the previous sample.</param>
internal sealed record Sample(DateTimeOffset At, IReadOnlyList<SiteSample> Sites, IReadOnlyList<Mark> Marks)
{
    /// <summary>Time between two samples.</summary>
    public static readonly TimeSpan Period = TimeSpan.FromSeconds(10);

    /// <summary>How long they are kept.</summary>
    public static readonly TimeSpan Kept = TimeSpan.FromHours(24);
}

/// <summary>One site in a sample. Null is "not known", which a chart must not draw as zero.</summary>
/// <param name="Site">The site.</param>
/// <param name="Calls">Calls a second, through all gateways that answer.</param>
/// <param name="Failures">Calls a second that failed or were rejected there.</param>
/// <param name="Milliseconds">Their mean duration; null without calls.</param>
/// <param name="LagMilliseconds">See <see cref="LagGauge"/>.</param>
/// <param name="Lost">Writes that would be lost if the site died.</param>
internal sealed record SiteSample(string Site, double Calls, double Failures, double? Milliseconds, long? LagMilliseconds, long? Lost)
{
    /// <summary>"At least zero" means unknown.</summary>
    public static long? Known(LossFigures? lost) => lost is { IsComplete: true } or { Total: > 0 } ? lost.Total : null;
}

/// <summary>Something that explains a bend in a chart.</summary>
/// <param name="Id">The same in every sample that has it.</param>
/// <param name="Kind"><c>drill</c>, <c>shift</c>, <c>drain</c>, <c>fault</c> or <c>fail-over</c>.</param>
/// <param name="Text">What it is, in words.</param>
/// <param name="From">When it began.</param>
/// <param name="To">When it ended, or was last seen.</param>
internal sealed record Mark(string Id, string Kind, string Text, DateTimeOffset From, DateTimeOffset To);

/// <summary>Serializer contract of the history file and its endpoint.</summary>
[JsonSourceGenerationOptions(JsonSerializerDefaults.Web, RespectNullableAnnotations = true, RespectRequiredConstructorParameters = true)]
[JsonSerializable(typeof(Sample))]
[JsonSerializable(typeof(HistoryDocument))]
internal sealed partial class HistoryJson : JsonSerializerContext;
