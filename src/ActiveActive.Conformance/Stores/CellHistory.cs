using System.Text;
using ActiveActive.Arbitration;
using ActiveActive.Protocol.Ownership;
using ActiveActive.Store;

namespace ActiveActive.Conformance;

/// <summary>Makes the entries of a group's log, and says in plain dictionaries what they must add up to.</summary>
internal sealed class CellHistory(int seed)
{
    private readonly Random _random = new(seed);
    private readonly Dictionary<string, PatchChain> _chains = [];

    /// <summary>Null for format 1.</summary>
    public string? Term { get; set; } = CommitBody.TermOf(new(1), "n");

    /// <summary>The time of the next results.</summary>
    public long Now { get; set; } = 1_000;

    public List<byte[]> Entries { get; private init; } = [];

    /// <summary>Empty for a deleted state.</summary>
    public Dictionary<string, byte[]> States { get; private init; } = [];

    public Dictionary<(string Cell, OperationId Id), StoredResult> Results { get; private init; } = [];

    /// <summary>The same past, continued by another holder.</summary>
    public CellHistory Fork(int otherSeed) => new(otherSeed)
    {
        Term = CommitBody.TermOf(new(otherSeed), "fork"), Now = Now, Entries = [.. Entries], States = new(States), Results = new(Results),
    };

    public void Write(string cell, byte[] state, int results = 0)
    {
        var made = Enumerable.Range(0, results).Select(i => StoredResult.Create(
            OperationId.Parse($"{seed}-{Entries.Count}-{i}"), DateTimeOffset.FromUnixTimeMilliseconds(Now), Noise(8))).ToArray();
        foreach (var result in made) Results[(cell, result.Operation)] = result;
        (var patch, _chains[cell]) = Term is null ? default : _chains.GetValueOrDefault(cell).Next(States.GetValueOrDefault(cell), state);
        States[cell] = state;
        Entries.Add(new CommitBody(cell, Term is null ? made : [], [], patch ?? state)
        {
            Term = Term,
            IsPatch = patch is not null,
            Records = Term is null ? [] : [.. made.Select(r => new StoredRecord(StoredRecord.KeyOf(cell, r.Operation), r.Record))],
        }.Encode());
    }

    /// <summary>Writes each of some cells once.</summary>
    public void Fill(string prefix, int cells, int results = 0)
    {
        for (var i = 0; i < cells; i++) Write($"{prefix}{i}", Encoding.UTF8.GetBytes($"{seed}/{Entries.Count}"), results);
    }

    /// <summary>Writes, patches and deletes some cells at random.</summary>
    public void Churn(int entries, int cells)
    {
        for (var i = 0; i < entries; i++)
        {
            var cell = $"grain/{_random.Next(cells)}|é";
            byte[] state = _random.Next(10) switch
            {
                0 => [],
                1 => Noise(40),
                _ => States.GetValueOrDefault(cell) is { Length: > PatchChain.LeastState } large
                    ? [.. large[9..], .. Noise(9)] : Noise(5_000),
            };
            Write(cell, state, _random.Next(3));
        }
    }

    public void Expire(long upTo)
    {
        foreach (var key in Results.Where(result => result.Value.At <= upTo).Select(result => result.Key).ToArray()) Results.Remove(key);
    }

    private byte[] Noise(int length)
    {
        var bytes = new byte[length];
        _random.NextBytes(bytes);
        return bytes;
    }
}
