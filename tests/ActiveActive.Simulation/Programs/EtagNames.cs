using System.Collections.Concurrent;

namespace ActiveActive.Simulation.Programs;

/// <summary>An Etag is opaque: all that two runs can compare is which earlier one it equals.</summary>
internal sealed class EtagNames
{
    private readonly ConcurrentDictionary<(int Grain, string? Etag, int Excused), string> _seen = new();
    private readonly string?[] _written = new string?[Statement.Grains];
    private readonly int[] _excused = new int[Statement.Grains];

    /// <summary>Says at which step this Etag was first seen.</summary>
    public string Name(int grain, string? etag, string step) =>
        _seen.GetOrAdd((grain, etag, _excused[grain]), step) is var first && first == step ? "new" : $"same as at {first}";

    /// <summary>Replicated state writes only what changed, so a write of the same content may keep the Etag. Any other may not.</summary>
    public void ExcuseIfUnchanged(int grain, bool recordExists, Sheet written)
    {
        if (recordExists && _written[grain] == $"{written}") _excused[grain]++;
        _written[grain] = $"{written}";
    }
}
