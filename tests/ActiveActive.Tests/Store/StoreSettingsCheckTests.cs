using ActiveActive.Store;

namespace ActiveActive.Tests.Store;

/// <summary>G1, S2: acknowledged means durable, so a server that cannot promise it is refused.</summary>
public sealed class StoreSettingsCheckTests
{
    [Theory]
    [InlineData(StoreServerKind.Redis, "appendonly=no", StoreDurability.None)]
    [InlineData(StoreServerKind.Redis, "appendonly=yes appendfsync=everysec", StoreDurability.ProcessDeath)]
    [InlineData(StoreServerKind.Redis, "appendonly=yes appendfsync=always", StoreDurability.PowerLoss)]
    [InlineData(StoreServerKind.Redis, "appendonly=yes appendfsync=always no-appendfsync-on-rewrite=no", StoreDurability.PowerLoss)]
    [InlineData(StoreServerKind.Redis, "appendonly=yes appendfsync=always no-appendfsync-on-rewrite=yes", StoreDurability.ProcessDeath)]
    [InlineData(StoreServerKind.Garnet, "appendonly=no", StoreDurability.None)]
    [InlineData(StoreServerKind.Garnet, "appendonly=yes aof-commit-wait=no", StoreDurability.None)]
    [InlineData(StoreServerKind.Garnet, "appendonly=yes aof-commit-wait=yes", StoreDurability.PowerLoss)]
    [InlineData(StoreServerKind.Redis, "", StoreDurability.None)]
    public void Durability_BySettings_IsJudged(StoreServerKind kind, string settings, StoreDurability expected) =>
        Assert.Equal(expected, StoreSettingsCheck.Durability(Facts(kind, settings)));

    [Theory]
    [InlineData("allkeys-lru")]
    [InlineData("volatile-ttl")]
    public void Refusal_ServerEvicts_NamesTheSetting(string policy)
    {
        var refusal = StoreSettingsCheck.Refusal(
            Facts(StoreServerKind.Redis, $"appendonly=yes appendfsync=always maxmemory-policy={policy}"), StoreDurability.None);

        Assert.NotNull(refusal);
        Assert.Contains(policy, refusal, StringComparison.Ordinal);
        Assert.Contains("noeviction", refusal, StringComparison.Ordinal);
    }

    [Fact]
    public void Refusal_LessDurableThanNeeded_NamesTheRemedy()
    {
        var refusal = StoreSettingsCheck.Refusal(
            Facts(StoreServerKind.Redis, "appendonly=yes appendfsync=everysec"), StoreDurability.PowerLoss);

        Assert.NotNull(refusal);
        Assert.Contains("appendfsync always", refusal, StringComparison.Ordinal);
    }

    [Fact]
    public void Refusal_DurableEnough_IsNone() =>
        Assert.Null(StoreSettingsCheck.Refusal(
            Facts(StoreServerKind.Redis, "appendonly=yes appendfsync=always maxmemory-policy=noeviction"), StoreDurability.PowerLoss));

    /// <summary>F12: a redis-server that restores its scripts from its log hides its restart.</summary>
    [Theory]
    [InlineData(StoreServerKind.Redis, "5.0.14", true)]
    [InlineData(StoreServerKind.Redis, "6.2.14", true)]
    [InlineData(StoreServerKind.Redis, "unknown", true)]
    [InlineData(StoreServerKind.Redis, "7.0.0", false)]
    [InlineData(StoreServerKind.Redis, "10.1", false)]
    [InlineData(StoreServerKind.Garnet, "1.0.87", false)]
    public void Refusal_ServerThatKeepsScriptsAcrossARestart_NamesVersionAndRemedy(StoreServerKind kind, string version, bool isRefused)
    {
        var refusal = StoreSettingsCheck.Refusal(
            Facts(kind, "appendonly=yes appendfsync=always aof-commit-wait=yes", version), StoreDurability.None);

        Assert.Equal(isRefused, refusal is not null);
        if (refusal is not null) Assert.Matches($"'{version}'.*redis-server 7", refusal);
    }

    /// <summary>G1, S2: what strong state makes of a server's word and the operator's together.</summary>
    [Theory]
    [InlineData("appendonly=yes appendfsync=always", false, null, "power-loss", null)]
    [InlineData("appendonly=yes appendfsync=always", false, StoreDurability.PowerLoss, "power-loss", null)]
    [InlineData("appendonly=yes appendfsync=always", false, StoreDurability.ProcessDeath, "declared-process-death", "declare PowerLoss")]
    [InlineData("appendonly=yes appendfsync=everysec", false, StoreDurability.PowerLoss, "process-death", "its settings show")]
    [InlineData("appendonly=yes appendfsync=everysec", false, StoreDurability.ProcessDeath, "process-death", "'appendfsync always'")]
    [InlineData("appendonly=no", false, null, "none", "set Store:Durability to PowerLoss")]
    [InlineData("appendonly=no", false, StoreDurability.PowerLoss, "declared-power-loss", null)]
    [InlineData("appendonly=no", true, StoreDurability.PowerLoss, "declared-power-loss", null)]
    [InlineData("appendonly=no maxmemory-policy=volatile-lru", true, StoreDurability.PowerLoss, "declared-power-loss", "parameter group")]
    [InlineData("appendonly=yes", true, null, "unknown", null)]
    [InlineData("appendonly=yes", true, StoreDurability.ProcessDeath, "declared-process-death", null)]
    [InlineData("", true, null, "unknown", null)]
    public void Declaration_BesideTheSettings_IsReportedOrRefused(
        string settings, bool hidesSettings, StoreDurability? declared, string reported, string? advice)
    {
        var facts = Facts(StoreServerKind.Redis, settings) with { HidesSettings = hidesSettings, Declared = declared };

        var refusal = StoreSettingsCheck.Refusal(facts, StoreDurability.PowerLoss);

        Assert.Equal(reported, StoreSettingsCheck.Describe(facts));
        if (advice is null) Assert.Null(refusal);
        else Assert.Contains(advice, refusal, StringComparison.Ordinal);
    }

    /// <summary>O14: a silo takes nothing on trust that the operator has not declared.</summary>
    [Theory]
    [InlineData("appendonly=yes appendfsync=always maxmemory-policy=noeviction", false, null)]
    [InlineData("appendonly=yes appendfsync=always", false, "hides its eviction policy")]
    [InlineData("appendonly=yes maxmemory-policy=noeviction", true, "hides whether it flushes")]
    [InlineData("appendonly=yes appendfsync=everysec maxmemory-policy=noeviction", false, "set Store:Durability to ProcessDeath")]
    public void Durability_NeitherSeenNorDeclared_IsRefusedUntilDeclared(string settings, bool hidesSettings, string? advice)
    {
        var facts = Facts(StoreServerKind.Redis, settings) with { HidesSettings = hidesSettings };

        var refusal = StoreSettingsCheck.RefuseUndeclared(facts);

        if (advice is null) Assert.Null(refusal);
        else Assert.Contains(advice, refusal, StringComparison.Ordinal);
        Assert.Null(StoreSettingsCheck.RefuseUndeclared(facts with { Declared = StoreDurability.ProcessDeath }));
    }

    private static StoreServerFacts Facts(StoreServerKind kind, string settings, string version = "7.0.15") => new(kind, version, "run",
        settings.Split(' ', StringSplitOptions.RemoveEmptyEntries).Select(s => s.Split('='))
        .ToDictionary(p => p[0], p => p[1], StringComparer.Ordinal));
}
