using System.ComponentModel;
using ActiveActive.Crdts;

namespace ActiveActive.Protocol.Replication;

/// <summary>
/// Decides what some grains may forget. A tombstone is buried here first, then at every other registered site. After that, every life that
/// any site remembers for it is over: its site now writes under another, and none of its writes is held anywhere. But a site may have
/// written and removed something between its own answer and another site's. So a life that its site did not name is over only once that
/// site has buried the tombstone again.
/// </summary>
/// <remarks>
/// <para>A decision stays valid despite later writes, and any site may apply it at any time, repeatedly. It is recorded here, then applied
/// at the other sites, then here. After any loss or crash in between, the retired lives a grain still remembers are the cue to
/// continue.</para>
/// <para>Not thread-safe.</para>
/// </remarks>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class CollectionPlan
{
    private readonly HashSet<SiteId> _silent;
    private readonly Dictionary<string, LifeSet?> _tombstones = new(StringComparer.Ordinal);
    private readonly Dictionary<string, LifeSet> _reminders = new(StringComparer.Ordinal);
    private readonly List<string> _busy = [];
    private readonly Dictionary<SiteId, IReadOnlyList<Burial>> _answers = [];

    /// <summary>Begins with what this site has found.</summary>
    /// <param name="site">This site.</param>
    /// <param name="grains">Keys of grains that were tombstones once.</param>
    /// <param name="here">The result of burying each one here.</param>
    /// <param name="others">Every other registered site.</param>
    public CollectionPlan(SiteId site, IReadOnlyList<string> grains, IReadOnlyList<Burial> here, IEnumerable<SiteId> others)
    {
        ArgumentNullException.ThrowIfNull(grains);
        ArgumentNullException.ThrowIfNull(here);
        _silent = [.. others];
        var living = new List<(string, long)>();
        for (var i = 0; i < grains.Count; i++)
        {
            var (grain, found) = (grains[i], here[i]);
            if (found.Outcome == BurialOutcome.Buried) _tombstones[grain] = found.Lives;
            else if (found.Outcome == BurialOutcome.Busy) _busy.Add(grain);
            else living.Add((grain, found.Version));
            if (found is { Outcome: BurialOutcome.Alive, Lives.IsEmpty: false }) _reminders[grain] = found.Lives;
        }

        (Tombstones, Living) = ([.. _tombstones.Keys], living);
        _answers[site] = [.. here.Where(burial => burial.Outcome == BurialOutcome.Buried)];
    }

    /// <summary>Tombstones to be buried at the other sites.</summary>
    public IReadOnlyList<string> Tombstones { get; }

    /// <summary>Grains that hold data again, with their versions: not tombstones, unless written to since.</summary>
    public IReadOnlyList<(string Grain, long Version)> Living { get; }

    /// <summary>Tombstones that are busy here, or blocked by another site: it holds data, is busy, or has not answered.</summary>
    public IReadOnlyList<string> Postponed => [.. Tombstones.Where(grain => !IsOver(grain)), .. _busy];

    /// <summary>Grains that must forget <see cref="Retired"/>, at every site.</summary>
    public IReadOnlyList<string> Forgetting => [.. Tombstones.Where(IsOver), .. _reminders.Keys];

    /// <summary>The lives that are over.</summary>
    public LifeSet Retired => LifePages.Join([.. Tombstones.Where(IsOver).Select(grain => _tombstones[grain]!), .. _reminders.Values]);

    /// <summary>Another site has answered.</summary>
    /// <param name="site">The site.</param>
    /// <param name="burials">The result for each of <see cref="Tombstones"/> there.</param>
    public void Answer(SiteId site, IReadOnlyList<Burial> burials)
    {
        ArgumentNullException.ThrowIfNull(burials);
        if (burials.Count != Tombstones.Count)
            throw new ArgumentException($"{burials.Count} answers do not match {Tombstones.Count} tombstones.", nameof(burials));
        if (!_silent.Remove(site)) return;
        _answers[site] = burials;
        for (var i = 0; i < burials.Count; i++)
            _tombstones[Tombstones[i]] = burials[i].Outcome == BurialOutcome.Buried
                ? _tombstones[Tombstones[i]]?.Union(burials[i].Lives) : null;
    }

    /// <summary>
    /// Once every site has answered: the tombstones that each site must bury again, because other sites remember lives that it did not
    /// name.
    /// </summary>
    public IReadOnlyList<(SiteId Site, IReadOnlyList<string> Grains)> Doubtful =>
    [
        .. from answer in _answers
           let grains = Tombstones.Where(
               (grain, i) => IsOver(grain) && !answer.Value[i].Lives.Covers(_tombstones[grain]!.OfSite(answer.Key))).ToArray()
           where grains.Length > 0
           select (answer.Key, (IReadOnlyList<string>)grains),
    ];

    /// <summary>A site has answered once more.</summary>
    /// <param name="grains">What it was asked.</param>
    /// <param name="burials">The result for each.</param>
    public void Confirm(IReadOnlyList<string> grains, IReadOnlyList<Burial> burials)
    {
        ArgumentNullException.ThrowIfNull(grains);
        ArgumentNullException.ThrowIfNull(burials);
        // The lives it names now may be newer than the others' answers; all that counts is that it is still a tombstone.
        for (var i = 0; i < grains.Count; i++)
            if (burials[i].Outcome != BurialOutcome.Buried) _tombstones[grains[i]] = null;
    }

    /// <summary>
    /// How old a tombstone must be before a site starts collecting it. One site goes first, and the next only after the same time again, to
    /// avoid duplicate work; both at once is harmless.
    /// </summary>
    /// <param name="leastAge">Minimum time a tombstone is kept.</param>
    /// <param name="partition">Its partition.</param>
    /// <param name="site">The site.</param>
    /// <param name="others">Every other registered site.</param>
    public static TimeSpan AgeFor(TimeSpan leastAge, int partition, SiteId site, IReadOnlyCollection<SiteId> others)
    {
        ArgumentNullException.ThrowIfNull(others);
        return leastAge * (1 + (others.Count(other => other.CompareTo(site) < 0) + partition) % (others.Count + 1));
    }

    private bool IsOver(string grain) => _silent.Count == 0 && _tombstones[grain] is not null;
}
