using System.Text;
using Orleans.Runtime;

namespace ActiveActive;

/// <summary>Which ownership group a grain belongs to. The same in every site and process, for the life of the data.</summary>
public static class StrongGroups
{
    /// <summary>
    /// Grain property that marks grain classes with strong state in the cluster's manifest; its value is the number of groups.
    /// </summary>
    public const string GrainProperty = "aa.strong-groups";

    /// <summary>
    /// Request context key for a call that must not be forwarded to another site, because it already was or its caller follows redirects
    /// itself. The value is the called grain's id, since that grain's own calls inherit the context; any other value applies to all of
    /// them.
    /// </summary>
    public const string NotForwarded = "aa.strong.not-forwarded";

    /// <summary>Grain property of the classes whose calls wait for the next owner.</summary>
    internal const string AwaitsOwnerProperty = "aa.awaits-owner";

    /// <summary>Property of <see cref="GrainType"/> with <c>Sharing:Default=Strong</c>: the timeout of a call, for front ends.</summary>
    internal const string CallTimeoutProperty = "aa.call-timeout";

    /// <summary>The type of the grains that stand for the groups.</summary>
    internal const string GrainType = "aa.strong-group";

    /// <summary>Maximum groups per installation.</summary>
    public const int Max = 1024;

    /// <summary>Whether the current call to this grain has <see cref="NotForwarded"/>.</summary>
    internal static bool IsNotForwarded(GrainId called) =>
        RequestContext.Get(NotForwarded) is { } meant && (meant is not GrainId grain || grain == called);

    /// <summary>The key of the grain of a type that stands for a group: the first that hashes to it.</summary>
    internal static string KeyIn(string type, GroupId group, int groups)
    {
        for (var number = 0; ; number++)
        {
            var key = FormattableString.Invariant($"{group.Value}.{number}");
            if (Of(GrainId.Create(type, key), groups) == group) return key;
        }
    }

    /// <summary>The group of a grain, in an installation without an affinity rule.</summary>
    /// <param name="grain">The grain, by type and key.</param>
    /// <param name="groups">Number of groups: 1 to <see cref="Max"/>.</param>
    /// <remarks>FNV-1a over the text of the id, mixed by the finaliser of MurmurHash3: every bit of the key reaches the low bits that
    /// choose the group.</remarks>
    public static GroupId Of(GrainId grain, int groups) => OfText(grain.ToString(), groups);

    internal static GroupId OfText(string text, int groups)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(groups, 1);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(groups, Max);
        var hash = 14695981039346656037UL;
        foreach (var b in Encoding.UTF8.GetBytes(text)) hash = (hash ^ b) * 1099511628211UL;
        hash = (hash ^ (hash >> 33)) * 0xff51afd7ed558ccdUL;
        hash = (hash ^ (hash >> 33)) * 0xc4ceb9fe1a85ec53UL;
        return new((int)((hash ^ (hash >> 33)) % (ulong)groups));
    }
}

/// <summary>The arbiter does not answer, so no silo can prove ownership (S6). Nothing changed; safe to retry.</summary>
[GenerateSerializer, Alias("aa.ArbiterUnreachable")]
public sealed class ArbiterUnreachableException(string message, Exception? inner = null)
    : ActiveActiveException(ErrorSlugs.ArbiterUnreachable, CallOutcome.NotApplied, message, inner);

/// <summary>
/// The call reached a silo that does not own the state, and the owner is known: a redirect. Nothing changed; send it there.
/// </summary>
/// <remarks>Carries the epoch, so the later of two redirects wins.</remarks>
[GenerateSerializer, Alias("aa.NotOwner")]
public sealed class NotOwnerException(GroupId group, SiteId ownerSite, string ownerSilo, long epoch)
    : ActiveActiveException(
        ErrorSlugs.NotOwnerReachable, CallOutcome.NotApplied,
        $"group {group} is owned by silo {ownerSilo} of site {ownerSite} (epoch {epoch}): send the call there.")
{
    /// <summary>The ownership group of the state.</summary>
    [Id(0)]
    public GroupId Group { get; } = group;

    /// <summary>The owner's site.</summary>
    [Id(1)]
    public SiteId OwnerSite { get; } = ownerSite;

    /// <summary>The owner's silo by name.</summary>
    [Id(2)]
    public string OwnerSilo { get; } = ownerSilo;

    /// <summary>The owner's epoch.</summary>
    [Id(3)]
    public long Epoch { get; } = epoch;

    /// <summary>Whether none of the grain's code has run, so that the call can be sent again for as long as its group is moving.</summary>
    [Id(4)]
    internal bool IsBeforeCall { get; init; }

    /// <summary>Whether Orleans has answered with it because the grain did not activate, so that no call filter has run.</summary>
    [Id(5)]
    internal bool IsRejection { get; init; }

    /// <summary>The same redirect, with <see cref="IsBeforeCall"/> and without <see cref="IsRejection"/>.</summary>
    internal NotOwnerException BeforeCall() => new(Group, OwnerSite, OwnerSilo, Epoch) { IsBeforeCall = true };
}

/// <summary>
/// The state has no known owner: the owner was lost and no other has taken over yet, or none is allowed to. Nothing changed; safe to retry.
/// </summary>
[GenerateSerializer, Alias("aa.OwnerUnreachable")]
public sealed class OwnerUnreachableException(string message, Exception? inner = null)
    : ActiveActiveException(ErrorSlugs.NotOwnerReachable, CallOutcome.NotApplied, message, inner);

/// <summary>
/// A grain extension for a grain's site-local data, such as its replicated state: its calls run in this site, wherever the grain's strong
/// state is owned.
/// </summary>
internal interface ISiteExtension : IGrainExtension;
