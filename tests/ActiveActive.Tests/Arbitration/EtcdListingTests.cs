using System.Text;
using System.Text.Json.Nodes;
using ActiveActive.Arbitration;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Time.Testing;

namespace ActiveActive.Tests.Arbitration;

/// <summary>When a listing asks etcd only for what changed. The conformance suite checks the result on a real etcd.</summary>
public sealed class EtcdListingTests : IAsyncLifetime
{
    private const int Keys = 20;
    private const long Everything = 0;

    private readonly FakeTimeProvider _clock = new();
    private readonly List<long> _askedFrom = [];
    private WebApplication _etcd = null!;
    private EtcdArbiter _arbiter = null!;
    private long _revision = 100;
    private TimeSpan _answerTakes;
    private bool _refuses;

    public async ValueTask InitializeAsync()
    {
        _etcd = StubServer.Create();
        _etcd.MapPost("/v3/kv/range", async (HttpRequest request) => Answer((await JsonNode.ParseAsync(request.Body))!));
        await _etcd.StartAsync();
        _arbiter = new(new EtcdArbiterOptions { Endpoints = [new Uri(_etcd.Urls.Single())], KeyPrefix = "p/" }, _clock);
        Assert.Equal(Keys, await ListAsync());
        _askedFrom.Clear();
    }

    public async ValueTask DisposeAsync()
    {
        _arbiter.Dispose();
        await _etcd.DisposeAsync();
    }

    [Fact]
    public async Task List_SoonAgain_AsksForChangesAndNowAndThenForEverything()
    {
        for (var i = 0; i <= EtcdListing.MostUpdates; i++) Assert.Equal(Keys, await ListAsync());

        Assert.Equal([.. Enumerable.Repeat(101L, EtcdListing.MostUpdates), Everything], _askedFrom);
    }

    [Fact]
    public async Task List_AfterAPauseInWhichEtcdMayHaveBeenRestored_AsksForEverything()
    {
        _clock.Advance(EtcdListing.MostAge + TimeSpan.FromMilliseconds(1));

        Assert.Equal(Keys, await ListAsync());

        Assert.Equal([Everything], _askedFrom);
    }

    [Fact]
    public async Task List_AnswerTakesAsLongAsARestore_AsksForEverything()
    {
        _clock.Advance(EtcdListing.MostAge);
        _answerTakes = TimeSpan.FromMilliseconds(1);

        Assert.Equal(Keys, await ListAsync());

        Assert.Equal([101, Everything], _askedFrom);
    }

    [Fact]
    public async Task List_RevisionWentBack_AsksForEverything()
    {
        _revision = 50;

        Assert.Equal(Keys, await ListAsync());

        Assert.Equal([101, Everything], _askedFrom);
    }

    [Fact]
    public async Task List_AfterOneThatFailed_AsksForEverything()
    {
        _refuses = true;
        Assert.Equal(0, await ListAsync());
        _refuses = false;

        Assert.Equal(Keys, await ListAsync());

        Assert.Equal(Everything, _askedFrom[^1]);
    }

    private async Task<int> ListAsync() => (await _arbiter.ListAsync("k/", TestContext.Current.CancellationToken)).Entries.Count;

    private IResult Answer(JsonNode question)
    {
        var from = long.Parse((string?)question["min_mod_revision"] ?? "0", System.Globalization.CultureInfo.InvariantCulture);
        _askedFrom.Add(from);
        _clock.Advance(_answerTakes);
        if (_refuses) return Results.StatusCode(403);
        var written = Enumerable.Range(1, Keys).Where(revision => revision >= from)
            .Select(revision => new { key = Encoding.ASCII.GetBytes($"p/k/{revision:d2}"), mod_revision = revision });
        return Results.Json(new { header = new { revision = _revision }, kvs = written, count = Keys });
    }
}
