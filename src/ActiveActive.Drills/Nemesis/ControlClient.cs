using System.Net;
using System.Net.Http.Headers;
using System.Net.Http.Json;
using System.Net.Sockets;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using ActiveActive.Drills.Clients;
using ActiveActive.Drills.Runs;
using ActiveActive.World;

namespace ActiveActive.Drills.Nemesis;

/// <summary>The control endpoint of a local world. The launcher serves it, so it answers while gateways are down.</summary>
/// <param name="url">The endpoint.</param>
/// <param name="key">Supplies the key for each call.</param>
/// <param name="timeout">How long a call may take.</param>
/// <remarks>Answers are bounded in size and time. Thread-safe.</remarks>
internal sealed class ControlClient(Uri url, Func<string> key, TimeSpan timeout) : IDisposable
{
    private const int MaxAnswerBytes = 4 * 1024 * 1024;

    private readonly HttpClient _http = new(new SocketsHttpHandler { AllowAutoRedirect = false, UseProxy = false, UseCookies = false })
    {
        BaseAddress = url,
        Timeout = timeout,
        MaxResponseContentBufferSize = MaxAnswerBytes,
    };

    /// <summary>What runs where.</summary>
    /// <exception cref="JsonException">The endpoint answered something else.</exception>
    public Task<WorldDocument> GetWorldAsync(CancellationToken cancellationToken) =>
        GetAsync("world", WorldJson.Default.WorldDocument, cancellationToken);

    /// <summary>Faults, active and over.</summary>
    /// <exception cref="JsonException">The endpoint answered something else.</exception>
    public Task<IReadOnlyList<FaultStatus>> GetFaultsAsync(CancellationToken cancellationToken) =>
        GetAsync("faults", WorldJson.Default.IReadOnlyListFaultStatus, cancellationToken);

    /// <summary>Processes that exited on their own.</summary>
    /// <exception cref="JsonException">The endpoint answered something else.</exception>
    public Task<IReadOnlyList<EndedProcess>> GetEndedAsync(CancellationToken cancellationToken) =>
        GetAsync("ended", EndedJson.Default.IReadOnlyListEndedProcess, cancellationToken);

    /// <summary>Begins a fault.</summary>
    /// <returns>Why it could not start; null if it started.</returns>
    public async Task<string?> InjectAsync(FaultRequest fault, CancellationToken cancellationToken)
    {
        var answer = await SendAsync(HttpMethod.Post, "faults", fault, cancellationToken);
        if (!answer.IsSuccess) return $"{(int)answer.Status} {Encoding.UTF8.GetString(answer.Body)}";
        var status = JsonSerializer.Deserialize(answer.Body, WorldJson.Default.FaultStatus)!;
        return status.State == "failed" ? $"failed: {status.Detail}" : null;
    }

    /// <summary>Ends every fault that is active.</summary>
    /// <exception cref="SiteUnavailableException">The endpoint refused to end one.</exception>
    public async Task HealAsync(CancellationToken cancellationToken)
    {
        foreach (var fault in (await GetFaultsAsync(cancellationToken)).Where(f => f.State == "active"))
            if (await SendAsync(HttpMethod.Delete, $"faults/{fault.Id}", null, cancellationToken) is { IsSuccess: false } refused)
                throw new SiteUnavailableException(
                    $"the control endpoint of the local world answered {(int)refused.Status} to the end of fault {fault.Id}.");
    }

    /// <summary>Sends a command and returns the raw response.</summary>
    /// <exception cref="SiteUnavailableException">The endpoint could not be reached: nothing was sent.</exception>
    /// <exception cref="OutcomeUnknownException">The command was sent and not answered.</exception>
    public async Task<ControlAnswer> SendAsync(HttpMethod method, string path, FaultRequest? body, CancellationToken cancellationToken)
    {
        using var request = new HttpRequestMessage(method, path)
        {
            Content = body is null ? EmptyBody.For(method) : JsonContent.Create(body, WorldJson.Default.FaultRequest),
            Headers = { Authorization = new AuthenticationHeaderValue("Bearer", key()) },
        };
        try
        {
            using var response = await _http.SendAsync(request, cancellationToken);
            return new ControlAnswer(
                response.StatusCode, response.Content.Headers.ContentType?.MediaType,
                await response.Content.ReadAsByteArrayAsync(cancellationToken));
        }
        catch (HttpRequestException error)
            when (error.HttpRequestError is HttpRequestError.ConnectionError or HttpRequestError.NameResolutionError)
        {
            throw new SiteUnavailableException("the control endpoint of the local world cannot be reached.", error);
        }
        catch (Exception error)
            when (error is HttpRequestException or SocketException or JsonException
                || (error is OperationCanceledException && !cancellationToken.IsCancellationRequested))
        {
            throw new OutcomeUnknownException("the control endpoint of the local world did not answer.", error);
        }
    }

    /// <inheritdoc/>
    public void Dispose() => _http.Dispose();

    private async Task<T> GetAsync<T>(string path, JsonTypeInfo<T> json, CancellationToken cancellationToken)
    {
        var answer = await SendAsync(HttpMethod.Get, path, null, cancellationToken);
        return answer.IsSuccess
            ? JsonSerializer.Deserialize(answer.Body, json) ?? throw new JsonException("the answer is empty")
            : throw new SiteUnavailableException($"the control endpoint of the local world answered {(int)answer.Status} to GET /{path}.");
    }
}

/// <summary>An answer of the control endpoint.</summary>
/// <param name="Status">Its status.</param>
/// <param name="MediaType">Its media type; null without a body.</param>
/// <param name="Body">Its body.</param>
internal sealed record ControlAnswer(HttpStatusCode Status, string? MediaType, byte[] Body)
{
    /// <summary>True when the command was carried out.</summary>
    public bool IsSuccess => (int)Status is >= 200 and < 300;
}
