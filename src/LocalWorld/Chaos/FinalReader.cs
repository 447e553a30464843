using System.Collections.Concurrent;
using ActiveActive.Client.Admin;
using ActiveActive.Drills.Checkers;
using ActiveActive.Drills.Histories;
using ActiveActive.Drills.Pacing;
using ActiveActive.Drills.Runs;

namespace ActiveActive.LocalWorld.Chaos;

/// <summary>After the clients have stopped, reads what the sites hold and what every available source returns for it.</summary>
/// <param name="admin">Fetches the stores' digests.</param>
/// <param name="callers">The gateway caller for each site.</param>
/// <param name="silos">A caller per silo; none if each caller represents its site and there is no other source.</param>
/// <param name="memoryAge">How long sites trust the memory of their grains.</param>
/// <param name="timeout">Of each wait.</param>
/// <param name="time">The clock.</param>
internal sealed class FinalReader(
    AdminClient admin, IReadOnlyDictionary<string, TestCaller> callers, IReadOnlyList<SiloCaller> silos, TimeSpan memoryAge,
    TimeSpan timeout, TimeProvider time)
{
    private const int AtOnce = 16;
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(300);

    /// <summary>Waits until the sites agree, asks gateways and silos, and reads every register through every site.</summary>
    /// <returns>The histories as a run without faults. Its header also says whether and when the sites agreed.</returns>
    public async Task<RecordedRun> SettleAsync(
        RunHeader header, HistoryRecorder strong, IReadOnlyList<ReplicatedOperation> history, CancellationToken cancellationToken)
    {
        var (unshipped, stored, after) = await AgreeAsync(history, cancellationToken);
        var reads = history.Select(o => new ReplicatedOperation
        {
            Client = "", Site = "", Key = o.Key,
            Action = o.Action is ReplicatedAction.AddNumber or ReplicatedAction.ReadNumber
            ? ReplicatedAction.ReadNumber : ReplicatedAction.ReadSet,
            Outcome = RecordedOutcome.Unknown, InvokedAt = 0, ReturnedAt = 0,
        }).DistinctBy(o => o.Key).ToArray();
        var answers = await AnswersAsync(reads, cancellationToken);
        await StrongClient.ReadAllAsync(strong, callers, AtOnce, new Polling(time, timeout, Pause), cancellationToken);
        header = header with
        {
            Unshipped = unshipped,
            ConvergedAfterSeconds = after?.TotalSeconds,
            Silos = silos.Count == 0 ? null : [.. silos.Select(silo => silo.Name)],
        };
        return new RecordedRun(header, strong.Operations, history, [.. stored.Select(state => WithAnswers(state, answers))], [])
        {
            Answers = answers,
        };
    }

    /// <summary>Waits until nothing is left to be shipped and the stores hold the same.</summary>
    /// <returns>What was not shipped in time (null: nothing), what the stores hold, and how long they took to converge (null if they did
    /// not).</returns>
    public async Task<(string? Unshipped, IReadOnlyList<SiteState> Stored, TimeSpan? After)> AgreeAsync(
        IReadOnlyList<ReplicatedOperation> history, CancellationToken cancellationToken)
    {
        var polling = new Polling(time, timeout, Pause);
        var unshipped = await polling.WhileAsync(() => UnshippedAsync(cancellationToken), cancellationToken);
        var keys = history.Select(o => o.Key).ToHashSet(StringComparer.Ordinal);
        var stored = await polling.UntilAsync(
            () => Task.WhenAll(callers.Keys.Select(site => StoredAsync(site, keys, polling, cancellationToken))), AreSame,
            cancellationToken);
        return (unshipped, stored, AreSame(stored) ? polling.Elapsed : null);

        static bool AreSame(SiteState[] states) => states.Skip(1).All(s => StatesIdentical.Check(states[0], s).Count == 0);
    }

    /// <summary>What is still to be shipped, or why that is not known; null when nothing is.</summary>
    private async Task<string?> UnshippedAsync(CancellationToken cancellationToken)
    {
        try
        {
            var document = await admin.GetReplicationAsync(cancellationToken);
            var waiting = document.Sites.Where(s => s.Report is not { Outbox.Grains: 0, SilentSilos.Count: 0 })
                .Select(s => s.Report is { } report
                    ? $"{report.Outbox.Grains} grains of site {s.Site} wait to be shipped, "
                    + $"{report.SilentSilos.Count} of its silos are silent" : $"site {s.Site} says nothing").ToArray();
            return waiting.Length == 0 ? null : string.Join("; ", waiting);
        }
        catch (AdminException error)
        {
            return error.Message; // nobody answers yet
        }
    }

    private async Task<SiteState> StoredAsync(string site, HashSet<string> keys, Polling polling, CancellationToken cancellationToken)
    {
        var stored = new ConcurrentDictionary<string, string>(StringComparer.Ordinal);
        await Enumerable.Range(0, DigestPage.Partitions).ForAllAsync(AtOnce, async (partition, cancel) =>
        {
            for (string? after = ""; after is not null;)
            {
                var from = after;
                var page = await polling.UntilAsync(() => PageAsync(site, partition, from, cancel), told => told is not null, cancel);
                if (page is null) return; // the checks say what is missing
                // A world may hold data from earlier runs, which was checked with those runs.
                foreach (var item in page.Items)
                    if (keys.Contains(item.Grain[(item.Grain.IndexOf('/', StringComparison.Ordinal) + 1)..]))
                        stored[$"{item.Grain} {item.State}"] = item.Hash;
                after = page.Next;
            }
        }, cancellationToken);
        return new SiteState(site, new Dictionary<string, IReadOnlySet<string>>(), new Dictionary<string, long>(), stored);
    }

    /// <summary>
    /// Polls all sources until they match the stores, or until a mismatch is no longer allowed: the stores have been unchanged for longer
    /// than memory is trusted.
    /// </summary>
    private async Task<IReadOnlyList<SiteAnswer>> AnswersAsync(ReplicatedOperation[] reads, CancellationToken cancellationToken)
    {
        var quiet = new Polling(time, timeout, Pause);
        var last = await new Polling(time, Pause).UntilAsync(
            AskAllAsync, round => !round.MayDiffer || silos.Count == 0 || AnswersStored.Check(round.Answers).Count == 0, cancellationToken);
        return [.. last.Answers.OrderBy(a => a.Key, StringComparer.Ordinal).ThenBy(a => a.Site, StringComparer.Ordinal)
            .ThenBy(a => a.Source, StringComparer.Ordinal)];

        async Task<(ConcurrentBag<SiteAnswer> Answers, bool MayDiffer)> AskAllAsync()
        {
            var mayDiffer = quiet.Elapsed <= memoryAge;
            var answers = new ConcurrentBag<SiteAnswer>();
            var questions = from read in reads from source in Sources(read) select (read, source);
            await questions.ForAllAsync(AtOnce, async (question, cancel) =>
            {
                var (read, (site, name, ask)) = question;
                var answer = await quiet.UntilAsync(() => ask(cancel), told => told.IsSuccess && told.Site == site, cancel);
                answers.Add(!answer.IsSuccess || answer.Site != site
                    ? new SiteAnswer(site, name, read.Key, null, null, 0)
                    : new SiteAnswer(
                        site, name, read.Key, read.Action == ReplicatedAction.ReadSet ? ReplicatedClient.ItemsOf(answer) : null,
                        read.Action == ReplicatedAction.ReadNumber ? ReplicatedClient.NumberOf(answer) : null,
                        ReplicatedClient.VersionOf(answer)));
            }, cancellationToken);
            return (answers, mayDiffer);
        }
    }

    /// <summary>
    /// All sources for an object: each gateway for each site, each silo, and any silo of the site for the store's content.
    /// </summary>
    private IEnumerable<(string Site, string Name, Func<CancellationToken, Task<GatewayReply>> Ask)> Sources(ReplicatedOperation read)
    {
        var path = ReplicatedClient.PathOf(read);
        foreach (var site in callers.Keys)
        {
            if (silos.Count == 0)
            {
                yield return (site, GatewayOf(site), cancel => callers[site].SendAsync(GatewayCall.Get(path, site), cancel));
                continue;
            }

            foreach (var (gateway, caller) in callers) yield return (site, GatewayOf(gateway),
                cancel => caller.SendAsync(GatewayCall.Get(path, site), cancel));
            yield return (site, SiteAnswer.Store,
                cancel => silos.First(s => s.Site == site).ReadAsync(
                    path.Replace("/replicated/", "/stored/", StringComparison.Ordinal), cancel));
        }

        foreach (var silo in silos) yield return (silo.Site, silo.Name, cancel => silo.ReadAsync(path, cancel));
    }

    private static string GatewayOf(string site) => $"gateway-{site}";

    private static SiteState WithAnswers(SiteState state, IReadOnlyList<SiteAnswer> answers)
    {
        var own = answers.Where(a => a.Site == state.Site && a.Source == GatewayOf(state.Site)).ToArray();
        return state with
        {
            Sets = own.Where(a => a.Items is not null).ToDictionary(
                a => a.Key, a => (IReadOnlySet<string>)a.Items!.ToHashSet(StringComparer.Ordinal), StringComparer.Ordinal),
            Counters = own.Where(a => a.Number is not null).ToDictionary(a => a.Key, a => a.Number!.Value, StringComparer.Ordinal),
        };
    }

    private async Task<DigestPage?> PageAsync(string site, int partition, string after, CancellationToken cancellationToken)
    {
        try
        {
            return await admin.GetDigestsAsync(site, partition, after, cancellationToken);
        }
        catch (AdminException)
        {
            return null;
        }
    }
}
