using ActiveActive.Arbitration;
using ActiveActive.Protocol.Ownership;

namespace ActiveActive.Silo.Streams;

/// <summary>How far a stream's subscribers have come, and what it has from hubs: the note of its log.</summary>
/// <param name="Common">The position of most subscribers, so that the note stays small however many there are.</param>
/// <param name="Others">Those of the rest, by their keys.</param>
/// <param name="Taken">The parts of hubs whose events it has, oldest first.</param>
internal sealed record StreamProgress(long Common, IReadOnlyDictionary<string, long> Others, IReadOnlyList<HubRange> Taken)
{
    public const byte Format = 1;

    /// <summary>In place of the position of a new subscriber that has yet to say where it wants to begin.</summary>
    public const long Undecided = -1;

    /// <summary>Each start of a reader can add one. No reader lags behind so many starts of the other.</summary>
    private const int MostRanges = 32;

    /// <summary>No subscriber has this key, and earlier releases pass over it.</summary>
    private const string EpochKey = "epoch";

    /// <summary>That of the hold which appended last; 0 if it was below any leap, or an earlier release has written since.</summary>
    public long Epoch => Others.GetValueOrDefault(EpochKey);

    public static StreamProgress At(long position) => new(position, new Dictionary<string, long>(), []);

    /// <exception cref="FormatException">It is none.</exception>
    public static StreamProgress Decode(ReadOnlyMemory<byte> bytes)
    {
        var reader = new BodyReader(bytes);
        if (reader.Byte() != Format) throw new FormatException("the stream has a format that this version does not know.");
        var (common, others) = (reader.Long(), new Dictionary<string, long>());
        for (var left = reader.Count(least: 10); left > 0; left--) others[reader.Text()] = reader.Long();
        var taken = new HubRange[reader.Count(least: 18)];
        for (var i = 0; i < taken.Length; i++) taken[i] = new(reader.Text(), reader.Long(), reader.Long());
        reader.RequireEnd();
        return new(common, others, taken);
    }

    public byte[] Encode()
    {
        var writer = new FieldWriter().Byte(Format).Long(Common);
        return writer.Each(Others, other => writer.Text(other.Key).Long(other.Value))
            .Each(Taken, range => writer.Text(range.Partition).Long(range.First).Long(range.Last)).ToArray();
    }

    /// <summary>
    /// Whether later entries may have been delivered and lost: epochs leap at a promotion, a restore or a forced takeover.
    /// </summary>
    public bool MayHaveGoneBack(long epoch) => epoch - Epoch >= OwnershipRepair.Leap;

    public StreamProgress Under(long epoch) =>
        epoch < OwnershipRepair.Leap ? this : this with { Others = new Dictionary<string, long>(Others) { [EpochKey] = epoch } };

    /// <summary>The position of the next entry that a subscriber gets.</summary>
    public long Of(Subscriber subscriber) => Others.TryGetValue(subscriber.Key, out var own) ? own : Math.Max(Common, subscriber.From);

    /// <param name="positions">Those of all subscribers.</param>
    /// <param name="end">The end of the log.</param>
    public StreamProgress With(IReadOnlyCollection<(Subscriber Who, long At)> positions, long end)
    {
        var common = positions.Select(one => one.At).Where(at => at != Undecided).DefaultIfEmpty(end)
            .CountBy(at => at).MaxBy(count => count.Value).Key;
        var others = positions.Where(one => one.At != Math.Max(common, one.Who.From));
        return new(common, others.ToDictionary(one => one.Who.Key, one => one.At), Taken);
    }

    /// <summary>Whether it has the event at the end of a range already, from either site's reader.</summary>
    public bool Has(HubRange read) => Taken.Any(range => range.Overlaps(read with { First = read.Last }));

    /// <remarks>A highest number would not do: a reader that starts later must not hide what the other has yet to bring.</remarks>
    public StreamProgress With(HubRange read)
    {
        var joined = Taken.Where(read.Overlaps).Aggregate(read, (all, range) => all.Join(range));
        List<HubRange> taken = [.. Taken.Where(range => !read.Overlaps(range)), joined];
        if (taken.Count > MostRanges && taken.FindIndex(1, range => range.Partition == taken[0].Partition) is > 0 and var next)
            taken[next] = taken[next].Join(taken[0]);
        return this with { Taken = [.. taken.TakeLast(MostRanges)] };
    }
}

/// <summary>Sequence numbers that one reader has gone through without a gap.</summary>
/// <param name="Partition">Names the hub, its life and the partition.</param>
/// <param name="First">Where it began.</param>
/// <param name="Last">Where it is.</param>
[GenerateSerializer, Immutable, Alias("aa.HubRange")]
internal sealed record HubRange([property: Id(0)] string Partition, [property: Id(1)] long First, [property: Id(2)] long Last)
{
    public bool Overlaps(HubRange other) => Partition == other.Partition && First <= other.Last && other.First <= Last;

    public HubRange Join(HubRange other) => new(Partition, Math.Min(First, other.First), Math.Max(Last, other.Last));
}
