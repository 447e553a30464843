using System.Text.Json;
using System.Text.Json.Serialization;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Diagnostics.HealthChecks;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace ActiveActive.Operations;

/// <summary>The endpoints every process serves.</summary>
public static class OperationsEndpoints
{
    /// <summary>
    /// Maps <c>/healthz</c> (the process runs; checks nothing else, so a supervisor does not restart it for a neighbour's failure),
    /// <c>/readyz</c> (every registered health check passes; 503 with the reasons otherwise) and <c>/metrics</c> (Prometheus text format).
    /// They need no key. Requires <see cref="OperationsTelemetry.AddOperations"/>.
    /// </summary>
    /// <param name="endpoints">Where to map them.</param>
    /// <returns>All three, e.g. to bind them to one listener.</returns>
    public static IEndpointConventionBuilder MapOperations(this IEndpointRouteBuilder endpoints) => endpoints.MapOperations(metrics: true);

    /// <summary>The same, with or without <c>/metrics</c>, and with some of the health checks.</summary>
    internal static IEndpointConventionBuilder MapOperations(
        this IEndpointRouteBuilder endpoints, bool metrics, Func<HealthCheckRegistration, bool>? checks = null)
    {
        var group = endpoints.MapGroup(string.Empty);
        group.MapMethods(
            "/healthz", [HttpMethods.Get, HttpMethods.Head], () => Results.Json(HealthReply.Alive, HealthReplyJson.Default.HealthReply));
        group.MapHealthChecks("/readyz", new HealthCheckOptions { Predicate = checks, ResponseWriter = WriteReadiness });
        if (metrics) group.MapPrometheusScrapingEndpoint("/metrics");
        return group.AllowWithoutKey();
    }

    private static Task WriteReadiness(HttpContext context, HealthReport report)
    {
        var reasons = report.Entries.Where(e => e.Value.Status != HealthStatus.Healthy)
            .Select(e => new HealthReason(e.Key, Secrets.Mask(e.Value.Description ?? e.Value.Exception?.Message ?? "failed"))).ToArray();
        var reply = new HealthReply(report.Status == HealthStatus.Healthy ? "ready" : "unready", reasons);
        return context.Response.WriteAsJsonAsync(reply, HealthReplyJson.Default.HealthReply, cancellationToken: context.RequestAborted);
    }
}

/// <summary>Body of <c>/healthz</c> and <c>/readyz</c>.</summary>
/// <param name="Status"><c>alive</c>, <c>ready</c> or <c>unready</c>.</param>
/// <param name="Reasons">The checks that do not pass; empty when all do.</param>
public sealed record HealthReply(string Status, IReadOnlyList<HealthReason> Reasons)
{
    internal static HealthReply Alive { get; } = new("alive", []);
}

/// <summary>Serializer contract of <see cref="HealthReply"/>: camel case.</summary>
[JsonSourceGenerationOptions(JsonSerializerDefaults.Web)]
[JsonSerializable(typeof(HealthReply))]
public sealed partial class HealthReplyJson : JsonSerializerContext;

/// <summary>Why a process is not ready.</summary>
/// <param name="Check">Name of the check, e.g. <c>store</c>.</param>
/// <param name="Reason">What it found.</param>
public sealed record HealthReason(string Check, string Reason);
