using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using ActiveActive.Gateway.Admin.Access;

namespace ActiveActive.Gateway.Admin.Audit;

/// <summary>Records changes made through this gateway.</summary>
internal sealed partial class AuditTrail(AuditLog log, string gateway, TimeProvider time, ILogger<AuditTrail> logger)
{
    private readonly ILogger _logger = logger;

    /// <summary>Who a request comes from, by the credential that let it in.</summary>
    public static string ActorOf(HttpContext context) =>
        $"{SessionEndpoints.NameOf(context)}@{context.Connection.RemoteIpAddress?.ToString() ?? "local"}";

    /// <summary>
    /// Durably records the intent to make a change. Make the change only after this returns, and report the outcome to
    /// <see cref="AuditAct"/>.
    /// </summary>
    /// <param name="actor">Who asked for it.</param>
    /// <param name="action">What it is.</param>
    /// <param name="target">On what.</param>
    /// <param name="before">State before; null when there is none.</param>
    /// <param name="after">State wanted; null when it is not known beforehand.</param>
    /// <param name="json">How to write both.</param>
    /// <exception cref="AuditUnavailableException">It cannot be recorded: do not make it.</exception>
    public AuditAct Begin<T>(string actor, string action, string target, T? before, T? after, JsonTypeInfo<T> json) where T : class
    {
        var entry = new AuditEntry
        {
            Id = Guid.NewGuid().ToString("N"),
            At = time.GetUtcNow(),
            Outcome = AuditOutcome.Intended,
            Gateway = gateway,
            Actor = actor,
            Action = action,
            Target = target,
            Old = Element(before, json),
            New = Element(after, json),
        };
        log.Append(entry);
        return new AuditAct(this, entry);
    }

    /// <summary>Records a change that was made elsewhere, unless the log remembers it.</summary>
    /// <param name="id">Its id, stable across polls.</param>
    /// <param name="actor">Who made it.</param>
    /// <param name="action">What it was.</param>
    /// <param name="target">On what.</param>
    /// <param name="told">What is known of it.</param>
    /// <param name="json">How to write that.</param>
    /// <exception cref="AuditUnavailableException">It cannot be recorded.</exception>
    public void Learn<T>(string id, string actor, string action, string target, T told, JsonTypeInfo<T> json) where T : class
    {
        if (log.Remembers(id)) return;
        log.Append(new AuditEntry
        {
            Id = id, At = time.GetUtcNow(), Outcome = AuditOutcome.Done, Gateway = gateway, Actor = actor, Action = action, Target = target,
            New = Element(told, json),
        });
        LogChange(action, target, actor, AuditOutcome.Done, null);
    }

    /// <summary>
    /// Records a change's outcome. A failure here cannot undo the change: it is logged, and the intent is already on disk.
    /// </summary>
    internal void End(AuditEntry entry)
    {
        LogChange(entry.Action, entry.Target, entry.Actor, entry.Outcome, entry.Detail);
        try
        {
            var head = log.Append(entry with { At = time.GetUtcNow() });
            LogHead(head);
        }
        catch (AuditUnavailableException error)
        {
            LogNotRecorded(error, entry.Action, entry.Target, entry.Actor, entry.Outcome);
        }
    }

    internal static JsonElement? Element<T>(T? value, JsonTypeInfo<T> json) where T : class =>
        value is null ? null : JsonSerializer.SerializeToElement(value, json);

    [LoggerMessage(1, LogLevel.Information, "{Action} {Target} by {Actor}: {Outcome} {Detail}")]
    private partial void LogChange(string action, string target, string actor, AuditOutcome outcome, string? detail);

    [LoggerMessage(2, LogLevel.Error, "{Action} {Target} by {Actor} ended as {Outcome}, which could not be recorded")]
    private partial void LogNotRecorded(Exception error, string action, string target, string actor, AuditOutcome outcome);

    // Logs shipped elsewhere thus keep the heads out of reach of anyone who can write the audit files.
    [LoggerMessage(3, LogLevel.Information, "The audit log's head is {Head}")]
    private partial void LogHead(string head);
}

/// <summary>The audit log cannot be written, so the change was not made. Safe to retry.</summary>
internal sealed class AuditUnavailableException(string path, Exception inner) : ActiveActiveException(
    ErrorSlugs.SiteUnavailable, CallOutcome.NotApplied,
    $"nothing was changed: the audit log {path} cannot be written ({inner.Message}). Free disk space, or give the "
    + $"gateway write access.", inner);
