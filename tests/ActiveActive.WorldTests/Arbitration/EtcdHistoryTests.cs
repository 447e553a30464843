using ActiveActive.Arbitration;
using ActiveActive.Protocol.Arbiter;
using ActiveActive.WorldTests.Harness;

namespace ActiveActive.WorldTests.Arbitration;

/// <summary>S1: leases are renewed for years. Each renewal is a revision, and a full etcd refuses further ones.</summary>
public sealed class EtcdHistoryTests : IAsyncLifetime
{
    private const int Quota = 8 << 20;
    private const int Keys = 20;

    private readonly string _folder = TestFolder.Create();
    private readonly TestLog _log = new();
    private readonly string? _program = Tool.FindServer("etcd");
    private ChildProcess? _etcd;
    private Uri _address = null!;

    public ValueTask InitializeAsync()
    {
        if (_program is null) return ValueTask.CompletedTask;
        (_etcd, _address) = EtcdCluster.StartSingle(_program, _folder, "http", "--quota-backend-bytes", $"{Quota}");
        return ValueTask.CompletedTask;
    }

    public async ValueTask DisposeAsync()
    {
        if (_etcd is not null) await _etcd.DisposeAsync();
        Directory.Delete(_folder, recursive: true);
    }

    [Fact]
    public async Task Commit_MuchMoreThanEtcdHolds_GoesOnBecauseWhatIsOldIsCompacted()
    {
        using var arbiter = Connect(TimeSpan.FromMilliseconds(20));

        Assert.Null(await FillAsync(arbiter, 6L * Quota));
        Assert.Empty(_log.Lines);
    }

    [Fact]
    public async Task Commit_EtcdIsFull_SaysWhatFreesIt()
    {
        using var arbiter = Connect(TimeSpan.Zero);

        Assert.Contains("database space exceeded", await FillAsync(arbiter, 6L * Quota), StringComparison.Ordinal);
        Assert.Contains("etcdctl alarm disarm", Assert.Single(_log.Lines), StringComparison.Ordinal);
    }

    private EtcdArbiter Connect(TimeSpan keepHistory)
    {
        if (_program is null) Assert.Skip("etcd is not installed (apt-get install etcd-server)");
        var options = new EtcdArbiterOptions
        {
            Endpoints = [_address], RequestTimeout = TimeSpan.FromSeconds(30),
            AttemptTimeout = TimeSpan.FromSeconds(20), KeepHistory = keepHistory
        };
        return new EtcdArbiter(options, TimeProvider.System, _log.For<EtcdArbiter>());
    }

    /// <summary>Overwrites a few keys until this many bytes are written. Returns the reason if a write was refused.</summary>
    private static async Task<string?> FillAsync(EtcdArbiter arbiter, long bytes)
    {
        var value = new byte[ArbiterLimits.MaxValueBytes];
        var revision = ArbiterRevision.Absent;
        await Until.HoldsAsync(
            "etcd to answer",
            async () => await arbiter.ReadAsync(["0"], CancellationToken.None) is { IsAvailable: false } read ? read.Reason : null);
        for (long written = 0; written < bytes; written += Keys * value.Length)
        {
            Random.Shared.NextBytes(value);
            var transaction = Enumerable.Range(0, Keys).Aggregate(
                ArbiterTransaction.Empty, (all, key) => all.Put($"{key}", revision, value));
            var commit = await arbiter.CommitAsync(transaction, CancellationToken.None);
            if (commit.Status != ArbiterCommitStatus.Committed) return $"{commit.Status}: {commit.Reason}";
            revision = commit.Revision;
            // As every silo does once a second.
            Assert.True((await arbiter.ListAsync("0", CancellationToken.None)).IsAvailable);
        }

        return null;
    }
}
