using System.Text.Json;
using ActiveActive.Gateway.Issuers.Core;
using ActiveActive.Operations;

namespace ActiveActive.Gateway.Admin.Access;

/// <summary>Reads an operator's name and role from claims that have been checked.</summary>
internal sealed class OperatorClaims(OperatorOptions options)
{
    private static readonly ClaimPaths Subject = new("sub");

    private readonly ClaimPaths _name = new(options.NameClaim);
    private readonly ClaimPaths _roles = new(options.RoleClaim);

    /// <summary>What to tell somebody who has no role.</summary>
    public string NoRole => $"The claim {RejectionReasons.Quote(options.RoleClaim)} (Operators:RoleClaim) has none of "
        + $"{string.Join(", ", new[] { options.Look, options.Operate, options.Break }.Select(RejectionReasons.Quote))}.";

    /// <param name="token">Says who it is.</param>
    /// <param name="roles">Has the roles, and perhaps the name; it may be the same.</param>
    /// <returns>Null if there is neither a name nor a subject.</returns>
    public OperatorIdentity? Identify(JsonElement token, JsonElement roles)
    {
        if (_name.In(token).Concat(_name.In(roles)).Concat(Subject.In(token)).FirstOrDefault() is not { } name) return null;
        var held = _roles.In(roles).ToHashSet(StringComparer.Ordinal);
        var role = held.Contains(options.Break) ? OperatorRole.Break
            : held.Contains(options.Operate) ? OperatorRole.Operate
            : held.Contains(options.Look) ? OperatorRole.Look : OperatorRole.None;
        return new OperatorIdentity($"user:{string.Concat(name.Where(c => !char.IsControl(c)))}", role);
    }
}
