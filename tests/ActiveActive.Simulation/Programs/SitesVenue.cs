using ActiveActive.Simulation.Judging;
using ActiveActive.Testing;

namespace ActiveActive.Simulation.Programs;

/// <summary>The product in two sites. Each lane has two ownership groups, so a handover touches one program only.</summary>
/// <remarks>A restart touches all, and is slow. So it waits until every program that is inside has asked for it, and serves them at
/// once.</remarks>
internal sealed class SitesVenue(TwoSites sites, TimeSpan patience) : IVenue
{
    public const int Lanes = 32;
    private const int Groups = 2 * Lanes;

    private readonly Lock _gate = new();
    private readonly List<(Func<Task> Calls, TaskCompletionSource Done)> _waiting = [];
    private Task _restart = Task.CompletedTask;
    private int _inside;
    private int _runs;

    public static async Task<SitesVenue> StartAsync(JudgeOptions options, Runs runs) => new(
        await JudgedSites.StartAsync(
            options, Groups, isPatient: true, runs,
            silo => Listener.AddProviders(silo).AddMemoryGrainStorage(UnchangedGrain.Provider)
                .Configure<SharingOptions>(o => o.Default = SharingMode.Strong)),
        options.Patience);

    public async Task<GrainId[]> EnterAsync(int lane, StateKind kind)
    {
        Task restart;
        lock (_gate)
        {
            _inside++;
            restart = _restart;
        }

        await restart;
        if (kind.IsStrong())
            await Task.WhenAll(sites.MoveAsync(2 * lane, sites.A, patience), sites.MoveAsync((2 * lane) + 1, sites.A, patience));
        var run = Interlocked.Increment(ref _runs);
        // The first and the last grain share a group.
        return [.. Enumerable.Range(0, Statement.Grains)
            .Select(grain => JudgedSites.GrainIn((2 * lane) + (grain % 2), Groups, $"{ScriptedGrain.Prefix}{kind}", $"{run}/{grain}"))];
    }

    public void Leave()
    {
        lock (_gate)
        {
            _inside--;
            RestartIfAllWait();
        }
    }

    public IGrainFactory Grains(bool inB) => (inB ? sites.B : sites.A).Grains;

    public async Task HandOverAsync(Run run, int grain, Func<Task> calls)
    {
        var group = StrongGroups.Of(run.Grains[grain], Groups).Value;
        var to = sites.A.Serves(group) ? sites.B : sites.A;
        await Task.WhenAll(calls(), sites.MoveAsync(group, to, patience));
    }

    public Task RestartAsync(Run run, Func<Task> calls)
    {
        var done = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        lock (_gate)
        {
            _waiting.Add((calls, done));
            RestartIfAllWait();
        }

        return done.Task;
    }

    public ValueTask DisposeAsync() => sites.DisposeAsync();

    private void RestartIfAllWait()
    {
        if (_waiting.Count == 0 || _waiting.Count < _inside) return;
        var waiting = _waiting.ToArray();
        _waiting.Clear();
        _restart = Task.Run(async () =>
        {
            var calls = Array.ConvertAll(waiting, program => program.Calls());
            var restart = RestartAsync();
            foreach (var (program, own) in waiting.Zip(calls))
                Task.WhenAll(restart, own).ContinueWith(program.Done.SetFromTask, TaskScheduler.Default).Ignore();
            await restart;
        });
    }

    private async Task RestartAsync()
    {
        await sites.A.StopAsync();
        await sites.A.StartAsync();
    }
}
