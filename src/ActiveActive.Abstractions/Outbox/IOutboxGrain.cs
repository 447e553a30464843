using System.Text.Json;
using System.Text.Json.Serialization;
using Orleans.Concurrency;

namespace ActiveActive;

/// <summary>What an operator does with the <see cref="IOutbox"/>, in all groups of all sites. Its key is 0.</summary>
/// <remarks>A <c>subscriber</c> is a grain's id, <c>type/key</c>, or only its type; null means all.</remarks>
[Alias("aa.IOutboxGrain")]
public interface IOutboxGrain : IGrainWithIntegerKey
{
    /// <summary>The events that wait.</summary>
    [ReadOnly, Alias("List")]
    Task<OutboxReport> ListAsync(string? subscriber = null);

    /// <summary>Resumes the delivery of parked events.</summary>
    /// <returns>What was parked.</returns>
    [Alias("Replay")]
    Task<OutboxReport> ReplayAsync(string? subscriber = null);

    /// <summary>Discards parked events for good.</summary>
    /// <param name="subscriber">Whose.</param>
    /// <param name="first">Only this <see cref="OutboxBacklog.First"/>, if it has failed, parked yet or not; null for all.</param>
    /// <returns>What was discarded.</returns>
    [Alias("Drop")]
    Task<OutboxReport> DropAsync(string? subscriber, string? first);
}

/// <summary>Events of the outbox.</summary>
/// <param name="Events">How many, in all groups that have answered.</param>
/// <param name="Backlogs">Up to 100 of their backlogs: the parked ones first, then the oldest.</param>
/// <param name="Unreached">The groups that have not answered, each with the reason.</param>
[GenerateSerializer, Immutable, Alias("aa.OutboxReport")]
public sealed record OutboxReport(
    [property: Id(0)] long Events, [property: Id(1)] IReadOnlyList<OutboxBacklog> Backlogs,
    [property: Id(2)] IReadOnlyList<string> Unreached)
{
    internal static OutboxReport Of(long events, IEnumerable<OutboxBacklog> backlogs, IEnumerable<string> unreached) => new(
        events, backlogs.OrderByDescending(one => one.IsParked).ThenBy(one => one.Since).Take(100).ToArray(), unreached.ToArray());
}

/// <summary>The events that the grains of one group have for one subscriber.</summary>
/// <param name="Subscriber">The grain's id.</param>
/// <param name="Events">How many.</param>
/// <param name="First">The id of the next, which begins with the group's number.</param>
/// <param name="Publisher">The grain that has published that.</param>
/// <param name="Since">When it did.</param>
/// <param name="IsParked">Whether they wait for an operator.</param>
/// <param name="Failure">Why the last delivery failed; null if it did not.</param>
[GenerateSerializer, Immutable, Alias("aa.OutboxBacklog")]
public sealed record OutboxBacklog(
    [property: Id(0)] string Subscriber, [property: Id(1)] long Events, [property: Id(2)] string First, [property: Id(3)] string Publisher,
    [property: Id(4)] DateTimeOffset Since, [property: Id(5)] bool IsParked, [property: Id(6)] string? Failure);

/// <summary>The body of <c>POST /admin/outbox/replay</c> and <c>drop</c>.</summary>
internal sealed record OutboxChoice(string? Subscriber, string? Id);

[JsonSourceGenerationOptions(JsonSerializerDefaults.Web, DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull)]
[JsonSerializable(typeof(OutboxReport))]
[JsonSerializable(typeof(OutboxChoice))]
internal sealed partial class OutboxJson : JsonSerializerContext;
