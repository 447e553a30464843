using System.Collections.Concurrent;
using System.Text.Json.Nodes;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;

namespace ActiveActive.Tests.Deployment;

/// <summary>Receives alerts from Alertmanager at <c>/page</c> and <c>/ticket</c>.</summary>
internal sealed class AlertInbox : IAsyncDisposable
{
    private readonly WebApplication _app = StubServer.Create();
    private readonly ConcurrentDictionary<(string Receiver, string Alert), JsonNode> _told = new();

    private AlertInbox() => _app.MapPost("/{receiver}", async (string receiver, HttpRequest request) =>
    {
        var message = (await JsonNode.ParseAsync(request.Body))!;
        foreach (var alert in message["alerts"]!.AsArray().Where(a => (string?)a!["status"] == "firing"))
            _told.TryAdd((receiver, (string)alert!["labels"]!["alertname"]!), alert);
    });

    /// <summary>Its address.</summary>
    public string Address => _app.Urls.Single();

    /// <summary>The first notification of each alert that fired.</summary>
    public IReadOnlyDictionary<(string Receiver, string Alert), JsonNode> Told => _told;

    public static async Task<AlertInbox> StartAsync()
    {
        var inbox = new AlertInbox();
        await inbox._app.StartAsync(TestContext.Current.CancellationToken);
        return inbox;
    }

    /// <summary>Waits until an alert has fired at a receiver, and returns it.</summary>
    public async Task<JsonNode> ReceivedAsync(string receiver, string alert)
    {
        await Until.TrueAsync($"{alert} at /{receiver}", () => _told.ContainsKey((receiver, alert)));
        return _told[(receiver, alert)];
    }

    public ValueTask DisposeAsync() => _app.DisposeAsync();
}
