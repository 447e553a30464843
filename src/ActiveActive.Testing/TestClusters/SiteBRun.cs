using System.Diagnostics.CodeAnalysis;
using Microsoft.Extensions.Hosting;

namespace ActiveActive.Testing;

/// <summary>One run of the site beside a test cluster. It starts while the cluster's first silo does, which may wait for it.</summary>
[SuppressMessage("Design", "CA1001", Justification = "StopAsync disposes of it.")]
internal sealed class SiteBRun
{
    private readonly CancellationTokenSource _stopping = new();
    private readonly Lock _gate = new();
    private IHost? _host;
    private Task? _moves;

    /// <param name="before">What has to end first.</param>
    /// <param name="build">Builds its silo.</param>
    public SiteBRun(Task before, Func<IHost> build) => Started = StartAsync(before, build);

    /// <summary>Gives the services of its silo, once that runs.</summary>
    public Task<IServiceProvider> Started { get; }

    /// <summary>The same without waiting; null until then.</summary>
    public IServiceProvider? Services => Started.IsCompletedSuccessfully ? _host!.Services : null;

    /// <summary>Runs the moves of ownership until it stops. Safe to call again.</summary>
    public void BeginMoves(Func<CancellationToken, Task> move)
    {
        lock (_gate) _moves ??= move(_stopping.Token);
    }

    /// <param name="cancellationToken">If it is cancelled, the silo is killed.</param>
    public async Task StopAsync(CancellationToken cancellationToken)
    {
        await _stopping.CancelAsync().ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        await Task.WhenAll(Started, _moves ?? Task.CompletedTask).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _stopping.Dispose();
        if (_host is null) return;
        await _host.StopAsync(Started.IsCompletedSuccessfully ? cancellationToken : new(canceled: true))
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await ((IAsyncDisposable)_host).DisposeAsync().AsTask().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private async Task<IServiceProvider> StartAsync(Task before, Func<IHost> build)
    {
        await before.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        _host = build();
        await _host.StartAsync(_stopping.Token).ConfigureAwait(false);
        return _host.Services;
    }
}
