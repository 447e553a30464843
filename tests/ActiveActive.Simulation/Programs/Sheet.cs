namespace ActiveActive.Simulation.Programs;

/// <summary>
/// The state of every generated program. It is written in one site, so however it merges, it must read as in plain Orleans.
/// </summary>
[GenerateSerializer, Alias("simulation.Sheet")]
public sealed class Sheet
{
    [Id(0), AddsUp]
    public int Count { get; set; }

    [Id(1)]
    public string? Note { get; set; }

    [Id(2), LatestWins]
    public Dictionary<string, int> Lines { get; set; } = [];

    [Id(3)]
    public HashSet<string> Tags { get; set; } = [];

    [Id(4)]
    public List<string> Log { get; set; } = [];

    /// <summary>A new object that shares the collections, as <c>with</c> makes it.</summary>
    internal Sheet ShallowCopy() => (Sheet)MemberwiseClone();

    internal Sheet Copy() => new() { Count = Count, Note = Note, Lines = new(Lines), Tags = [.. Tags], Log = [.. Log] };

    /// <summary>Changes it in place.</summary>
    /// <returns>This object.</returns>
    internal Sheet Apply(Edit edit, string caller)
    {
        switch (edit)
        {
            case Edit.Increment: Count++; break;
            case Edit.Zero: Count = 0; break;
            case Edit.Sign: Note = caller; break;
            case Edit.Unsign: Note = null; break;
            case Edit.AddLine: Lines[caller] = Lines.GetValueOrDefault(caller) + 1; break;
            // A dictionary reuses the gap that Remove leaves, and a copy of it has no gap.
            case Edit.RemoveLine: Lines = Lines.Where(line => line.Key != caller).ToDictionary(); break;
            case Edit.Tag: Tags.Add(caller); break;
            case Edit.ClearTags: Tags.Clear(); break;
            case Edit.Append: Log.Add(caller); break;
        }

        return this;
    }

    public override string ToString() =>
        $"{{Count {Count}, Note {Note ?? "null"}, Lines [{string.Join(' ', Lines.Select(line => $"{line.Key}={line.Value}"))}], "
        + $"Tags [{string.Join(' ', Tags)}], Log [{string.Join(' ', Log)}]}}";
}

/// <summary>A change of a <see cref="Sheet"/>. Most use the caller's name from the request context.</summary>
public enum Edit
{
    Increment,
    Zero,
    Sign,
    Unsign,
    AddLine,
    RemoveLine,
    Tag,
    ClearTags,
    Append,
}
