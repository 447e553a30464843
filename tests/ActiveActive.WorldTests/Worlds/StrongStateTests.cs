using System.Net;
using System.Text.Json.Nodes;
using ActiveActive.Client.Admin;
using ActiveActive.World;
using ActiveActive.WorldTests.Harness;
using static ActiveActive.WorldTests.Harness.ResponseHeaders;

namespace ActiveActive.WorldTests.Worlds;

/// <summary>S1, S2, S5: what callers see of state that one site owns at a time, through gateways, silos, stores and the arbiter.</summary>
public abstract class StrongStateTests(WorldFixture world) : WorldTests(world)
{
    private readonly string _key = $"strong-{Guid.NewGuid():N}";

    [Fact]
    public async Task Register_WrittenThroughBothGateways_IsOneRegister()
    {
        var path = $"/test/strong/{_key}";
        Assert.Null((await OkAsync("a", HttpMethod.Get, path)).Body["value"]);
        for (var i = 0; i < 10; i++)
        {
            var written = await OkAsync(i % 2 == 0 ? "a" : "b", HttpMethod.Put, path, new() { ["value"] = i }, $"{_key}-{i}");
            Assert.Equal(((long)i, (long)i + 1), ((long)written.Body["value"]!, (long)written.Body["version"]!));
            foreach (var gateway in new[] { "a", "b" })
            {
                var read = await OkAsync(gateway, HttpMethod.Get, path);
                Assert.Equal(i, (long)read.Body["value"]!);
                Assert.Equal((read.Site, "owner"), ((string)read.Body["owner"]!, read.Reason));
            }
        }

        // A retry through the other gateway, after others have written, takes no effect again; the same id for another change is refused.
        var retried = await OkAsync("b", HttpMethod.Put, path, new() { ["value"] = 0 }, $"{_key}-0");
        Assert.Equal((0L, 1L), ((long)retried.Body["value"]!, (long)retried.Body["version"]!));
        Assert.Equal((HttpStatusCode.Conflict, "conflict"),
            await RefusedAsync("a", HttpMethod.Put, path, new() { ["value"] = 1 }, $"{_key}-0"));
        Assert.Equal(9, (long)(await OkAsync("a", HttpMethod.Get, path)).Body["value"]!);
    }

    [Fact]
    public async Task Register_ComparedAndSetFromBothSitesAtOnce_OneOfThemWins()
    {
        var path = $"/test/strong/{_key}";
        foreach (var gateway in new[] { "a", "b" }) await OkAsync(gateway, HttpMethod.Get, path);
        var attempts = await Task.WhenAll(
            Enumerable.Range(0, 20).Select(
                i => CallAsync(i % 2 == 0 ? "a" : "b", HttpMethod.Post, $"{path}/cas", new() { ["from"] = null, ["to"] = i })));

        var won = Assert.Single(attempts, a => a.Status == HttpStatusCode.OK);
        Assert.All(attempts.Where(a => a != won),
            a => Assert.Equal((HttpStatusCode.Conflict, "conflict"), (a.Status, (string?)a.Body["type"])));
        Assert.Equal((long)won.Body["value"]!, (long)(await OkAsync("b", HttpMethod.Get, path)).Body["value"]!);
        Assert.Equal((HttpStatusCode.BadRequest, "invalid-request"),
            await RefusedAsync("a", HttpMethod.Post, $"{path}/cas", new() { ["to"] = 1 }));
    }

    /// <summary>
    /// A planned move of every group to one site and of half of them back: nothing fails, nothing counts twice, and everybody sees who owns
    /// what.
    /// </summary>
    [Fact]
    public async Task Groups_AreMovedUnderWrites_NoWriteFailsOrCountsTwice()
    {
        using var admin = new AdminClient(
            [.. World.Access.Addresses.Admins.Values.Select(a => new Uri(a))], World.Access.Key, TimeSpan.FromSeconds(60));
        // Several, so that groups of either site move, and with the last move some but not all of them.
        var keys = Enumerable.Range(0, 8).Select(i => $"/test/strong/{_key}-{i}").ToArray();
        var written = new int[keys.Length];
        foreach (var key in keys) await OkAsync("a", HttpMethod.Put, key, new() { ["value"] = 0 });
        using var enough = new CancellationTokenSource();
        var writers = Enumerable.Range(0, keys.Length).Select(WriteAsync).ToArray();
        try
        {
            await MoveOnAsync();
            var odd = Enumerable.Range(0, 64).Where(g => g % 2 == 1).ToArray();
            foreach (var (groups, to) in new[] { (null, "b"), (null, "a"), (odd, "b") })
            {
                await admin.PlaceAsync(groups, to, World.Troubles);
                await MoveOnAsync();
            }
        }
        finally
        {
            await enough.CancelAsync();
            await Task.WhenAll(writers);
        }

        for (var k = 0; k < keys.Length; k++)
        {
            var read = await OkAsync("b", HttpMethod.Get, keys[k]);
            Assert.Equal((written[k], written[k] + 1L), ((long)read.Body["value"]!, (long)read.Body["version"]!));
        }

        var refused = await Assert.ThrowsAsync<AdminException>(() => admin.MoveAsync([1000], "a", TestContext.Current.CancellationToken));
        Assert.Equal(ErrorSlugs.InvalidRequest, refused.Slug);

        // Each write is sent once.
        async Task WriteAsync(int k)
        {
            for (var value = 1; !enough.IsCancellationRequested; value++)
            {
                var answer = await SendAsync(
                    value % 2 == 0 ? "a" : "b", HttpMethod.Put, keys[k], new() { ["value"] = value }, $"{_key}-{k}-{value}");
                Assert.True(answer.Status == HttpStatusCode.OK, $"write {value} of {keys[k]}: {answer.Status} {answer.Body}");
                Volatile.Write(ref written[k], value);
            }
        }

        Task MoveOnAsync()
        {
            var before = written.ToArray();
            return Until.TrueAsync("every key to be written again", () => writers.Any(w => w.IsFaulted)
                || Enumerable.Range(0, keys.Length).All(k => Volatile.Read(ref written[k]) > before[k] + 1));
        }
    }

