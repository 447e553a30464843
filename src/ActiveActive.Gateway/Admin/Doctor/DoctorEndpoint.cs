using System.Text.Json;
using System.Text.Json.Serialization;
using ActiveActive.Drills.Nemesis;
using ActiveActive.Gateway.Admin.Drills;
using ActiveActive.Gateway.Admin.Ownership;
using ActiveActive.Gateway.Admin.Replication;
using ActiveActive.Gateway.Admin.Traffic;
using ActiveActive.Gateway.Admin.World;
using ActiveActive.Traffic;

namespace ActiveActive.Gateway.Admin.Doctor;

/// <summary><c>/admin/doctor</c>: what is wrong, since when, and what to do.</summary>
internal static class DoctorEndpoint
{
    public static void MapDoctor(this IEndpointRouteBuilder admin) =>
        admin.MapGet("/doctor", async (DoctorReader doctor, CancellationToken aborted) =>
            Results.Json(await doctor.ReadAsync(aborted), DoctorJson.Default.DoctorDocument));
}

/// <summary>Body of <c>GET /admin/doctor</c>.</summary>
/// <param name="At">When it was asked.</param>
/// <param name="Summary">All of it in a sentence.</param>
/// <param name="Findings">What is wrong, causes first; nothing when all is well.</param>
/// <param name="Notes">What is over, or needs no action; <c>since</c> is when it last happened.</param>
internal sealed record DoctorDocument(DateTimeOffset At, string Summary, IReadOnlyList<Finding> Findings, IReadOnlyList<Finding> Notes)
{
    /// <summary>Whether each site could be lost now.</summary>
    public IReadOnlyList<LossVerdict> Sites { get; init; } = [];

    /// <summary>Null if no certificate is in sight.</summary>
    public CertificateEnd? FirstCertificate { get; init; }

    public BackupStanding? Backup { get; init; }

    /// <summary>The answer to an examination. Pure.</summary>
    public static DoctorDocument Of(Examination found)
    {
        var (findings, sites) = (Diagnosis.Of(found), LossVerdict.Of(found));
        var summary = findings.Count > 0 ? findings[0].What : sites.FirstOrDefault(site => site.Loss != LossSafety.Safe) switch
        {
            { Loss: LossSafety.Unsafe } site => $"site {site.Site} must not be lost now: {site.Reasons[0]}",
            { } site => $"it is unknown whether site {site.Site} could be lost now: {site.Reasons[0]}",
            null => Well(found),
        };
        return new(found.At, summary, findings, Diagnosis.Notes(found))
        {
            Sites = sites, FirstCertificate = found.FirstCertificate(), Backup = found.Backup(),
        };
    }

    private static string Well(Examination found)
    {
        string[] losses = [.. found.Views().Select(v => v.Site).Distinct().Select(found.LossWith).Where(l => l.Length > 0)];
        return losses.Length > 0 ? $"all is well; {string.Join("; ", losses)}"
            : found.IsLossKnown ? "all is well; no site has anything that the others lack" : "all is well";
    }
}

/// <summary>The last good backup.</summary>
/// <param name="IsKnown">False if the arbiter, where backups are recorded, could not be asked.</param>
/// <param name="Last">When it began; null if there is none.</param>
internal sealed record BackupStanding(bool IsKnown, DateTimeOffset? Last);

/// <summary>Serializer contract: camel case.</summary>
[JsonSourceGenerationOptions(JsonSerializerDefaults.Web)]
[JsonSerializable(typeof(DoctorDocument))]
internal sealed partial class DoctorJson : JsonSerializerContext;

/// <summary>Queries every source and reports what is wrong. All viewers share the result.</summary>
internal sealed class DoctorReader(
    TrafficReader traffic, WorldReader world, ReplicationSites replication, OwnershipSites ownership, DrillBoard drills,
    SiteCheckups checkups, ApplicationCheckups servers, GatewayReporter reporter, PolicyExchange peers, TimeProvider time,
    ControlClient? control = null)
{
    private readonly SharedAnswer<DoctorDocument> _answer = new(time);

    /// <summary>What is wrong now.</summary>
    public Task<DoctorDocument> ReadAsync(CancellationToken cancellationToken) => _answer.GetAsync(ExamineAsync, cancellationToken);

    private async Task<DoctorDocument> ExamineAsync()
    {
        var unanswered = new List<(string What, string Error)>();
        var (seen, replicated, owned) = (
            world.ReadAsync(CancellationToken.None), replication.ReadAsync(CancellationToken.None),
            ownership.ReadAsync(CancellationToken.None));
        var (drill, checkedUp, probed) = (DrillAsync(), checkups.ReadAsync(CancellationToken.None), servers.ReadAsync());

        // A gateway that has just ended must not count as the one that would survive (O12).
        await peers.RefreshAsync();
        var found = new Examination(time.GetUtcNow())
        {
            Traffic = traffic.Read(), World = await TryAsync("what runs", seen),
            Replication = await TryAsync("how replication stands", replicated),
            Ownership = await TryAsync("who owns strong state", owned), Unanswered = unanswered,
            Faults = await AskWorldAsync(control?.GetFaultsAsync(CancellationToken.None)),
            Ended = await AskWorldAsync(control?.GetEndedAsync(CancellationToken.None)), Drill = await drill,
            Checkups = await checkedUp, Servers = await probed, Own = reporter.Report(),
        };
        return DoctorDocument.Of(found);

        async Task<T?> TryAsync<T>(string what, Task<T> ask) where T : class
        {
            try
            {
                return await ask;
            }
            catch (Exception error)
            {
                unanswered.Add((what, CallWords.Why(error))); // that is a finding, and no failure of this answer
                return null;
            }
        }
    }

    /// <summary>The running drill; if the arbiter does not answer, the last known one.</summary>
    private async Task<DrillRun?> DrillAsync()
    {
        await ((Task)drills.ReadAsync(CancellationToken.None)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return drills.Running;
    }

    /// <summary>Data that only a local world has.</summary>
    private static async Task<IReadOnlyList<T>> AskWorldAsync<T>(Task<IReadOnlyList<T>>? asking)
    {
        try
        {
            return asking is null ? [] : await asking;
        }
        catch (Exception error) when (error is ActiveActiveException or JsonException)
        {
            return [];
        }
    }
}
