namespace ActiveActive.Drills.Verify;

/// <summary>A replicated state that differed between the sites, with what later looks have seen of it. Pure.</summary>
internal sealed class SuspectState(string grain, string state, int partition)
{
    private const int Remembered = 32;

    /// <summary>For each site, its latest different hashes, oldest first; null where it lacked the state.</summary>
    private List<string?>[] _seen = [];
    private int _looks;
    private int _changes;

    public string Grain => grain;

    public string State => state;

    public int Partition => partition;

    /// <summary>What each site held at the last look.</summary>
    public IEnumerable<string?> Hashes => _seen.Select(site => site[^1]);

    /// <summary>Whether it keeps changing at every site, so that equal hashes would be luck. A few writes hide no difference.</summary>
    public bool IsBusy => 2 * _changes >= _looks && _seen.All(site => site.Count > 2);

    /// <summary>Takes a look, with a hash for each site.</summary>
    /// <returns>Whether all have held the same, though perhaps at different looks: then each had all that any had at the first.</returns>
    public bool Agrees(string?[] hashes)
    {
        if (_looks++ == 0) _seen = [.. hashes.Select(hash => new List<string?> { hash })];
        if (!Hashes.SequenceEqual(hashes)) _changes++;
        foreach (var (site, hash) in _seen.Zip(hashes))
        {
            if (site[^1] != hash) site.Add(hash);
            if (site.Count > Remembered) site.RemoveAt(0);
        }

        // A state that one site loses after another has lacked it is no agreement.
        return hashes.All(hash => hash is null) || hashes.Any(hash => hash is not null && _seen.All(site => site.Contains(hash)));
    }
}
