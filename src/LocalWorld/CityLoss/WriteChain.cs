namespace ActiveActive.LocalWorld.CityLoss;

/// <summary>
/// One caller's writes: the numbers from 1 on, to a few registers in turn, each sent once the last was acknowledged. The registers are of
/// different groups, so a consistent cut shows as a prefix of these writes. Pure; not thread-safe.
/// </summary>
internal sealed class WriteChain(string name)
{
    private readonly List<DateTimeOffset> _acknowledged = [];

    public string[] Registers { get; } = [.. Enumerable.Range(0, 6).Select(number => $"{name}-{number}")];

    public long Acknowledged => _acknowledged.Count;

    /// <summary>The next write.</summary>
    public (string Register, long Value) Next => (Registers[Acknowledged % Registers.Length], Acknowledged + 1);

    /// <summary>How many writes a reading of <see cref="Registers"/> reflects, if it is a prefix.</summary>
    public static long Kept(long[] values) => values.Max();

    public void OnAcknowledged(DateTimeOffset at) => _acknowledged.Add(at);

    /// <summary>What is wrong with a reading if it is no prefix of the writes.</summary>
    public IEnumerable<string> FindHoles(long[] values) =>
        from register in Registers.Index()
        let expected = ValueAfter(Math.Min(Kept(values), Acknowledged + 1), register.Index)
        where values[register.Index] != expected
        select $"{register.Item} is {values[register.Index]}, not {expected}, although write {Kept(values)} is there.";

    /// <summary>When the first write that a reading lacks was acknowledged; null if it lacks none.</summary>
    public DateTimeOffset? FirstLost(long[] values) => Kept(values) < Acknowledged ? _acknowledged[(int)Kept(values)] : null;

    /// <summary>The registers whose last acknowledged write a reading lacks, with its number.</summary>
    public IEnumerable<(string Register, long Value)> Lost(long[] values) =>
        Registers.Select((register, index) => (register, Value: ValueAfter(Acknowledged, index))).Where(last => last.Value > Kept(values));

    private long ValueAfter(long writes, int register) => writes > register ? writes - ((writes - 1 - register) % Registers.Length) : 0;
}