    /// <summary>
    /// F23: a whole site dies under writes. The other takes over by itself; nothing acknowledged is lost, and retries of what was in doubt
    /// count once.
    /// </summary>
    protected async Task LoseSiteUnderWritesAsync()
    {
        var keys = Enumerable.Range(0, 16).Select(i => $"/test/strong/{_key}-{i}").ToArray();
        var acknowledged = new long[keys.Length];
        foreach (var key in keys) await OkAsync("b", HttpMethod.Put, key, new() { ["value"] = 0 });

        using var enough = new CancellationTokenSource();
        var writers = keys.Select((key, k) => WriteAsync(key, k)).ToArray();
        await World.Access.Clients.InjectAsync(
            new FaultRequest { Kind = FaultKinds.Kill, Target = "site:a", DurationSeconds = 600 }, TestContext.Current.CancellationToken);
        var killedAt = acknowledged.ToArray();
        await EventuallyAsync(
            "every key to be written again",
            () => Task.FromResult(
                Enumerable.Range(0, keys.Length).Where(k => Volatile.Read(ref acknowledged[k]) < killedAt[k] + 3)
                .ToArray() is { Length: > 0 } stuck
            ? $"{stuck.Length} keys are not written: {string.Join(", ", stuck)}" : null));
        await enough.CancelAsync();
        await Task.WhenAll(writers);
        await World.Access.HealAsync("site:a");
        await WholeAsync();

        for (var k = 0; k < keys.Length; k++)
            foreach (var gateway in new[] { "a", "b" })
            {
                var read = await OkAsync(gateway, HttpMethod.Get, keys[k]);
                // Each value was written once, in order, and was repeated under its id until it was acknowledged.
                Assert.Equal((acknowledged[k], acknowledged[k] + 1), ((long)read.Body["value"]!, (long)read.Body["version"]!));
            }

        async Task WriteAsync(string key, int k)
        {
            for (var value = 1; !enough.IsCancellationRequested; value++)
            {
                var written = await OkAsync("b", HttpMethod.Put, key, new() { ["value"] = value });
                Assert.Equal((value, value + 1L), ((long)written.Body["value"]!, (long)written.Body["version"]!));
                Volatile.Write(ref acknowledged[k], value);
            }
        }
    }

    private async Task<(JsonNode Body, string Site, string Reason)> OkAsync(
        string gateway, HttpMethod method, string path, JsonObject? body = null, string? key = null)
    {
        var answer = await CallAsync(gateway, method, path, body, key);
        Assert.True(answer.Status == HttpStatusCode.OK, $"{method} {path} through {gateway}: {answer.Status} {answer.Body}");
        return (answer.Body, answer.Site, answer.Reason);
    }

    private async Task<(HttpStatusCode Status, string? Type)> RefusedAsync(
        string gateway, HttpMethod method, string path, JsonObject body, string? key = null)
    {
        var answer = await CallAsync(gateway, method, path, body, key);
        return (answer.Status, (string?)answer.Body["type"]);
    }

    /// <summary>
    /// Retries a call as its caller would, a write with the same key: ownership may move in any world that other tests have just
    /// disturbed.
    /// </summary>
    private async Task<(HttpStatusCode Status, JsonNode Body, string Site, string Reason)> CallAsync(
        string gateway, HttpMethod method, string path, JsonObject? body = null, string? key = null)
    {
        if (body is not null) key ??= $"{Guid.NewGuid():N}";
        (HttpStatusCode Status, JsonNode Body, string Site, string Reason) answer = default;
        await EventuallyAsync($"{method} {path}", async () =>
        {
            answer = await SendAsync(gateway, method, path, body, key);
            return IsToBeRepeated(answer.Status) ? $"{answer.Status} {answer.Body}" : null;
        });
        return answer;
    }

    private async Task<(HttpStatusCode Status, JsonNode Body, string Site, string Reason)> SendAsync(
        string gateway, HttpMethod method, string path, JsonObject? body, string? key)
    {
        using var request = new HttpRequestMessage(method, World.Access.Addresses.Gateways[gateway] + path);
        if (body is not null) request.Content = new StringContent(body.ToJsonString(), System.Text.Encoding.UTF8, "application/json");
        if (key is not null) request.Headers.Add("Idempotency-Key", key);
        using var answer = await World.Access.Http.SendAsync(request, TestContext.Current.CancellationToken);
        return (answer.StatusCode, JsonNode.Parse(await answer.Content.ReadAsStringAsync())!, Header(answer, "Site"),
            Header(answer, "Site-Reason"));
    }
}

[Collection(EmbeddedWorldTests.Name)]
public sealed class EmbeddedStrongStateTests(EmbeddedWorld world) : StrongStateTests(world)
{
    /// <remarks>On the other profile the demo shows it.</remarks>
    [Fact]
    public Task Site_IsLostUnderWrites_TheOtherOwnsAndHasEveryAcknowledgedWrite() => LoseSiteUnderWritesAsync();
}

[Collection(ServicesWorldTests.Name)]
public sealed class ServicesStrongStateTests(ServicesWorld world) : StrongStateTests(world);
