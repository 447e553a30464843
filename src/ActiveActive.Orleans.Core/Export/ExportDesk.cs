using System.Collections.Concurrent;
using ActiveActive.Arbitration;
using ActiveActive.SiteLink;

namespace ActiveActive.Silo.Export;

/// <summary>
/// One site's part in <c>operator export</c> (O11): writes all shared data through this site's providers, a page for each request. A row
/// that has the data already is not written again. Thread-safe.
/// </summary>
internal sealed class ExportDesk(
    StrongExport strong, ReplicatedExport replicated, ReminderExport reminders, SiteLeftovers leftovers, OldRows oldRows,
    IOwnership engine, IArbiter arbiter, ISiteLink link, ISiloStatusOracle silos, SiloServices<IPauseService> pauses,
    PauseCopy copy, ProviderTables tables, WrittenParts written, SurveyedRows surveys)
{
    /// <summary>Some providers insert a row twice if two writers find none.</summary>
    private readonly ConcurrentDictionary<(string Kind, int Part), SemaphoreSlim> _turns = new();

    private Dictionary<string, int> Parts => new()
    {
        ["strong"] = engine.Groups, ["replicated"] = replicated.Partitions, ["reminders"] = reminders.Ranges, ["site"] = 1,
        ["rows"] = oldRows.Parts,
    };

    private PauseRecord Pause => engine.Export.Known;

    public ExportingSite Describe() =>
        new(link.Site, [link.Site, .. engine.Sites.Members(link.Peers.Select(peer => peer.Site))], Parts, Name(Pause.Stage));

    /// <returns>The revision of the record.</returns>
    public async Task<long> PauseAsync(string stage, CancellationToken cancellationToken)
    {
        var wanted = Parse("stage", stage, [ExportStage.Over, ExportStage.Draining, ExportStage.Closed]);
        return (await ExportPause.SetAsync(arbiter, wanted, cancellationToken)).Revision;
    }

    /// <inheritdoc cref="ProviderTables.TryAsync"/>
    public Task<int> TryTablesAsync(CancellationToken cancellationToken) => tables.TryAsync(cancellationToken);

    /// <summary>Has every silo of the site read the pause, and deactivate the application's grains during one.</summary>
    public async Task<SiteSweep> SweepAsync(CancellationToken cancellationToken)
    {
        // One that is joining has no grains yet, and may have died at it long ago.
        var members = silos.GetApproximateSiloStatuses().Where(silo => silo.Value is not (SiloStatus.Dead or SiloStatus.Joining)).ToArray();
        var all = await Task.WhenAll(
            members.Where(silo => silo.Value == SiloStatus.Active).Select(silo => pauses.At(silo.Key).SweepAsync()));
        var active = all.Sum(silo => (long)silo.Active);
        var waitsFor = members.Any(silo => silo.Value != SiloStatus.Active) ? $"a silo of site {link.Site} is stopping"
            : !await copy.TryRefreshAsync(cancellationToken) ? $"the store of site {link.Site} has not recorded the pause"
            : active == 0 && engine.Export.IsOn ? await replicated.FindUnsettledAsync() : null;
        return new(
            [.. all.Select(silo => silo.Pause.Revision).Distinct()], active, all.Sum(silo => silo.Begun),
            all.OrderByDescending(silo => silo.Active).Select(silo => silo.Grain).FirstOrDefault(grain => grain is not null), waitsFor);
    }

    /// <summary>Does one page of a part.</summary>
    /// <exception cref="ActiveActiveException">The page cannot be read; safe to repeat.</exception>
    public async Task<StepReport> StepAsync(
        string pass, string kind, int part, string? after, HashSet<ulong> disputed, bool isPartial, CancellationToken cancellationToken)
    {
        var (walk, pause) = (Parse("pass", pass, Enum.GetValues<ExportPass>()), Pause);
        if (part < 0 || part >= Parts.GetValueOrDefault(kind))
            throw new InvalidRequestException("part", $"there is no part {part} of '{kind}'.");
        if (walk >= ExportPass.Write && pause.Stage != ExportStage.Closed)
            throw new ConflictException("the application is not paused: somebody has cancelled the export, or begun another.");
        var turn = _turns.GetOrAdd((kind, part), _ => new(1));
        await turn.WaitAsync(cancellationToken);
        try
        {
            var which = new ExportPart(kind, part, pause.Revision);
            var before = walk is ExportPass.Write or ExportPass.Check ? await written.ReadAsync(which) : null;
            var step = new ExportStep(walk, disputed, cancellationToken) { IsPartial = isPartial, Unwritten = before?.Unwritten ?? [] };
            var next = await (walk switch
            {
                ExportPass.Survey => surveys.TakeAsync(which, step, after, position => RunAsync(step, which, position)),
                ExportPass.Guard => surveys.CompareAsync(which, step, after, position => RunAsync(step, which, position)),
                _ => RunAsync(step, which, after),
            });
            if (walk != ExportPass.Write) return step.Report(next);
            await written.WriteAsync(which, before!);
            if (next is null && step.Unwritten.Count == 0) await surveys.EmptyAsync(which);
            return step.Report(next);
        }
        finally
        {
            turn.Release();
        }
    }

    private Task<string?> RunAsync(ExportStep step, ExportPart part, string? after) => part.Kind switch
    {
        "strong" => strong.RunAsync(step, part.Number, after),
        "replicated" => replicated.RunAsync(step, part.Number, after),
        "reminders" => reminders.RemoveStaleAsync(step, part.Number),
        "rows" => oldRows.NameAsync(step, part.Number),
        _ => leftovers.NameAsync(step),
    };

    private static string Name<T>(T value) where T : Enum => value.ToString().ToLowerInvariant();

    private static T Parse<T>(string field, string text, T[] allowed) where T : Enum =>
        Array.FindIndex(allowed, one => Name(one) == text) is >= 0 and var index
            ? allowed[index] : throw new InvalidRequestException(field, $"'{text}' is none of {string.Join(", ", allowed.Select(Name))}.");
}

/// <summary>What <c>operator export</c> has to ask of a site.</summary>
/// <param name="Site">The site.</param>
/// <param name="Sites">All that take part.</param>
/// <param name="Parts">How many parts each kind of data has.</param>
/// <param name="Stage">The <see cref="ExportStage"/>.</param>
internal sealed record ExportingSite(SiteId Site, IReadOnlyList<SiteId> Sites, IReadOnlyDictionary<string, int> Parts, string Stage);

/// <summary>The <see cref="SiloSweep"/>s of a site.</summary>
/// <param name="Revisions">Those of the pause that its silos know.</param>
/// <param name="Active">Grains that were active.</param>
/// <param name="Begun">Activations during pauses.</param>
/// <param name="Grain">One of either.</param>
/// <param name="WaitsFor">What else may yet change its data; null if nothing.</param>
internal sealed record SiteSweep(IReadOnlyList<long> Revisions, long Active, long Begun, string? Grain, string? WaitsFor);
