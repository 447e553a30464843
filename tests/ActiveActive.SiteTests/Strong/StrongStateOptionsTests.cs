using ActiveActive.Arbitration;
using ActiveActive.Protocol.Ownership;

namespace ActiveActive.Tests.Strong;

public sealed class StrongStateOptionsTests
{
    [Fact]
    public void Validate_Defaults_AreLegalWithSites() => Assert.True(Validate(_ => { }).Succeeded);

    [Fact]
    public void Validate_BrokenRules_NameOptionValueAndRemedy()
    {
        Broken(o => o.Groups = 0, "StrongStateOptions.Groups is 0: use 1 to 1024.");
        Broken(o => o.Sites.Clear(), "name every site that has a store");
        Broken(o => o.Sites.Add(StrongWorld.A), "name each site once");
        Broken(o => o.TickEvery = o.Timings.ResendEvery, "StrongStateOptions.TickEvery");
        Broken(o => o.Timings = new LeaseTimings { Duration = TimeSpan.FromSeconds(2) }, "raise Duration");
        Broken(o => o.MaxUncommittedBytes = (64 << 10) - 1, "StrongStateOptions.MaxUncommittedBytes");
        Broken(o => o.ResultRetention = TimeSpan.Zero, "StrongStateOptions.ResultRetention");
    }

    private static void Broken(Action<StrongStateOptions> change, string message) =>
        Assert.Contains(message, Validate(change).FailureMessage, StringComparison.Ordinal);

    private static Microsoft.Extensions.Options.ValidateOptionsResult Validate(Action<StrongStateOptions> change)
    {
        var options = new StrongStateOptions { Sites = { StrongWorld.A, StrongWorld.B } };
        change(options);
        return new StrongStateOptionsValidator().Validate(null, options);
    }
}
