using System.Text.Json;
using System.Text.Json.Serialization;

namespace ActiveActive;

/// <summary>The copies of one group of strong state, compared by its holder (S28). The key is the number of the group.</summary>
[Alias("aa.IGroupCopiesGrain")]
internal interface IGroupCopiesGrain : IGrainWithIntegerKey
{
    /// <summary>Compares for about a second what was last changed after a position.</summary>
    /// <param name="after">0, or where the last step ended.</param>
    /// <param name="repairs">Whether to write what a good copy has to all.</param>
    /// <param name="keep">The site whose copy counts where it is unclear which is good; none to leave those.</param>
    [Alias("Compare")]
    Task<ComparedStep> CompareAsync(long after, bool repairs, SiteId keep);
}

/// <summary>One step of the comparison of a group.</summary>
[GenerateSerializer, Alias("aa.ComparedStep")]
internal sealed class ComparedStep
{
    public const int MostListed = 100;

    /// <summary>What was last changed up to this position of the log is compared.</summary>
    [Id(0)] public long UpTo { get; set; }

    /// <summary>Whether the stores have nothing later. What is only in the log yet follows within seconds.</summary>
    [Id(1)] public bool IsLast { get; set; }

    /// <summary>The position of the last acknowledged write.</summary>
    [Id(2)] public long Committed { get; set; }

    /// <summary>How many records of each of the <see cref="StrongKinds"/>.</summary>
    [Id(3)] public Dictionary<string, long> Compared { get; set; } = [];

    [Id(4)] public long Bytes { get; set; }

    [Id(5)] public long Repaired { get; set; }

    /// <summary>How many still differ.</summary>
    [Id(6)] public long Differing { get; set; }

    /// <summary>The first of those.</summary>
    [Id(7)] public List<CopyDifference> Differences { get; set; } = [];

    /// <summary>The sites whose copies were compared.</summary>
    [Id(8)] public List<string> Sites { get; set; } = [];

    /// <summary>The sites that should have a copy, and are not in sync.</summary>
    [Id(9)] public List<string> Behind { get; set; } = [];

    /// <summary>Why the installation cannot compare its strong state yet; null if it can.</summary>
    [Id(10)] public string? Skipped { get; set; }
}

/// <summary>A record of strong state that is not the same in all stores.</summary>
[GenerateSerializer, Immutable, Alias("aa.CopyDifference")]
internal sealed record CopyDifference([property: Id(0)] int Group, [property: Id(1)] string Name, [property: Id(2)] string How)
{
    /// <summary>A part of each copy, where the operator has to choose. Only a repair has them: it is the application's data.</summary>
    [Id(3)] public string[] Copies { get; init; } = [];
}

/// <summary>What strong state holds.</summary>
internal static class StrongKinds
{
    public const string States = "states";
    public const string Journals = "journals";
    public const string Reminders = "reminders";
    public const string Streams = "streams";
    public const string Outboxes = "outboxes";
    public const string Transactions = "transactions";
    public const string Results = "results";

    public static IReadOnlyList<string> All { get; } = [States, Journals, Reminders, Streams, Outboxes, Transactions, Results];
}

[JsonSourceGenerationOptions(JsonSerializerDefaults.Web)]
[JsonSerializable(typeof(ComparedStep))]
internal sealed partial class CopiesJson : JsonSerializerContext;
