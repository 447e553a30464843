namespace ActiveActive.Gateway.Application.Core;

/// <summary>Chooses the web server for each attempt of a request. Servers are known by their number. Pure; not thread-safe.</summary>
/// <param name="sites">The site of each server.</param>
internal sealed class ServerChoice(IReadOnlyList<SiteId> sites)
{
    /// <summary>How long a server that failed gets no request that another can take. After that, one request tries it.</summary>
    public static readonly TimeSpan Avoidance = TimeSpan.FromSeconds(5);

    /// <summary>How many servers one read may reach. It may be what makes them fail.</summary>
    public const int MostArrivals = 3;

    private readonly Server[] _servers = [.. sites.Select(site => new Server(site))];
    private long _turn;

    /// <summary>Whether a request may go to another server after an attempt that got no response.</summary>
    /// <param name="arrivals">How many of its attempts may have arrived.</param>
    /// <param name="isRepeatable">Whether it is a read, and its body can be sent again.</param>
    public static bool MayGoOn(int arrivals, bool isRepeatable) => arrivals == 0 || (isRepeatable && arrivals < MostArrivals);

    /// <summary>Begins an attempt, which <see cref="End"/> must end.</summary>
    /// <param name="order">The sites that may serve the request, best first.</param>
    /// <param name="tried">The servers that have failed it.</param>
    /// <param name="now">Monotonic time.</param>
    /// <param name="wish">The servers that the request is tied to.</param>
    /// <returns>Null if no server is left. Avoided ones come after those of all sites: they may be back.</returns>
    public ChosenServer? Begin(IReadOnlyList<SiteId> order, IReadOnlyCollection<int> tried, TimeSpan now, ServerWish wish = default)
    {
        var owner = wish.Owner is { } number && !tried.Contains(number) && order.Contains(_servers[number].Site) ? wish.Owner : null;
        var well = owner is null ? Best(order, tried, now, wish.Usual) : null;
        if ((owner ?? well ?? Best(order, tried, TimeSpan.MaxValue, wish.Usual)) is not { } chosen) return null;
        var server = _servers[chosen];
        server.Waiting++;
        server.Turn = ++_turn;
        // Other callers do not wait with the one that finds out whether it is back.
        if (server.AvoidedUntil is not null) server.AvoidedUntil = now + Avoidance;
        return new(chosen, IsOptional: well is not null);
    }

    /// <summary>Ends an attempt.</summary>
    /// <param name="number">The server.</param>
    /// <param name="isAnswered">Whether a response began; null if the attempt says nothing of the server, as when the caller left.</param>
    /// <param name="now">Monotonic time.</param>
    /// <returns>Whether that is news: the server began or ceased to be avoided.</returns>
    public bool End(int number, bool? isAnswered, TimeSpan now)
    {
        var server = _servers[number];
        server.Waiting--;
        if (isAnswered is not { } isWell) return false;
        var wasWell = server.AvoidedUntil is null;
        server.AvoidedUntil = isWell ? null : now + Avoidance;
        return isWell != wasWell;
    }

    /// <summary>
    /// In the first site that has one: the caller's usual server, or that with the fewest unanswered requests, so a frozen one gets few.
    /// </summary>
    private int? Best(IReadOnlyList<SiteId> order, IReadOnlyCollection<int> tried, TimeSpan now, int? usual)
    {
        foreach (var site in order)
        {
            int? best = null;
            for (var i = 0; i < _servers.Length; i++)
            {
                var server = _servers[i];
                if (server.Site != site || server.AvoidedUntil > now || tried.Contains(i)) continue;
                if (i == usual) return i;
                if (best is not { } other || server.Rank.CompareTo(_servers[other].Rank) < 0) best = i;
            }

            if (best is not null) return best;
        }

        return null;
    }

    private sealed class Server(SiteId site)
    {
        public SiteId Site => site;

        public int Waiting { get; set; }

        /// <summary>When it was last chosen.</summary>
        public long Turn { get; set; }

        /// <summary>Null unless its last attempt failed.</summary>
        public TimeSpan? AvoidedUntil { get; set; }

        public (int Waiting, long Turn) Rank => (Waiting, Turn);
    }
}

/// <summary>The servers that a request is tied to.</summary>
/// <param name="Owner">The one that has its connection, and so is tried first even while it is avoided.</param>
/// <param name="Usual">The one that has served its caller before.</param>
internal readonly record struct ServerWish(int? Owner, int? Usual);

/// <summary>The server of an attempt.</summary>
/// <param name="Number">Which.</param>
/// <param name="IsOptional">Whether another would do: it is neither a connection's owner nor the last resort.</param>
internal readonly record struct ChosenServer(int Number, bool IsOptional);
