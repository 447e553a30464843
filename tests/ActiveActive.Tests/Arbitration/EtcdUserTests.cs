using System.Collections.Concurrent;
using ActiveActive.Arbitration;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Time.Testing;

namespace ActiveActive.Tests.Arbitration;

/// <summary>
/// Since 3.5.28, etcd lets only the root role compact. A client without it keeps working, keeps its token, and warns of the consequences.
/// </summary>
public sealed class EtcdUserTests : IAsyncLifetime
{
    private static readonly TimeSpan KeepHistory = TimeSpan.FromMinutes(10);

    private readonly ConcurrentQueue<string> _asked = new();
    private readonly TestLog _log = new();
    private readonly FakeTimeProvider _clock = new();
    private WebApplication _etcd = null!;

    public async ValueTask InitializeAsync()
    {
        _etcd = StubServer.Create();
        _etcd.MapPost("/v3/{*call}", (string call, HttpRequest request) =>
        {
            _asked.Enqueue(call);
            return (call, request.Headers.Authorization.ToString()) switch
            {
                ("auth/authenticate", _) => Results.Text("""{"token":"t1"}"""),
                ("kv/range", "t1") => Results.Text("""{"header":{"revision":"7"}}"""),
                ("kv/compaction", "t1") => Results.Text("""{"code":7,"message":"etcdserver: permission denied"}""", statusCode: 403),
                _ => Results.Text("""{"code":16,"message":"etcdserver: invalid auth token"}""", statusCode: 401),
            };
        });
        await _etcd.StartAsync();
    }

    public async ValueTask DisposeAsync()
    {
        await _etcd.DisposeAsync();
        _log.Dispose();
    }

    [Fact]
    public async Task Compaction_UserMayNot_IsToldEachTimeItIsDueAndNothingElseSuffers()
    {
        using var arbiter = new EtcdArbiter(
            new EtcdArbiterOptions
            {
                Endpoints = [new Uri(_etcd.Urls.Single())], UserName = "silo", Password = "x", KeepHistory = KeepHistory,
            },
            _clock, _log.For<EtcdArbiter>());

        for (var due = 0; due < 3; due++)
        {
            for (var i = 0; i < 5; i++) Assert.True((await arbiter.ListAsync("a", TestContext.Current.CancellationToken)).IsAvailable);
            await Until.TrueAsync($"{due} refusals to be logged", () => _log.Lines.Count >= due);
            _clock.Advance(KeepHistory);
        }

        Assert.Equal((1, 2), (_asked.Count(a => a == "auth/authenticate"), _asked.Count(a => a == "kv/compaction")));
        Assert.All(_log.Lines, line => Assert.Contains("'silo' may not compact", line, StringComparison.Ordinal));
    }
}
