using System.Text.Json;
using ActiveActive.Client.Commands;
using ActiveActive.World;

namespace ActiveActive.Tests.Client;

/// <summary><c>verify</c> compares the sites.</summary>
public sealed class VerifyCommandTests : ClientTests
{
    [Fact]
    public async Task Verify_SitesHoldTheSame_SaysHowMuchAndExitCode0()
    {
        await using var admin = await StubAdmin.StartAsync();
        Publish(admin);
        admin.Digests["a"] = admin.Digests["b"] =
            [.. Enumerable.Range(0, 5).Select(i => (i * 9, new StateDigest($"cart/{i}", "cart", $"{i}")))];

        Assert.Contains("identical: 5 grains at a and b", await OkAsync("verify", "--world", Folder), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("60", 0, "identical: 1 grains")]
    [InlineData("0", 1, "the site is away")]
    public async Task Verify_ASiteIsAwayForAMoment_IsAskedAgainWhileThereIsTime(string wait, int expected, string says)
    {
        await using var admin = await StubAdmin.StartAsync();
        Publish(admin);
        admin.Digests["a"] = admin.Digests["b"] = [(1, new StateDigest("cart/same", "cart", "1"))];
        admin.Away = 3;

        var (code, output, error) = await RunAsync("verify", "--world", Folder, "--wait", wait);

        Assert.Equal(expected, code);
        Assert.Contains(says, output + error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Verify_SitesDiffer_ListsWhatAndWhereAndExitCode1()
    {
        await using var admin = await StubAdmin.StartAsync();
        Publish(admin);
        admin.Digests["a"] =
            [(1, new StateDigest("cart/same", "cart", "1")), (1, new StateDigest("cart/[other]", "cart", "2")),
                (2, new StateDigest("cart/missing", "cart", "3"))];
        admin.Digests["b"] = [(1, new StateDigest("cart/same", "cart", "1")), (1, new StateDigest("cart/[other]", "cart", "x"))];

        var (code, output, error) = await RunAsync("verify", "--world", Folder, "--wait", "0");
        var (jsonCode, json, _) = await RunAsync("verify", "--world", Folder, "--wait", "0", "--json");

        Assert.Equal((1, ""), (code, error));
        Assert.Contains("DIFFERENT: 2 of 3 grains", output, StringComparison.Ordinal);
        Assert.Matches(@"cart/\[other\].*differs", output);
        Assert.Matches("cart/missing.*site b lacks it", output);
        var result = JsonElement.Parse(json);
        Assert.Equal((1, false, 2), (jsonCode, result.GetProperty("identical").GetBoolean(), result.GetProperty("differing").GetInt32()));
        Assert.Equal(JsonValueKind.Null, result.GetProperty("differences")[1].GetProperty("hashes").GetProperty("b").ValueKind);
    }

    [Fact]
    public async Task Verify_WhatDiffersOnlyForAMoment_IsNotReported()
    {
        await using var admin = await StubAdmin.StartAsync();
        Publish(admin);
        admin.Digests["a"] = [(1, new StateDigest("cart/late", "cart", "1"))];
        admin.Digests["b"] = [];
        admin.OnDigests = calls =>
        {
            // Every partition was asked of both sites once.
            if (calls == 2 * DigestPage.Partitions) admin.Digests["b"] = admin.Digests["a"];
        };

        var (code, output, _) = await RunAsync("verify", "--world", Folder, "--wait", "60", "--json");

        Assert.Equal((0, 2), (code, JsonElement.Parse(output).GetProperty("passes").GetInt32()));
    }

    /// <summary>S28.</summary>
    [Fact]
    public async Task Verify_StrongStateDiffersOrHasAStoreOutOfSync_FailsAndSaysWhat()
    {
        await using var admin = await StubAdmin.StartAsync();
        Publish(admin);
        admin.Digests["a"] = admin.Digests["b"] = [];

        admin.Step =
            new() { IsLast = true, Compared = { ["journals"] = 7 }, Differing = 1, Differences = [new(0, "[x]", "site b lacks it")] };
        var (code, output, _) = await RunAsync("verify", "--world", Folder);
        Assert.Equal(1, code);
        Assert.Matches(@"(?s)DIFFERENT in 1 record .*journals 7.*\[x\] \(group 0\): site b lacks it", output);

        admin.Step = new() { IsLast = true, Behind = ["b"] };
        (code, output, _) = await RunAsync("verify", "--world", Folder, "--wait", "0");
        Assert.Equal(1, code);
        Assert.Contains("NOT VERIFIED", output, StringComparison.Ordinal);
    }
}
