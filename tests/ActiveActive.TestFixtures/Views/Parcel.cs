using System.Text.Json.Serialization;
using ActiveActive.Replication;

namespace ActiveActive.Tests.Views;

/// <summary>Has the members whose stored form would mislead a comparison.</summary>
public class Parcel
{
    public int Seed { get; set; }

    public string? Label { get; set; }

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsPaid { get; set; }

    [JsonPropertyName("it's aa $1")]
    public short? Floor { get; set; }

    public decimal Price { get; set; }

    public float Weight { get; set; }

    public long Serial { get; set; }

    public DayOfWeek Day { get; set; }

    public DateTimeOffset Sent { get; set; }

    public TimeSpan Delay { get; set; }

    public ParcelLine? Gift { get; set; }

    public string[] Tags { get; set; } = [];

    public List<ParcelLine> Lines { get; set; } = [];

    public Dictionary<string, int> Fees { get; set; } = [];

    public HashSet<string> Names { get; set; } = new(StringComparer.OrdinalIgnoreCase);

    /// <summary>Makes some large enough to be stored as patches.</summary>
    public string Padding { get; set; } = "";

    public bool IsHeavy => Weight > 1;

    public static string TextOf(Random random) => random.GetItems(["", "tea", "Tea", "'); DROP--\\\"", "a\0", "a\uffff0", "😀"], 1)[0];

    public static DateTimeOffset TimeOf(Random random) =>
        DateTimeOffset.UnixEpoch.AddTicks(random.Next(3) * 5_000_001L).ToOffset(TimeSpan.FromHours(random.Next(-2, 3)));

    public static T Of<T>(int seed) where T : Parcel, new()
    {
        var random = new Random(seed);
        return new()
        {
            Seed = seed, Label = seed % 5 == 0 ? null : TextOf(random), IsPaid = seed % 2 == 0,
            Floor = seed % 3 == 0 ? null : (short)random.Next(-1, 3), Price = random.Next(4) * 0.50m, Weight = random.Next(4) * 0.1f,
            Serial = long.MaxValue - random.Next(3), Day = (DayOfWeek)random.Next(3), Sent = TimeOf(random),
            Delay = TimeSpan.FromDays(random.Next(-1, 3) * 5), Gift = seed % 4 == 0 ? null : Line(), Tags = [.. Some(() => TextOf(random))],
            Lines = [.. Some(Line)], Fees = Some(() => TextOf(random)).Distinct().ToDictionary(name => name, _ => random.Next(3)),
            Padding = new('x', seed % 10 == 1 ? 20_000 : 0),
        };

        ParcelLine Line() => new(TextOf(random), random.Next(3));
        IEnumerable<TItem> Some<TItem>(Func<TItem> make) => Enumerable.Range(0, random.Next(4)).Select(_ => make());
    }
}

public sealed record ParcelLine(string Sku, int Count);

[StateView("strong")]
public sealed class StrongParcel : Parcel;

[StateView("replicated")]
public sealed class ReplicatedParcel : Parcel;

[StateView("plain")]
public sealed class PlainParcel : Parcel;

[Alias("test.views.IParcel")]
public interface IParcel : IGrainWithIntegerCompoundKey
{
    /// <summary>Becomes the parcel of a seed, or is cleared for 0.</summary>
    [Alias("Put"), Transaction(TransactionOption.Supported)]
    Task PutAsync(int seed);
}

[GrainType("test.views.strong")]
internal sealed class StrongParcelGrain([StrongState("parcel")] IStrongState<StrongParcel> parcel) : Grain, IParcel
{
    public Task PutAsync(int seed) => seed == 0 ? parcel.ClearAsync() : parcel.ChangeAsync(_ => Parcel.Of<StrongParcel>(seed));
}

[GrainType("test.views.replicated")]
internal sealed class ReplicatedParcelGrain([ReplicatedState("parcel"), LatestWins] IReplicatedState<ReplicatedParcel> parcel)
    : Grain, IParcel
{
    public Task PutAsync(int seed) => seed == 0 ? parcel.ClearAsync() : parcel.ApplyAsync((_, _) => Parcel.Of<ReplicatedParcel>(seed));
}

[GrainType("test.views.plain")]
internal sealed class PlainParcelGrain([PersistentState("a|b")] IPersistentState<PlainParcel> parcel) : Grain, IParcel
{
    public Task PutAsync(int seed)
    {
        parcel.State = Parcel.Of<PlainParcel>(seed);
        return seed == 0 ? parcel.ClearStateAsync() : parcel.WriteStateAsync();
    }
}
