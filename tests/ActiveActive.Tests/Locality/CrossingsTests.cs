using System.Diagnostics.Metrics;
using ActiveActive.Arbitration;
using ActiveActive.Gateway.Admin.Doctor;
using ActiveActive.Gateway.Admin.Ownership;

namespace ActiveActive.Tests.Locality;

public sealed class CrossingsTests
{
    [Fact]
    public void Report_OfSeveralSilos_SumsPairsAndNamesWhoDidNotSay()
    {
        ProcessCheckup[] silos =
        [
            new("a-1", null, []) { Calls = [new("cart", "stock", 10, 1), new("cart", "order", 4, 2), new("order", "order", 9, 0)] },
            new("a-2", null, []) { Calls = [new("cart", "order", 6, 3)] }, new("a-3", null, []),
        ];

        var report = CrossingsReport.Of([new SiteCheckup("a", default, default, silos), new("b", default, default, [])]);

        Assert.Equal((29, 6), (report.Calls, report.Crossed));
        Assert.Equal([new("cart", "order", 10, 5), new("cart", "stock", 10, 1)], report.Pairs);
        Assert.Equal(["silo a-3", "site b"], report.Uncounted);
    }

    [Fact]
    public void Calls_OfMorePairsThanTheLimit_AreStillCounted()
    {
        using var services = new ServiceCollection().AddMetrics().BuildServiceProvider();
        var crossings = new CallCrossings(new(services.GetRequiredService<IMeterFactory>()));

        for (var type = 0; type < 5_000; type++) crossings.Count(GrainId.Create("cart", "x"), GrainId.Create($"t{type}", "x"), true);

        Assert.Equal((CallCrossings.MostPairs + 1, 5_000), (crossings.Read().Length, crossings.Read().Sum(pair => pair.Crossed)));
    }
}
