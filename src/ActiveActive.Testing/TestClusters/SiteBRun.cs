using System.Diagnostics.CodeAnalysis;
using Microsoft.Extensions.Hosting;

namespace ActiveActive.Testing;

/// <summary>One run of the site beside a test cluster. It starts while the cluster does, which may wait for it. Thread-safe.</summary>
/// <param name="before">What has to end before its first silo starts.</param>
[SuppressMessage("Design", "CA1001", Justification = "StopAsync disposes of it.")]
internal sealed class SiteBRun(Task before)
{
    private readonly CancellationTokenSource _stopping = new();
    private readonly Lock _gate = new();
    private readonly List<Task<IHost>> _starts = [];
    private Task? _moves;

    /// <summary>The services of the silos that have started.</summary>
    public IServiceProvider[] Running => [.. Starts.Where(start => start.IsCompletedSuccessfully).Select(start => start.Result.Services)];

    private Task<IHost>[] Starts
    {
        get
        {
            lock (_gate) return [.. _starts];
        }
    }

    /// <summary>Starts silos until it has so many.</summary>
    /// <param name="silos">How many.</param>
    /// <param name="build">Builds the silo of a name.</param>
    public void GrowTo(int silos, Func<string, IHost> build)
    {
        lock (_gate)
            while (_starts.Count < silos)
                _starts.Add(StartAsync($"b-{_starts.Count + 1}", build));
    }

    /// <summary>Completes once all its silos run.</summary>
    public Task WhenStartedAsync() => Task.WhenAll(Starts);

    /// <summary>Runs the moves of ownership until it stops. Safe to call again.</summary>
    public void BeginMoves(Func<CancellationToken, Task> move)
    {
        lock (_gate) _moves ??= move(_stopping.Token);
    }

    /// <param name="cancellationToken">If it is cancelled, the silos are killed.</param>
    public async Task StopAsync(CancellationToken cancellationToken)
    {
        await _stopping.CancelAsync().ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        await Task.WhenAll(WhenStartedAsync(), _moves ?? Task.CompletedTask).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _stopping.Dispose();
        await Task.WhenAll(Starts.Where(start => start.IsCompletedSuccessfully).Select(start => EndAsync(start.Result, cancellationToken)))
            .ConfigureAwait(false);
    }

    private static async Task EndAsync(IHost host, CancellationToken cancellationToken)
    {
        await host.StopAsync(cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await ((IAsyncDisposable)host).DisposeAsync().AsTask().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private async Task<IHost> StartAsync(string name, Func<string, IHost> build)
    {
        await before.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        var host = build(name);
        try
        {
            await host.StartAsync(_stopping.Token).ConfigureAwait(false);
            return host;
        }
        catch
        {
            await EndAsync(host, new CancellationToken(canceled: true)).ConfigureAwait(false);
            throw;
        }
    }
}
