using System.Text.Json;
using ActiveActive.Gateway.Admin.Audit;
using ActiveActive.Gateway.Admin.Ownership;
using ActiveActive.Gateway.Routing;
using Microsoft.Extensions.Logging.Abstractions;

namespace ActiveActive.Tests.Gateway;

/// <summary>A forced takeover goes straight to the arbiter, yet appears in every gateway's audit log.</summary>
public sealed class TakeOverAuditTests
{
    private static readonly SiteId A = SiteId.Parse("a");

    private readonly string _folder = TestFolder.Create();
    private readonly OwnedGroups _groups = new(4, A);

    [Fact]
    public async Task TakeOver_ByForce_IsInTheAuditLogOnceWithWhoWhenAndWhatMayBeLost()
    {
        await LookTwiceAsync(expected: 0);
        _groups.Force(2, new TakeOverReport(1007, DateTimeOffset.UnixEpoch, "kim", "site b burnt down", 7, ["b/life"]));
        await LookTwiceAsync(expected: 1);

        // Of a gateway that starts again.
        var entry = Assert.Single(await LookTwiceAsync(expected: 1));
        Assert.Equal(("operator:kim", "ownership.force", "group 2 at epoch 7", AuditOutcome.Done),
            (entry.Actor, entry.Action, entry.Target, entry.Outcome));
        var told = entry.New!.Value.Deserialize(OwnershipJson.Default.TakeOverReport)!;
        Assert.Equal((DateTimeOffset.UnixEpoch, "site b burnt down", "b/life"), (told.At, told.Reason, Assert.Single(told.InSync)));

        _groups.Force(2, told with { Epoch = 2010, ExpectedEpoch = 1010 });
        await LookTwiceAsync(expected: 2);
    }

    private async Task<IReadOnlyList<AuditEntry>> LookTwiceAsync(int expected)
    {
        var file = Path.Combine(_folder, "audit.jsonl");
        using var log = new AuditLog(file);
        using var audit = new TakeOverAudit(
            new OwnershipSites(_groups.Clusters, new KnownSites(A, [A]), TimeProvider.System),
            new AuditTrail(log, "g", TimeProvider.System, NullLogger<AuditTrail>.Instance), TimeProvider.System,
            NullLogger<TakeOverAudit>.Instance);
        await audit.LookAsync(TestContext.Current.CancellationToken);
        await audit.LookAsync(TestContext.Current.CancellationToken);
        Assert.Equal(expected, File.ReadLines(file).Count());
        return log.Last(10);
    }
}
