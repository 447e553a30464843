using System.Net.Http.Json;
using System.Text.Json.Nodes;
using ActiveActive.WorldTests.Harness;

namespace ActiveActive.WorldTests.Ported;

/// <summary>
/// A world for an application migrated from plain Orleans (<c>tests/Ported</c>): one silo per site, with routes that call its grains.
/// </summary>
/// <remarks>Anti-entropy runs once a day, so that it cannot mask blocked replication.</remarks>
public sealed class PortedWorld() : SmallWorld("Ported", "Replication:ComparePeriod=1.00:00:00", "Sharing:Default=SiteLocal")
{
    /// <summary>The sites.</summary>
    internal static readonly string[] Sites = ["a", "b"];

    /// <summary>Calls a route of the application in the silo of a site.</summary>
    internal async Task<PortedAnswer> CallAsync(string site, HttpMethod method, string path)
    {
        var silo = Access.World.Silos.Single(s => s.Site == site);
        using var request = new HttpRequestMessage(method, $"{silo.OperationsUrl}/ported/{path}");
        using var response = await Access.Http.SendAsync(request, TestContext.Current.CancellationToken);
        var text = await response.Content.ReadAsStringAsync(TestContext.Current.CancellationToken);
        var isJson = response.Content.Headers.ContentType?.MediaType == "application/json";
        return new PortedAnswer($"{method} {path} at site {site}", response.IsSuccessStatusCode, isJson ? JsonNode.Parse(text) : text);
    }

    /// <summary>Waits until a call answers as expected.</summary>
    internal Task UntilAsync(string site, string path, Func<JsonNode?, bool> isExpected) => Until.HoldsAsync(
        $"{path} at site {site}", async () =>
        {
            var answer = await CallAsync(site, HttpMethod.Get, path);
            return answer.IsSuccess && isExpected(answer.Body) ? null : answer.ToString();
        });
}

/// <summary>What a call of the application came to.</summary>
/// <param name="Call">The call, for failures of tests.</param>
/// <param name="IsSuccess">Whether the grain answered; else it is told what its caller got.</param>
/// <param name="Body">The answer or the failure; null when the call answers nothing.</param>
internal sealed record PortedAnswer(string Call, bool IsSuccess, JsonNode? Body)
{
    /// <summary>The answer; a failure fails the test.</summary>
    public JsonNode Value
    {
        get
        {
            Assert.True(IsSuccess, ToString());
            return Body!;
        }
    }

    /// <summary>The exception that the caller got: its type, what it says of the effect, and its message.</summary>
    public (string? Type, string? Outcome, string Message) Failure
    {
        get
        {
            Assert.False(IsSuccess, ToString());
            return ((string?)Body!["type"], (string?)Body["outcome"], (string)Body["message"]!);
        }
    }

    /// <inheritdoc/>
    public override string ToString() => $"{Call}: {Body?.ToJsonString() ?? "no answer"}";
}

/// <summary>Tests that share <see cref="PortedWorld"/>.</summary>
[CollectionDefinition(Name, DisableParallelization = true)]
public sealed class PortedWorldTests : ICollectionFixture<PortedWorld>
{
    public const string Name = "a world around an application that moved in";
}
