using System.Globalization;
using System.Net.Sockets;
using ActiveActive.WorldTests.Harness;

namespace ActiveActive.WorldTests.Versions;

/// <summary>One caller in each site that casts votes on one ballot. It repeats each in its site until a silo has acknowledged it.</summary>
internal sealed class Voters : IAsyncDisposable
{
    private const int Enough = 20;

    private readonly WorldAccess _access;
    private readonly string[] _sites;
    private readonly int[] _cast;
    private readonly Task _voting;
    private volatile bool _isOver;

    public Voters(WorldAccess access)
    {
        (_access, _sites) = (access, [.. access.Addresses.Sites]);
        _cast = new int[_sites.Length];
        _voting = Task.WhenAll(Enumerable.Range(0, _sites.Length).Select(VoteAsync));
    }

    /// <summary>Waits until each has cast more.</summary>
    public Task GoOnAsync()
    {
        int[] before = [.. _cast];
        return Until.TrueAsync(
            "votes in both sites", () => _voting.IsCompleted || _cast.Zip(before).All(c => c.First >= c.Second + Enough));
    }

    /// <summary>Stops, and waits until both sites count every vote once. Repeating the last vote only reads.</summary>
    public async Task VerifyAsync()
    {
        await DisposeAsync();
        foreach (var (site, cast) in _sites.Zip(_cast))
            await Until.AnswerAsync($"site {site} to count {_cast.Sum()}", () => CastAsync(site, cast), count => count == _cast.Sum());
    }

    public async ValueTask DisposeAsync()
    {
        _isOver = true;
        await _voting;
    }

    private async Task VoteAsync(int at)
    {
        while (!_isOver)
        {
            await Until.AnswerAsync($"a silo of site {_sites[at]}", () => CastAsync(_sites[at], _cast[at] + 1), count => count is not null);
            Interlocked.Increment(ref _cast[at]);
        }
    }

    /// <returns>The votes so far; null if no silo of the site has acknowledged it.</returns>
    private async Task<long?> CastAsync(string site, int vote)
    {
        foreach (var silo in _access.World.Silos.Where(silo => silo.Site == site))
        {
            try
            {
                var address = $"{silo.OperationsUrl!.TrimEnd('/')}/votes/update/{site}-{vote}";
                using var answer = await _access.SendAsync(HttpMethod.Post, address);
                if (answer.IsSuccessStatusCode) return long.Parse(await answer.Content.ReadAsStringAsync(), CultureInfo.InvariantCulture);
            }
            catch (Exception error) when (error is HttpRequestException or SocketException)
            {
                // It is being replaced.
            }
        }

        return null;
    }
}
