using ActiveActive.Silo.InMemory;
using ActiveActive.Simulation.Judging;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Orleans.Configuration;

namespace ActiveActive.Simulation.Programs;

/// <summary>One Orleans silo with memory storage, and nothing of this product.</summary>
internal sealed class PlainOrleans(IHost host, Runs runs) : IAsyncDisposable
{
    private int _runs;

    public IGrainFactory Grains { get; } = host.Services.GetRequiredService<IGrainFactory>();

    public static async Task<PlainOrleans> StartAsync(Runs runs)
    {
        using var ports = new ReservedPorts();
        var builder = Host.CreateEmptyApplicationBuilder(new HostApplicationBuilderSettings { DisableDefaults = true });
        builder.Services.AddSingleton(runs);
        builder.UseOrleans(silo => Listener.AddProviders(silo)
            .UseLocalhostClustering(ports.Take(), gatewayPort: 0)
            .AddMemoryGrainStorageAsDefault()
            .Configure<SiloMessagingOptions>(options => options.ResponseTimeout = TimeSpan.FromMinutes(5)));
        var host = builder.Build();
        await host.StartAsync();
        return new PlainOrleans(host, runs);
    }

    /// <summary>Grains that no run has used.</summary>
    public GrainId[] NewGrains(bool takeTurns)
    {
        var (type, run) = (takeTurns ? PlainGrain.TakingTurns : PlainGrain.Interleaving, Interlocked.Increment(ref _runs));
        return [.. Enumerable.Range(0, Statement.Grains).Select(grain => GrainId.Create(type, $"{run}/{grain}"))];
    }

    /// <summary>Runs the same program, with its turns, steps and deactivations in the order of the first run.</summary>
    /// <returns>What it saw here.</returns>
    public async Task<Journal> ReplayAsync(Run original, TimeSpan patience)
    {
        var replay = new Run(original.Program, NewGrains(original.Kind.TakesTurns()), original);
        runs.Add(replay);
        var at = "the start";
        try
        {
            await ConductAsync().WaitAsync(patience);
        }
        catch (TimeoutException)
        {
            replay.Journal.Fail("the replay", at, new TimeoutException("plain Orleans does not take this order."));
        }
        finally
        {
            runs.Remove(replay);
        }

        return replay.Journal;

        async Task ConductAsync()
        {
            Task[] calls = [.. original.Calls.Values.Where(call => call.Sender is not null)
                .Select(call => replay.SendAsync(Grains, call.Name, call.Sender!))];
            var waking = new Task[Statement.Grains];
            foreach (var entry in original.Journal.Entries)
            {
                at = $"{entry.Kind} of {entry.Name}";
                await FollowAsync(replay, entry, waking);
            }

            await Task.WhenAll(calls);
            await replay.Journal.Hearings.WhenCompleteAsync();
        }
    }

    public async ValueTask DisposeAsync()
    {
        await host.StopAsync();
        host.Dispose();
    }

    /// <summary>Makes one entry happen, and completes when it has.</summary>
    private Task FollowAsync(Run replay, Entry entry, Task[] waking)
    {
        var grain = entry.Turn.Grain;
        switch (entry.Kind, entry.Turn.Op)
        {
            case (EntryKind.Step, _):
                replay.Set(Signal.Allowed, entry.Name);
                return replay.When(Signal.Ended, $"step {entry.Name}");
            case (EntryKind.End, Op.OnActivate): return waking[grain];
            case (EntryKind.End, Op.OnDeactivate): return replay.Activations[grain]!.Deactivated;
            case (EntryKind.End, _): return replay.When(Signal.Ended, entry.Name);
            case (_, Op.OnActivate): waking[grain] = Grains.GetGrain<IScripted>(replay.Grains[grain]).WakeAsync(); break;
            case (_, Op.OnDeactivate): replay.DeactivateAsync(grain).Ignore(); break;
            case (_, Op.Timer): replay.Timers[entry.Name].Change(TimeSpan.Zero, Timeout.InfiniteTimeSpan); break;
            default: replay.Set(Signal.Allowed, entry.Name); break;
        }

        return replay.When(Signal.Begun, entry.Name);
    }
}
