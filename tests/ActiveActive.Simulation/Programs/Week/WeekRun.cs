using System.Collections.Concurrent;
using System.Diagnostics;
using ActiveActive.Simulation.Judging;

namespace ActiveActive.Simulation.Programs;

/// <summary>Runs one week at one venue, and counts every piece of work. It sends each call once.</summary>
/// <param name="venue">Where.</param>
/// <param name="patience">After so long without a further piece, the rest count as lost.</param>
internal sealed class WeekRun(IWeekVenue venue, TimeSpan patience)
{
    private readonly ConcurrentDictionary<string, Finding> _faults = [];

    public static bool IsDay(string key) => !key.Contains('/', StringComparison.Ordinal);

    /// <returns>What went wrong, by the key of the grain or the name of the day.</returns>
    public async Task<IReadOnlyDictionary<string, Finding>> RunAsync(Tree<Chore> week)
    {
        foreach (var (number, day) in week.Children.Index())
        {
            var (name, kind) = ($"{Tree<Chore>.Root}.{number}", day.Value.Kind);
            Job[] jobs = [.. day.Children.SelectMany((chore, i) =>
                Enumerable.Range(0, chore.Value.Grains)
                    .Select(grain => new Job($"{name}.{i}/{grain}", kind, chore.Value, IsHashed: grain % 2 == 1)))];
            try
            {
                await RunDayAsync(kind, jobs, day.Children.Select(chore => chore.Value).Where(chore => chore.IsStall));
                if (venue.HarmOf(kind) is { } harm) _faults[name] = new($"{kind}: {harm}", name);
            }
            catch (Exception error)
            {
                _faults[name] = new($"{kind}: the day cannot be run", error.Message);
                break;
            }
        }

        return _faults;
    }

    private async Task RunDayAsync(ChoreKind day, Job[] jobs, IEnumerable<Chore> stalls)
    {
        var stopping = await venue.BeginAsync(day);

        // What is kept in memory has to be there first. All other work races with what happens to the silos.
        var isKept = jobs.ToLookup(job => job.Chore.Kind is ChoreKind.Saves or ChoreKind.Workers or ChoreKind.Fields);
        await StartAllAsync(isKept[true]);
        await Task.WhenAll([StartAllAsync(isKept[false]), venue.DisturbAsync(day), .. stalls.Select(StallAsync)]);
        await CountAsync(jobs);

        Task StartAllAsync(IEnumerable<Job> some) => Task.WhenAll(some.Select(job => WatchAsync(job, StartAsync(job, stopping))));
    }

    private Task StallAsync(Chore stall)
    {
        // On a thread of its own, since a timer would wait for the pool.
        var length = TimeSpan.FromSeconds(stall.Pieces);
        var over = Task.Factory.StartNew(() => Thread.Sleep(length), default, TaskCreationOptions.LongRunning, TaskScheduler.Default);
        return stall.Kind == ChoreKind.SlowThreads
            ? Task.WhenAll(Enumerable.Range(0, 40).Select(_ => Task.Run(() => ((IAsyncResult)over).AsyncWaitHandle.WaitOne())))
            : venue.StallAsync(stall, over);
    }

    private Task StartAsync(Job job, IGrainFactory? stopping)
    {
        var (chore, grain, pieces) = (job.Chore, venue.Front.GetGrain<IChoreGrain>(job.Grain), Enumerable.Range(0, job.Chore.Pieces));
        return chore.Kind switch
        {
            ChoreKind.OneWayCalls => Task.WhenAll(pieces.Select(piece => grain.TellAsync(chore, piece))),
            ChoreKind.Timers or ChoreKind.Reminders or ChoreKind.SlowReminders => grain.PlanAsync(chore),
            ChoreKind.Workers => (stopping ?? venue.Front).GetGrain<IChoreWorker>($"{job.Grain}").KeepAsync(chore, stopping is not null),
            ChoreKind.StreamBatches => venue.Front.GetStreamProvider(Listener.Streams)
                .GetStream<(Chore, int)>(StreamId.Create($"{job.Grain.Type}", job.Key))
                .OnNextBatchAsync([.. pieces.Select(piece => (chore, piece))]),
            ChoreKind.NewClass or ChoreKind.NewVersion => venue.Updated.GetGrain<IChoreGrain>(job.Grain).DoAsync(chore, 0),
            _ => grain.DoAsync(chore, 0),
        };
    }

    private async Task CountAsync(Job[] jobs)
    {
        for (var (quiet, before) = (Stopwatch.StartNew(), 0); quiet.Elapsed < patience; await Task.Delay(300))
        {
            if (Array.FindAll(jobs, job => job.Lacking > 0 && !_faults.ContainsKey(job.Key)) is not [_, ..] open) break;
            await ReadAsync(open);
            var done = jobs.Sum(job => job.Done.Length);
            if (done > before) quiet.Restart();
            before = done;
        }

        // Once more, for what was repeated meanwhile.
        await ReadAsync(jobs.Where(job => !_faults.ContainsKey(job.Key)));
        foreach (var job in jobs.Where(job => job.Lacking > 0 || job.Done.Length > job.Chore.Pieces))
            Fail(job, job.Lacking > 0 ? "work is lost" : "work is done twice", $"{job.Done.Length} of {job.Chore.Pieces} pieces");
    }

    private Task ReadAsync(IEnumerable<Job> jobs)
    {
        return Task.WhenAll(jobs.Select(job => WatchAsync(job, ReadOneAsync(job))));

        async Task ReadOneAsync(Job job) => job.Done = await venue.Front.GetGrain<IChoreGrain>(job.Grain).ReadAsync();
    }

    private async Task WatchAsync(Job job, Task call)
    {
        try
        {
            await call;
        }
        catch (Exception error)
        {
            Fail(job, $"a call fails with {error.GetBaseException().GetType().Name}", error.GetBaseException().Message);
        }
    }

    private void Fail(Job job, string how, string detail) =>
        _faults.TryAdd(job.Key, new($"{job.Day}, {job.Chore.Kind}: {how}", $"{job.Key}: {detail}"));

    /// <summary>One grain's part in a chore.</summary>
    private sealed record Job(string Key, ChoreKind Day, Chore Chore, bool IsHashed)
    {
        public GrainId Grain =>
            GrainId.Create(Chore.Kind == ChoreKind.NewClass ? ChoreGrain.New : IsHashed ? ChoreGrain.Hashed : ChoreGrain.Usual, Key);

        public int[] Done { get; set; } = [];

        public int Lacking => Chore.Pieces - Done.Distinct().Count();
    }
}
