using System.Diagnostics;
using System.Globalization;
using ActiveActive.Drills.Histories;
using ActiveActive.Protocol.Ownership;

namespace ActiveActive.WorldTests.SiteCuts;

/// <summary>
/// One run of clients in both sites under every kind of fault, in a schedule drawn from a seed; the tests judge its record.
/// </summary>
/// <remarks>The seed is 1 or <c>SITE_CUTS_SEED</c>. The same seed gives the same faults in the same order; what processes and clients make
/// of it differs. <c>SITE_CUTS_FOLDER</c> keeps the history and all logs there.</remarks>
public sealed class SiteCutRun : IAsyncLifetime
{
    /// <summary>Why there was no run; null when there was one.</summary>
    public string? Missing { get; } = NetworkSites.Missing;

    public int Seed { get; } = int.TryParse(
        Environment.GetEnvironmentVariable("SITE_CUTS_SEED"), CultureInfo.InvariantCulture, out var seed) ? seed : 1;

    public TimeSpan Took { get; private set; }

    internal IReadOnlyList<RecordedOperation> History { get; private set; } = [];

    internal IReadOnlyList<SufferedFault> Faults { get; private set; } = [];

    internal IReadOnlyList<Lease> Leases { get; private set; } = [];

    internal OwnershipHistory Ownership { get; private set; } = new([]);

    /// <summary>Acknowledged writes with their groups.</summary>
    internal IReadOnlyList<(int Group, RecordedOperation Write)> Writes { get; private set; } = [];

    public async ValueTask InitializeAsync()
    {
        if (Missing is not null) return;
        var began = Stopwatch.GetTimestamp();
        await using var sites = new NetworkSites();
        try
        {
            await sites.StartAsync();
            await RunAsync(sites);
        }
        catch (Exception error)
        {
            throw new InvalidOperationException(
                $"the run with seed {Seed} came to no end after {string.Join(", ", Faults.Select(f => f.Fault))}: {error.Message}", error);
        }
        finally
        {
            if (Environment.GetEnvironmentVariable("SITE_CUTS_FOLDER") is { Length: > 0 } folder)
            {
                sites.CopyLogs(Directory.CreateDirectory(folder).FullName);
                await HistoryFile.WriteAsync(Path.Combine(folder, "strong.jsonl"), History, CancellationToken.None);
            }
        }

        Took = Stopwatch.GetElapsedTime(began);
    }

    public ValueTask DisposeAsync() => ValueTask.CompletedTask;

    private async Task RunAsync(NetworkSites sites)
    {
        await using var journal = new ArbiterJournal(sites.Arbiter);
        await using var clients = new SiteClients(sites, Seed);
        await clients.WriteEverywhereAsync("before any fault", Stopwatch.GetTimestamp());
        var maker = new FaultMaker(sites, clients, journal);
        try
        {
            foreach (var fault in SiteFault.Draw(new Random(Seed))) Faults = [.. Faults, await maker.MakeAsync(fault)];
            await clients.StopAsync();

            // What a site answers after it has taken all groups comes from its own store: both stores are read.
            foreach (var site in NetworkSites.Names)
            {
                await sites.MoveAsync([.. Enumerable.Range(0, NetworkSites.Groups)], site);
                await clients.ReadEverythingAsync();
            }
        }
        finally
        {
            History = clients.History;
        }

        Writes = [.. clients.WrittenSince(0)];
        Ownership = new OwnershipHistory(await journal.ReadAsync(OwnershipKeys.Root));
        Leases = [.. sites.Silos.Values.SelectMany(s => LeaseLog.Read(s.Name, File.ReadLines(s.LogFile)))];
    }
}
