using System.Globalization;
using ActiveActive.Gateway.Admin.Audit;

namespace ActiveActive.Gateway.Admin.Ownership;

/// <summary>
/// Audits ownership changes that operators make directly at the arbiter, bypassing gateways: each group's last forced takeover, once.
/// </summary>
internal sealed partial class TakeOverAudit(
    OwnershipSites sites, AuditTrail audit, TimeProvider time, ILogger<TakeOverAudit> logger) : BackgroundService
{
    private static readonly TimeSpan Period = TimeSpan.FromSeconds(30);

    private readonly ILogger _logger = logger;
    private readonly Dictionary<GroupId, long> _known = [];

    /// <summary>Looks once. Not for concurrent use.</summary>
    public async Task LookAsync(CancellationToken cancellationToken)
    {
        var (records, _) = await sites.RecordsAsync(cancellationToken);
        foreach (var record in records)
        {
            if (record.TakeOver is not { } done || _known.GetValueOrDefault(record.Group) >= done.Epoch) continue;
            var group = record.Group.Value;
            audit.Learn(
                string.Create(CultureInfo.InvariantCulture, $"ownership-{group}-{done.Epoch}"), $"operator:{done.By}", "ownership.force",
                string.Create(CultureInfo.InvariantCulture, $"group {group} at epoch {done.ExpectedEpoch}"), done,
                OwnershipJson.Default.TakeOverReport);
            _known[record.Group] = done.Epoch;
        }
    }

    /// <inheritdoc/>
    protected override Task ExecuteAsync(CancellationToken stoppingToken) =>
        new Periodic(Period, time) { RunsAtOnce = true, OnError = LogFailed }.RunAsync(LookAsync, stoppingToken);

    [LoggerMessage(EventId = 1, Level = LogLevel.Warning,
        Message = "forced takeovers could not be copied to the audit log; retrying")]
    private partial void LogFailed(Exception error);
}
