using ActiveActive.Benchmarks.Method;
using static System.FormattableString;

namespace ActiveActive.Benchmarks.Application;

/// <summary>What a team pays for moving in: the same unchanged grains on plain Orleans and in two sites, in turns.</summary>
/// <param name="options">Rounds and slices.</param>
/// <param name="progress">Told what happens.</param>
internal sealed class ApplicationBenchmark(BenchmarkOptions options, Action<string> progress) : IDisposable
{
    private readonly List<ApplicationSystem> _systems = [];

    /// <param name="workloads">What to measure.</param>
    /// <param name="builds">Folders of earlier builds of the silo, to compare with in place of plain Orleans.</param>
    /// <returns>Whether every workload's run was valid.</returns>
    public async Task<bool> RunAsync(IEnumerable<Workload> workloads, string[] builds)
    {
        var report = new ApplicationReport();
        foreach (var workload in workloads)
        {
            // New processes for each: collecting an earlier workload's grains would make single slices several times as costly.
            var baselines = await StartAsync(workload, builds);
            await MeasureAsync(workload, baselines, report);
            Dispose();
        }

        await report.WriteAsync(options.Folder);
        return report.IsValid;
    }

    public void Dispose()
    {
        foreach (var system in _systems) system.Dispose();
        _systems.Clear();
    }

    /// <returns>How many of the first systems the others are compared with.</returns>
    private async Task<int> StartAsync(Workload workload, string[] builds)
    {
        string[] related = [workload.IsOfCache ? "HasCache=true" : "Strong:Affinity=prefix:/", .. options.SiloSettings];
        foreach (var build in builds) await Add(build).StartSitesAsync(related, build);
        if (builds is [] && workload.IsOfCache)
        {
            await Add("Microsoft's Redis cache, two silos").StartPlainAsync(silos: 2);
        }
        else if (builds is [])
        {
            await Task.WhenAll(Add("plain, one silo").StartPlainAsync(silos: 1), Add("plain, two silos").StartPlainAsync(silos: 2));
            await Add("two sites, no rule").StartSitesAsync(options.SiloSettings);
        }

        await Add(workload.IsOfCache ? "two sites" : "two sites, affinity").StartSitesAsync(related);
        return builds is [] ? Math.Min(2, _systems.Count - 1) : builds.Length;

        ApplicationSystem Add(string name)
        {
            progress($"starts {name}");
            _systems.Add(new(name));
            return _systems[^1];
        }
    }

    private async Task MeasureAsync(Workload workload, int baselines, ApplicationReport report)
    {
        SystemMeter[] meters = [.. _systems.Select(system => new SystemMeter(system, workload, options.Slice))];
        foreach (var meter in meters)
        {
            progress($"{workload.Name}: warms up {meter.Name}");
            await meter.WarmUpAsync();
        }

        await Task.WhenAll(meters.Select(meter => meter.BeginAsync()));
        SystemMeter[] line = [.. meters, meters[0]];
        var (rounds, control) = (new List<Slice[]>(), new List<double>());
        foreach (var order in Turns.Of(line.Length, options.Pairs, control, new Random(options.Seed)))
        {
            var slices = new Slice[line.Length];
            foreach (var index in order) slices[index] = await line[index].RunAsync();
            rounds.Add(slices);
            control.Add(slices[^1].CpuMicrosecondsPerOperation / slices[0].CpuMicrosecondsPerOperation);
            progress(Invariant($"{workload.Name}: round {rounds.Count} of at least {options.Pairs}, control {control[^1]:0.00}"));
        }

        await Task.WhenAll(meters.Select(meter => meter.EndAsync()));
        report.Add(workload, [.. rounds], Interval.Of(control), meters, baselines);
    }
}
