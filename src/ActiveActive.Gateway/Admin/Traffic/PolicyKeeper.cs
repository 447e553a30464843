using System.Text.Json;
using ActiveActive.Gateway.Admin.Audit;
using ActiveActive.Gateway.Routing;
using ActiveActive.Traffic;

namespace ActiveActive.Gateway.Admin.Traffic;

/// <summary>
/// The only way this gateway's traffic policy changes: audit the intent, persist the policy, apply it, audit the outcome, then send it to
/// the other gateways.
/// </summary>
/// <remarks>It is persisted first, so an acknowledged change survives a restart, and one that cannot be persisted is not made. Safe for
/// concurrent use; changes are serialized.</remarks>
internal sealed partial class PolicyKeeper(
    ITrafficControl control, AgreedPolicy agreed, PolicyFile file, AuditTrail audit, KnownSites sites, string gateway,
    ILogger<PolicyKeeper> logger) : IDisposable
{
    private const string Arbiter = "arbiter";
    private const int Attempts = 10;

    private readonly Lock _lock = new();
    private readonly SemaphoreSlim _changing = new(1);
    private readonly ILogger _logger = logger;

    /// <summary>Raised after every change, outside of any lock.</summary>
    public event Action? Changed;

    /// <summary>The current policy.</summary>
    public TrafficPolicy Policy => control.Policy;

    /// <inheritdoc/>
    public void Dispose() => _changing.Dispose();

    /// <summary>
    /// Loads the policy saved by an earlier run of this gateway. An unusable file is logged and ignored: the other gateways know the policy
    /// too.
    /// </summary>
    public void Restore()
    {
        try
        {
            if (file.Read() is not { } document) return;
            if (document.ToPolicy() is { } policy) control.TryApply(policy);
            else LogUnusable("it is not a policy");
        }
        catch (Exception error) when (error is JsonException or IOException or UnauthorizedAccessException or InvalidRequestException)
        {
            LogUnusable(error.Message);
        }
    }

    /// <summary>Makes a change, at the arbiter first, so that the second of two concurrent changes sees the first.</summary>
    /// <param name="actor">Who asked for it.</param>
    /// <param name="action">What it is, for the audit log.</param>
    /// <param name="target">On what, for the audit log.</param>
    /// <param name="change">Maps the current policy to the new one; may throw, and may be called again.</param>
    /// <param name="stop">Cancels it before it is made.</param>
    /// <param name="needsArbiter">Whether the arbiter must accept it, as for a gateway's own decisions. Operators' changes are made
    /// regardless: an urgent drain cannot wait for the arbiter.</param>
    /// <exception cref="InvalidRequestException">The new policy is invalid for these sites; nothing changed.</exception>
    /// <exception cref="ActiveActiveException">It could not be recorded or kept; nothing changed.</exception>
    public async Task ChangeAsync(
        string actor, string action, string target, Func<TrafficPolicy, TrafficPolicy> change, CancellationToken stop,
        bool needsArbiter = false)
    {
        await _changing.WaitAsync(stop);
        try
        {
            for (var attempt = 1; !await TryChangeAsync(actor, action, target, change, needsArbiter, stop); attempt++)
                if (attempt == Attempts)
                    throw new ConflictException("the traffic policy kept changing concurrently; nothing was changed. Try again.");
        }
        finally
        {
            _changing.Release();
        }

        Changed?.Invoke();
    }

    /// <summary>Adopts the agreed policy, or publishes the local one if it is newer.</summary>
    public async Task FollowAsync(CancellationToken stop)
    {
        if (await agreed.ReadAsync(stop) is not { } agreement) return;
        agreement.RequireUnderstood();
        if (agreement.Policy is { } known) Adopt(Arbiter, known);
        var policy = control.Policy;
        if (policy.Version.CompareTo(agreement.Policy?.Version ?? PolicyVersion.Initial) > 0)
            await agreed.ReplaceAsync(agreement.Revision, PolicyDocument.From(policy), stop);
    }

    /// <summary>Adopts another gateway's or the arbiter's policy if it is newer.</summary>
    /// <param name="peer">Name of the other gateway.</param>
    /// <param name="document">Its policy.</param>
    /// <exception cref="InvalidRequestException">The policy is invalid for the sites known here; nothing changed.</exception>
    public void Adopt(string peer, PolicyDocument document)
    {
        var policy = document.ToPolicy() ?? throw new InvalidRequestException("policy", "it is not a policy.");
        lock (_lock)
        {
            var before = control.Policy;
            if (policy.Version.CompareTo(before.Version) <= 0) return;
            policy.Require(sites.All);
            using var act = Begin(before, policy, $"peer:{peer}", "traffic.adopt", policy.Version.Origin);
            Keep(policy, act, isKeptElsewhere: true);
        }

        Changed?.Invoke();
    }

    /// <returns>False when somebody else changed it meanwhile.</returns>
    private async Task<bool> TryChangeAsync(
        string actor, string action, string target, Func<TrafficPolicy, TrafficPolicy> change, bool needsArbiter, CancellationToken stop)
    {
        var agreement = await agreed.ReadAsync(stop);
        if (agreement is null && needsArbiter) throw new ArbiterUnreachableException($"the arbiter cannot be asked: {agreed.Trouble}");
        agreement?.RequireUnderstood();
        if (agreement?.Policy is { } known) Adopt(Arbiter, known);
        var before = control.Policy;
        var wanted = change(before);
        if (PolicyDocument.AreAlike(before, wanted)) return true;
        wanted = wanted with { Version = before.Version.Next(gateway) };
        wanted.Require(sites.All);
        PolicyDocument.RequireFits(wanted);
        using var act = Begin(before, wanted, actor, action, target);
        var isAgreed = agreement is null ? null
            : await agreed.ReplaceAsync(agreement.Revision, PolicyDocument.From(wanted), CancellationToken.None);
        if (agreement is not null && isAgreed == false)
        {
            act.Failed(CallOutcome.NotApplied, "another change came first");
            return false;
        }

        if (isAgreed is null && needsArbiter)
        {
            // If it was applied anyway, this gateway adopts it with the policy.
            act.Failed(CallOutcome.Unknown, "the arbiter did not confirm it");
            throw new OutcomeUnknownException("the arbiter did not confirm the decision; it may have been applied.");
        }

        lock (_lock) Keep(wanted, act, isKeptElsewhere: agreement is not null);
        return true;
    }

    private AuditAct Begin(TrafficPolicy before, TrafficPolicy wanted, string actor, string action, string target) => audit.Begin(
        actor, action, target, PolicyDocument.From(before), PolicyDocument.From(wanted), TrafficJson.Default.PolicyDocument);

    private void Keep(TrafficPolicy wanted, AuditAct act, bool isKeptElsewhere)
    {
        try
        {
            // Another gateway may already have agreed on a later one and sent it here.
            if (wanted.Version.CompareTo(control.Policy.Version) > 0) file.Write(PolicyDocument.From(wanted));
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            if (!isKeptElsewhere)
            {
                act.Failed(CallOutcome.NotApplied, error.Message);
                throw new SiteUnavailableException($"the traffic policy cannot be saved, so it was not changed: {error.Message}", error);
            }

            LogNotKept(error.Message);
        }

        control.TryApply(wanted);
        act.Done();
    }

    [LoggerMessage(2, LogLevel.Error, "The traffic policy is in force but cannot be saved here; a restart will have to fetch it: {Reason}")]
    private partial void LogNotKept(string reason);

    [LoggerMessage(1, LogLevel.Error, "The saved traffic policy is unusable; starting without it: {Reason}")]
    private partial void LogUnusable(string reason);
}

