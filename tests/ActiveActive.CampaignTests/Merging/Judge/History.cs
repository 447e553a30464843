namespace ActiveActive.Tests.Merging.Judge;

/// <summary>What happens to one state. Each step has its own seed, so that the others stay much the same without it.</summary>
/// <param name="Sites">Two or three.</param>
/// <param name="Former">The seed of the object that is to be imported, if there is one.</param>
/// <param name="Habit">What its sites like to do to collections, if anything.</param>
/// <param name="Steps">In order; afterwards all sites exchange everything.</param>
internal sealed record History(int Sites, int? Former, Rearrangement? Habit, IReadOnlyList<Step> Steps)
{
    public static History Of(int seed, IReadOnlyList<Release> releases)
    {
        var random = new Random(seed);
        var (sites, traffic) = (random.Next(3) == 0 ? 3 : 2, random.Next(1, 5));
        var steps = new List<Step>();
        // The first format stores no initial values, so only one release reads it. It knows one key to an entry.
        if (releases is [var only] && !only.Shape.HasTwoKeys && random.Next(6) == 0)
            steps.Add(new(Deed.FirstFormat, 0, 0, random.Next()));
        else if (random.Next(2) == 0)
        {
            steps.Add(new(Deed.Change, 0, 0, random.Next()));
            steps.AddRange(Enumerable.Range(1, sites - 1).Select(to => new Step(Deed.State, to, 0, 0)));
        }

        for (var count = random.Next(3, 30); count > 0; count--)
        {
            var site = random.Next(sites);
            var deed = random.Next(10) < traffic ? random.Next(2) == 0 ? Deed.State : Deed.Deltas : random.Next(30) switch
            {
                0 => Deed.Clear,
                1 => Deed.Reload,
                2 when random.Next(2) == 0 => Deed.Spoil,
                > 24 when releases.Count > 1 => Deed.Release,
                _ => Deed.Change
            };
            var other = deed == Deed.Release ? random.Next(releases.Count) : (site + random.Next(1, sites)) % sites;
            // Often a release reaches all sites at once: then the page promises more.
            var everywhere = deed == Deed.Release && random.Next(2) == 0;
            steps.AddRange((everywhere ? Enumerable.Range(0, sites) : [site]).Select(at => new Step(deed, at, other, random.Next())));
        }

        Rearrangement?[] habits = [null, null, Rearrangement.Insert, Rearrangement.Move, Rearrangement.Move, Rearrangement.Change];
        return new(sites, random.Next(5) == 0 ? random.Next() : null, habits[random.Next(habits.Length)], steps);
    }

    /// <summary>A history from which no one or two steps can be left out without losing the failure.</summary>
    public History Shrunk(Func<History, bool> fails)
    {
        var indexes = Enumerable.Range(0, Steps.Count).Reverse().ToList();
        var smaller = indexes.Select(i => Without(i, i))
            .Concat(Former is null ? [] : [this with { Former = null }])
            .Concat(indexes.SelectMany(i => Enumerable.Range(0, i).Select(j => Without(i, j))));
        return smaller.FirstOrDefault(fails)?.Shrunk(fails) ?? this;
    }

    private History Without(int one, int other) => this with { Steps = [.. Steps.Where((_, i) => i != one && i != other)] };
}

/// <summary>One thing that a site does. The other is the site that it hears from, or the release that it runs from now on.</summary>
internal sealed record Step(Deed Deed, int Site, int Other, int Seed);

internal enum Deed
{
    Change,

    /// <summary>Tries to add a key that is null or already there.</summary>
    Spoil,

    /// <summary>Writes a few times as the first release of the product did, and all sites receive that.</summary>
    FirstFormat,
    Clear,
    Reload,
    Release,

    /// <summary>Receives another site's whole state.</summary>
    State,

    /// <summary>Receives some of the writes that another site has, one by one and in order.</summary>
    Deltas,
}
