using System.Net.Sockets;
using System.Text.Json;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace ActiveActive.Planning;

/// <summary>Runs the readiness probes from the launcher's plan.</summary>
internal sealed class ServesCheck(IReadOnlyList<PlannedProcess> processes) : IHealthCheck
{
    private const int LongestAnswer = 512;
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(2);
    private static readonly HttpClient Http = new(new SocketsHttpHandler { UseProxy = false });

    /// <inheritdoc/>
    public async Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken cancellationToken = default)
    {
        var answers = await Task.WhenAll(processes.Select(process => AskAsync(process, cancellationToken)));
        var missing = string.Join("; ", answers.OfType<string>());
        return missing.Length == 0 ? HealthCheckResult.Healthy() : new HealthCheckResult(context.Registration.FailureStatus, missing);
    }

    /// <returns>Null if it is ready; otherwise what is missing.</returns>
    private static async Task<string?> AskAsync(PlannedProcess process, CancellationToken cancellationToken)
    {
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        deadline.CancelAfter(Timeout);
        try
        {
            var question = process.Question!;
            var trouble = question.Address.Scheme == "http"
                ? await AskHttpAsync(question.Address, deadline.Token) : await AskSocketAsync(question, deadline.Token);
            return trouble is null ? null : $"{process.Name} {trouble}";
        }
        catch (Exception error) when (error is HttpRequestException or SocketException or IOException)
        {
            return $"{process.Name} does not listen";
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            return $"{process.Name} gives no answer within {Timeout.TotalSeconds:0} s";
        }
    }

    private static async Task<string?> AskHttpAsync(Uri address, CancellationToken cancellationToken)
    {
        using var response = await Http.GetAsync(address, cancellationToken);
        if (response.IsSuccessStatusCode) return null;
        return Reasons(await response.Content.ReadAsStringAsync(cancellationToken)) ?? $"answers {(int)response.StatusCode}";
    }

    /// <summary>Our hosts report what is missing.</summary>
    private static string? Reasons(string body)
    {
        try
        {
            using var reply = JsonDocument.Parse(body);
            var reasons = reply.RootElement.GetProperty("reasons").EnumerateArray();
            return "is not ready: " + string.Join(
                ", ", reasons.Select(reason => $"{reason.GetProperty("check")}: {reason.GetProperty("reason")}"));
        }
        catch (Exception error) when (error is JsonException or KeyNotFoundException or InvalidOperationException)
        {
            return null;
        }
    }

    private static async Task<string?> AskSocketAsync(PlannedQuestion question, CancellationToken cancellationToken)
    {
        using var client = new TcpClient();
        await client.ConnectAsync(question.Address.Host, question.Address.Port, cancellationToken);
        var stream = client.GetStream();
        await stream.WriteAsync(question.Sent, cancellationToken);
        var buffer = new byte[LongestAnswer];
        var count = await stream.ReadAsync(buffer, cancellationToken);
        var enough = count >= question.At + question.Expected.Length;
        return enough && buffer.AsSpan(question.At).StartsWith(question.Expected) ? null : question.Otherwise;
    }
}
