using Microsoft.AspNetCore.Http;

namespace ActiveActive.Operations;

/// <summary>Who may do what at one listener. In this base class a key opens everything; a gateway adds roles and single sign-on.</summary>
/// <param name="keys">The keys that are accepted.</param>
internal class OperatorAccess(IReadOnlyList<OperatorKey> keys)
{
    public IReadOnlyList<OperatorKey> Keys => keys;

    /// <summary>The role that a request needs.</summary>
    public virtual OperatorRole Needed(HttpContext context) => OperatorRole.Break;

    /// <summary>Identifies a sender who has none of the keys; null if unauthenticated.</summary>
    public virtual Task<OperatorIdentity?> IdentifyAsync(HttpContext context) => Task.FromResult<OperatorIdentity?>(null);

    /// <summary>Redirects a browser to sign in; false if that is unavailable.</summary>
    public virtual Task<bool> TrySignInAsync(HttpContext context) => Task.FromResult(false);

    /// <summary>What a person without a key gets in place of a problem document; null where there is no such page.</summary>
    public virtual IResult? PageThatAsksForKey(HttpContext context) => null;
}

/// <summary>What an operator may do. Each role includes those before it.</summary>
internal enum OperatorRole
{
    None,

    /// <summary>Reads.</summary>
    Look,

    /// <summary>Moves callers and state in ways that lose nothing.</summary>
    Operate,

    /// <summary>Injects faults, and does what may lose data.</summary>
    Break,
}

/// <param name="Key">The key.</param>
/// <param name="Role">What it opens.</param>
/// <param name="Name">Whose it is; null for the admin key, which is shared.</param>
internal sealed record OperatorKey(OperationsKey Key, OperatorRole Role = OperatorRole.Break, string? Name = null)
{
    /// <summary>The name for holders of the admin key's cookie.</summary>
    public const string SharedInBrowser = "console";

    public OperatorIdentity Identity(bool byCookie) =>
        new(Name is not null ? $"key:{Name}" : byCookie ? SharedInBrowser : "bearer", Role, byCookie);
}

/// <summary>Who sent a request; a feature of every admitted request.</summary>
/// <param name="Name">As the audit log has it.</param>
/// <param name="Role">What they may do.</param>
/// <param name="ByCookie">Whether a browser sends the credential automatically, even from another site's page.</param>
internal sealed record OperatorIdentity(string Name, OperatorRole Role, bool ByCookie = false);
