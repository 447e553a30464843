using System.Text.Json.Serialization.Metadata;

namespace ActiveActive.Gateway.Admin.Audit;

/// <summary>
/// A change whose intent is recorded. Call exactly one member, once; disposing without doing so records an unknown outcome.
/// </summary>
/// <remarks>Not for concurrent use. No member throws.</remarks>
internal sealed class AuditAct(AuditTrail trail, AuditEntry intent) : IDisposable
{
    private bool _ended;

    /// <summary>It was made, as intended.</summary>
    public void Done() => End(intent with { Outcome = AuditOutcome.Done });

    /// <summary>It was made.</summary>
    /// <param name="after">State after; null when it is not known.</param>
    /// <param name="json">How to write it.</param>
    public void Done<T>(T? after, JsonTypeInfo<T> json) where T : class =>
        End(intent with { Outcome = AuditOutcome.Done, New = AuditTrail.Element(after, json) });

    /// <summary>It failed.</summary>
    /// <param name="outcome">What is known of its effect.</param>
    /// <param name="reason">Why.</param>
    public void Failed(CallOutcome outcome, string reason) => Failed(intent, outcome, reason);

    /// <summary>It failed after being partly applied.</summary>
    /// <param name="outcome">What is known of its effect.</param>
    /// <param name="reason">Why.</param>
    /// <param name="after">The part.</param>
    /// <param name="json">How to write it.</param>
    public void Failed<T>(CallOutcome outcome, string reason, T after, JsonTypeInfo<T> json) where T : class =>
        Failed(intent with { New = AuditTrail.Element(after, json) }, outcome, reason);

    private void Failed(AuditEntry entry, CallOutcome outcome, string reason) => End(entry with
    {
        Outcome = outcome switch
        {
            CallOutcome.NotApplied => AuditOutcome.Refused,
            CallOutcome.Applied => AuditOutcome.Done,
            _ =>
            AuditOutcome.Unknown
        },
        Detail = reason,
    });

    /// <inheritdoc/>
    public void Dispose() => Failed(CallOutcome.Unknown, "it failed; see the gateway's log.");

    private void End(AuditEntry entry)
    {
        if (_ended) return;
        _ended = true;
        trail.End(entry);
    }
}

/// <summary>The outcome of a change.</summary>
public enum AuditOutcome
{
    /// <summary>It was made. Also the default for a line with no outcome.</summary>
    Done,

    /// <summary>It is about to be made.</summary>
    Intended,

    /// <summary>It was not made.</summary>
    Refused,

    /// <summary>It may have been made.</summary>
    Unknown,
}