/// <summary>Keeps the traffic policy of this gateway across restarts. Not for concurrent use.</summary>
/// <param name="path">The file.</param>
internal sealed class PolicyFile(string path)
{
    /// <summary>Reads the policy; null when there is none.</summary>
    /// <exception cref="JsonException">The file holds something else.</exception>
    public PolicyDocument? Read() => File.Exists(path)
        ? JsonSerializer.Deserialize(File.ReadAllBytes(path), TrafficJson.Default.PolicyDocument)
        : null;

    /// <summary>Replaces the policy; on return it is on the disk. A crash leaves the old one or the new one.</summary>
    public void Write(PolicyDocument policy)
    {
        var draft = $"{path}.new";
        using (var file = new FileStream(draft, FileMode.Create, FileAccess.Write))
        {
            JsonSerializer.Serialize(file, policy, TrafficJson.Default.PolicyDocument);
            file.Flush(flushToDisk: true);
        }

        File.Move(draft, path, overwrite: true);
    }
}

/// <summary>Follows the arbiter's policy, and uploads any made while the arbiter was down.</summary>
internal sealed partial class PolicyFollower(AgreedPolicy agreed, PolicyKeeper policies, TimeProvider time, ILogger<PolicyFollower> logger)
    : BackgroundService
{
    private static readonly TimeSpan Period = TimeSpan.FromMilliseconds(700);

    /// <inheritdoc/>
    protected override Task ExecuteAsync(CancellationToken stoppingToken)
    {
        var (trouble, refused) = (agreed.Trouble, "");
        return new Periodic(Period, time).RunAsync(async stop =>
        {
            try
            {
                await policies.FollowAsync(stop);
            }
            catch (Exception error) when (!stop.IsCancellationRequested)
            {
                if (error.Message != refused) LogNotFollowed(logger, refused = error.Message);
            }

            if ((agreed.Trouble is null) == (trouble is null)) return;
            trouble = agreed.Trouble;
            if (trouble is null) LogAgreed(logger);
            else LogAway(logger, trouble);
        }, stoppingToken);
    }

    [LoggerMessage(1, LogLevel.Warning, "the arbiter's traffic policy was not adopted: {Reason}")]
    private static partial void LogNotFollowed(ILogger logger, string reason);

    [LoggerMessage(2, LogLevel.Information, "following the arbiter's traffic policy")]
    private static partial void LogAgreed(ILogger logger);

    [LoggerMessage(3, LogLevel.Warning, "keeping the local traffic policy, since the arbiter is unreachable: {Reason}")]
    private static partial void LogAway(ILogger logger, string reason);
}
