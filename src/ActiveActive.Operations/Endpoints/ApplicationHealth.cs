using ActiveActive.Operations.Web;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;

namespace ActiveActive.Operations;

/// <summary>
/// Tells gateways when the application is stopping, or one of its own health checks fails, so that they prefer other servers. They ask with
/// each request, and so need no route of the application. Thread-safe.
/// </summary>
/// <param name="checks">Null if the application has none.</param>
/// <param name="time">Its clock.</param>
/// <param name="hostStopping">Cancelled when its host begins to stop.</param>
internal sealed class ApplicationHealth(HealthCheckService? checks, TimeProvider time, CancellationToken hostStopping)
    : IStartupFilter, IDisposable
{
    /// <summary>Carries the question, and the answer of a server that is not well.</summary>
    public const string Header = "ActiveActive-Health";

    /// <summary>Asks not to serve the request if a check fails: the gateway can send it elsewhere.</summary>
    public const string Decline = "decline";

    /// <summary>Asks to serve it anyway.</summary>
    public const string Report = "report";

    /// <summary>Asks for the answer alone. The application never sees the request.</summary>
    public const string Probe = "probe";

    /// <summary>Answers that the application has not seen the request.</summary>
    public const string Declined = "declined";

    /// <summary>Answers that it has served the request, although a check fails.</summary>
    public const string Failing = "failing";

    /// <summary>The pause between two runs of the checks, and how long one may take.</summary>
    public static readonly TimeSpan Period = TimeSpan.FromSeconds(10);

    /// <summary>How long the first requests wait for the first run.</summary>
    private static readonly TimeSpan FirstWait = TimeSpan.FromSeconds(1);

    private readonly CancellationTokenSource _stopping = new();
    private readonly TaskCompletionSource _known = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private int _isWatching;
    private volatile bool _isFailing;

    public static void AddTo(IServiceCollection services) => services.AddSingleton<IStartupFilter>(provider => new ApplicationHealth(
        provider.GetRequiredService<IOptions<HealthCheckServiceOptions>>().Value.Registrations.Any(IsApplications)
            ? provider.GetService<HealthCheckService>() : null,
        provider.GetService<TimeProvider>() ?? TimeProvider.System,
        provider.GetService<IHostApplicationLifetime>()?.ApplicationStopping ?? default));

    public static bool IsApplications(HealthCheckRegistration check) => !check.Tags.Contains(OwnHealthChecks.Tag);

    /// <inheritdoc/>
    public Action<IApplicationBuilder> Configure(Action<IApplicationBuilder> next) => app => next(app.Use(application => context =>
    {
        var isAsked = context.Request.Headers.Remove(Header, out var question);
        if (question == Probe) return AnswerProbeAsync(context);
        // SignalR ends its connections only as the stop begins, and a silo listens until it has handed over. A client that came back
        // meanwhile would hold up the stop until its limit.
        if (hostStopping.IsCancellationRequested && (question == Decline || MayOpenConnection(context))) return DeclineAsync(context);
        return isAsked && checks is not null ? AnswerAsync(context, mayDecline: question == Decline, application) : application(context);
    }));

    /// <inheritdoc/>
    public void Dispose() => _stopping.Cancel();

    /// <summary>A client with WebSockets may skip the negotiation.</summary>
    private static bool MayOpenConnection(HttpContext context) =>
        Negotiation.MayBe(context.Request) || context.Request.Headers.Upgrade.Count > 0 || HttpMethods.IsConnect(context.Request.Method);

    private static Task DeclineAsync(HttpContext context)
    {
        context.Response.Headers[Header] = Declined;
        context.Response.StatusCode = StatusCodes.Status503ServiceUnavailable;
        return Task.CompletedTask;
    }

    private Task AnswerProbeAsync(HttpContext context) => hostStopping.IsCancellationRequested ? DeclineAsync(context)
        : checks is null ? Task.CompletedTask : AnswerAsync(context, mayDecline: true, _ => Task.CompletedTask);

    private async Task AnswerAsync(HttpContext context, bool mayDecline, RequestDelegate application)
    {
        if (!_known.Task.IsCompleted) await BeginWatchingAsync();
        var isFailing = _isFailing;
        if (isFailing) context.Response.Headers[Header] = Failing;
        await (isFailing && mayDecline ? DeclineAsync(context) : application(context));
    }

    /// <summary>Only once a gateway has asked: without one, nobody has a use for the checks' results.</summary>
    private async Task BeginWatchingAsync()
    {
        if (Interlocked.Exchange(ref _isWatching, 1) == 0)
            using (ExecutionContext.SuppressFlow())
                _ = Task.Run(WatchAsync);
        await _known.Task.WaitAsync(FirstWait, time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private async Task WatchAsync()
    {
        while (!_stopping.IsCancellationRequested)
        {
            using var limit = new CancellationTokenSource(Period, time);
            var run = checks!.CheckHealthAsync(IsApplications, limit.Token).WaitAsync(limit.Token);
            await ((Task)run).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            _isFailing = !run.IsCompletedSuccessfully || (await run).Status == HealthStatus.Unhealthy;
            var pause = Task.Delay(Period, time, _stopping.Token);
            _known.TrySetResult();
            await pause.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }
}
