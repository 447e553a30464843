namespace ActiveActive.WorldTests.Ported;

/// <summary>What grains do while they are activated.</summary>
[Collection(PortedWorldTests.Name)]
public sealed class ActivationTests(PortedWorld world)
{
    /// <summary>S1: whichever site is called, the owner's activation answers.</summary>
    [Fact]
    public async Task StrongState_ReadWhileActivated_IsThereAtBothSites()
    {
        var first = await world.CallAsync("a", HttpMethod.Post, "warm/w");
        var second = await world.CallAsync("b", HttpMethod.Post, "warm/w");

        Assert.Equal((0, 1), ((int)first.Value["cached"]!, (int)first.Value["now"]!));
        Assert.Equal((0, 2), ((int)second.Value["cached"]!, (int)second.Value["now"]!));
    }

    /// <summary>G4, S1: merges from the other site do not make the application count again.</summary>
    [Fact]
    public async Task BothStates_WrittenWhileActivatedAndByATimer_AreWrittenOnceEach()
    {
        const int EachOnce = 2;
        foreach (var site in PortedWorld.Sites) await world.UntilAsync(site, "visits/v", visits => (string?)visits!["timer"] == "wrote");
        await ArrivedAsync("a", "b", "after-visits-a");
        await ArrivedAsync("b", "a", "after-visits-b");

        foreach (var site in PortedWorld.Sites)
        {
            var visits = (await world.CallAsync(site, HttpMethod.Get, "visits/v")).Value;
            Assert.Equal((EachOnce, EachOnce), ((int)visits["replicated"]!, (int)visits["strong"]!));
        }
    }

    /// <summary>G7: a grain that cannot be activated in one site affects no other grain, and catches up once it can.</summary>
    [Theory]
    [InlineData("Fails")]
    [InlineData("Hangs")]
    [InlineData("Missing")]
    public async Task Activation_ImpossibleInOneSite_HoldsUpThatGrainAlone(string mode)
    {
        await world.CallAsync("a", HttpMethod.Put, $"price-service/{mode}");
        try
        {
            for (var n = 0; n < 3; n++) Assert.Equal(1, (int)(await world.CallAsync("b", HttpMethod.Post, $"quotes/{mode}-{n}/id")).Value);
            await ArrivedAsync("b", "a", $"others-{mode}");
        }
        finally
        {
            await world.CallAsync("a", HttpMethod.Put, "price-service/Answers");
        }

        for (var n = 0; n < 3; n++) await world.UntilAsync("a", $"quotes/{mode}-{n}", count => (int?)count == 1);
    }

    /// <summary>Writes counters of many partitions in one site, and waits until the other shows every one.</summary>
    private async Task ArrivedAsync(string from, string to, string prefix)
    {
        var keys = Enumerable.Range(0, 48).Select(n => $"{prefix}-{n}").ToArray();
        foreach (var key in keys) Assert.Equal(1, (int)(await world.CallAsync(from, HttpMethod.Post, $"counts/{key}/id")).Value);
        foreach (var key in keys) await world.UntilAsync(to, $"counts/{key}", count => (int?)count == 1);
    }
}
