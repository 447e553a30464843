using ActiveActive.Arbitration;
using ActiveActive.Operations;

namespace ActiveActive.Silo;

/// <summary>Looks at the arbiter from this site when the doctor asks: an earlier look would miss a member that has just ended.</summary>
internal sealed class ArbiterCheckup(IServiceProvider services, TimeProvider time)
{
    public async Task<ProcessCheckup> ReadAsync(string[] grainTypes, TimeSpan patience)
    {
        var arbiter = services.GetService<IArbiter>();
        var backup = ReadBackupAsync(arbiter, patience);
        var members = (services.GetService<ArbiterPair>()?.City ?? arbiter) is EtcdArbiter etcd ? await etcd.AskMembersAsync(patience) : [];
        var (isKnown, last) = await backup;
        return Of(members, time.GetUtcNow()) with { Site = new(grainTypes, isKnown, last) };
    }

    /// <summary>What the members' answers mean. Pure.</summary>
    public static ProcessCheckup Of(IReadOnlyList<ArbiterMemberState> members, DateTimeOffset now)
    {
        var concerns = new List<Concern>();
        if (members.Where(member => member.Trouble is not null).ToArray() is [_, ..] away)
            concerns.Add(new(
                "ArbiterMemberAway", "",
                $"gets no answer from {away.Length} of {members.Count} members of the arbiter: "
                + string.Join("; ", away.Select(member => ConcernLog.Cut(member.Trouble!))),
                "restart or replace each, or mend the network to it: without a majority, no site takes over from a lost one",
                IsCurrent: true, TimeSpan.Zero));
        var first = members.Where(member => member.CertificateEnd is not null)
            .Select(member => new CertificateEnd($"the arbiter's member {member.Name}", member.CertificateEnd!.Value)).MinBy(end => end.At);
        if (first is not null && (first.At - now).TotalDays < Watches.CertificateDays)
            concerns.Add(new(
                "CertificateEnds", first.Of, $"sees the certificate of {first.Of} end at {first.At:u}", "renew it", IsCurrent: true,
                TimeSpan.Zero));
        return new("", null, [.. concerns]) { FirstCertificate = first };
    }

    private async Task<(bool IsKnown, DateTimeOffset? Last)> ReadBackupAsync(IArbiter? arbiter, TimeSpan patience)
    {
        if (arbiter is null) return default;
        try
        {
            using var limit = new CancellationTokenSource(patience, time);
            return (true, await new DataNotes(arbiter).ReadLastBackupAsync(limit.Token).WaitAsync(limit.Token));
        }
        catch (Exception error) when (error is ActiveActiveException or OperationCanceledException)
        {
            return default;
        }
    }
}
