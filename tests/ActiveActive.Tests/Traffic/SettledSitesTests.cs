using ActiveActive.Traffic;
using Microsoft.Extensions.Time.Testing;

namespace ActiveActive.Tests.Traffic;

/// <summary>T3: how long a session waits for its writes to replicate.</summary>
public sealed class SettledSitesTests
{
    /// <summary>There is no site to ask, so a wait would fail if it began.</summary>
    [Fact]
    public async Task Wait_ThatCannotBeLongEnough_IsNotBegun()
    {
        var time = new FakeTimeProvider(DateTimeOffset.UnixEpoch.AddYears(50));
        var sites = new SettledSites([], time);
        var now = time.GetUtcNow().ToUnixTimeMilliseconds();

        await sites.WaitAsync(0, 1, now, TimeSpan.FromMilliseconds(100));
        await Assert.ThrowsAsync<IndexOutOfRangeException>(() => sites.WaitAsync(0, 1, now - 150, TimeSpan.FromMilliseconds(100)));
    }
}
