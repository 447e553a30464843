using System.Text;
using ActiveActive.Arbitration;
using ActiveActive.Protocol.Arbiter;
using ActiveActive.WorldTests.Harness;

namespace ActiveActive.WorldTests.Networks;

/// <summary>S3, F8: three etcd members under network cuts, and what a client of all of them may observe.</summary>
[Collection(AloneTests.Name)]
public sealed class EtcdCutTests(EtcdPlaces etcd) : IClassFixture<EtcdPlaces>
{
    private const int Clients = 4;
    private static readonly TimeSpan Within = LastResort.Limit;

    [Theory]
    [InlineData(Cut.Outgoing)]
    [InlineData(Cut.Isolated)]
    public async Task Leader_CutOffUnderLoad_AnotherLeadsAndNoSwapCountsTwice(Cut cut)
    {
        _ = etcd.Connect();
        var leader = await etcd.LeaderAsync();
        await using var load = new Load(etcd, $"cut/{Guid.NewGuid():N}");
        await load.ProgressAsync("before the cut");

        await CutAsync(cut, leader);
        await etcd.LeaderAsync(except: leader);
        await load.ProgressAsync("while the old leader is cut off");
        await etcd.Network.HealAsync();
        await load.ProgressAsync("after healing");
        await load.StopAsync();

        Assert.Equal([], load.History.Check());
        TestContext.Current.TestOutputHelper?.WriteLine(
            $"{load.History.Count(ArbiterCommitStatus.Committed)} committed, {load.History.Count(ArbiterCommitStatus.Conflict)} refused, "
            + $"{load.History.Count(ArbiterCommitStatus.Unknown)} unknown, "
            + $"{load.History.Count(ArbiterCommitStatus.Unavailable)} known not applied");
    }

    /// <summary>S6: what a cut between the sites comes to while the leader stands at the third place.</summary>
    [Fact]
    public async Task Followers_CutFromEachOther_ClientsGoOn()
    {
        _ = etcd.Connect();
        var leader = await etcd.LeaderAsync();
        await using var load = new Load(etcd, $"split/{Guid.NewGuid():N}");
        await load.ProgressAsync("before the cut");

        await etcd.Network.SplitAsync(etcd.PlaceOf((leader + 1) % 3), etcd.PlaceOf((leader + 2) % 3));
        await load.ProgressAsync("while the followers do not hear each other");
        await etcd.Network.HealAsync();
        await load.StopAsync();

        Assert.Equal([], load.History.Check());
    }

    private async Task CutAsync(Cut cut, int member)
    {
        var place = etcd.PlaceOf(member);
        if (cut == Cut.Isolated) await etcd.Network.IsolateAsync(place);
        else
            for (var other = 0; other < 3; other++)
                if (other != member) await etcd.Network.CutAsync(place, etcd.PlaceOf(other));
    }

    /// <summary>How a member is cut off.</summary>
    public enum Cut
    {
        /// <summary>Its outgoing packets are lost; it still receives everything.</summary>
        Outgoing,

        /// <summary>Neither.</summary>
        Isolated,
    }

    /// <summary>Clients that contend for one key, each with all members' addresses.</summary>
    private sealed class Load : IAsyncDisposable
    {
        private readonly CancellationTokenSource _stop = new();
        private readonly Task[] _clients;
        private readonly string _key;
        private long _commits;

        public Load(EtcdPlaces etcd, string key)
        {
            _key = key;
            _clients = [.. Enumerable.Range(0, Clients).Select(client => Task.Run(() => RunAsync(etcd.Connect(), client)))];
        }

        public RegisterHistory History { get; } = new();

        /// <summary>Waits for commits that began after this call.</summary>
        public async Task ProgressAsync(string phase)
        {
            // At most one commit of each client was under way already.
            var from = Interlocked.Read(ref _commits) + Clients;
            var began = TimeProvider.System.GetTimestamp();
            while (Interlocked.Read(ref _commits) <= from + 10)
            {
                if (TimeProvider.System.GetElapsedTime(began) > Within)
                    Assert.Fail($"phase '{phase}': expected commits within {Within.TotalSeconds:0} s, there were "
                        + $"{Interlocked.Read(ref _commits) - from + Clients}");
                if (_clients.FirstOrDefault(c => c.IsFaulted) is { } failed) await failed;
                await Task.Delay(20, TestContext.Current.CancellationToken);
            }
        }

        public async Task StopAsync()
        {
            await _stop.CancelAsync();
            await Task.WhenAll(_clients);
        }

        public async ValueTask DisposeAsync()
        {
            await StopAsync();
            _stop.Dispose();
        }

        private async Task RunAsync(IArbiter arbiter, int client)
        {
            for (var attempt = 0; !_stop.IsCancellationRequested; attempt++)
            {
                var known = History.Known;
                var read = await arbiter.ReadAsync([_key], CancellationToken.None);
                if (!read.IsAvailable) continue;
                var entry = read.Entries[0];
                History.Saw(known, entry.Revision.Value, Encoding.UTF8.GetString(entry.Value.Span));
                var value = $"{client}.{attempt}";
                var commit = await arbiter.CommitAsync(
                    ArbiterTransaction.Empty.Put(_key, entry.Revision, Encoding.UTF8.GetBytes(value)), CancellationToken.None);
                History.Committed(value, entry.Revision, commit);
                if (commit.Status == ArbiterCommitStatus.Committed) Interlocked.Increment(ref _commits);
            }
        }
    }
}
