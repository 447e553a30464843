using ActiveActive.Gateway.Issuers;
using ActiveActive.Operations;

namespace ActiveActive.Gateway.Admin.Doctor;

/// <summary>What a gateway knows of its token issuers.</summary>
internal sealed class IssuerConcerns(TokenIssuers issuers, TimeProvider time) : IConcernSource
{
    /// <inheritdoc/>
    public IEnumerable<Concern> Read()
    {
        var now = time.GetUtcNow();
        foreach (var issuer in issuers.Report())
        {
            var (use, age, why) = (issuer.Use, now - (issuer.FailingSince ?? now), issuer.LastError ?? "it has not answered yet");
            if (!issuer.HasKeys)
                yield return new(
                    "IssuerWithoutKeys", use, $"has no keys of {issuer.Url}, so it answers tokens of {use} with 503: {why}",
                    "bring back the issuer, or check its address and the network to it", IsCurrent: true, age);
            else if (issuer.FailingSince is not null)
                yield return new(
                    "IssuerAway", use, $"checks tokens of {use} with the keys that it last fetched from {issuer.Url}: {why}",
                    "bring back the issuer: until then new keys do not work, and withdrawn ones do", IsCurrent: true, age);
            if (issuer.SaveError is { } unsaved)
                yield return new(
                    "IssuerKeysUnsaved", use, $"cannot store the keys of {issuer.Url}, and would not have them after a restart: {unsaved}",
                    "make Gateway:DataFolder writable", IsCurrent: true, TimeSpan.Zero);
            // Anybody can send a bad token, so that is never a finding.
            if (issuer.Rejections.Count > 0)
                yield return new(
                    "TokensRejected", use,
                    $"rejected {Watches.Count(issuer.Rejections.Sum(recent => recent.Count), "token")} of {use} lately: "
                    + string.Join(", ", issuer.Rejections.Select(recent => $"{recent.Count} for '{recent.Reason}'")),
                    "each response and the gateway's log say more; if the tokens should work, compare the issuer's settings with ours",
                    IsCurrent: false, now - issuer.Rejections.Max(recent => recent.LastAt));
        }
    }
}
