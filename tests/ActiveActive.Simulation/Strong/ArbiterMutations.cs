using ActiveActive.Protocol.Arbiter;
using ActiveActive.Protocol.Ownership;

namespace ActiveActive.Simulation.Strong;

/// <summary>The mutants that alter what one silo reads from the arbiter or writes to it. Otherwise everything passes unchanged.</summary>
internal sealed class ArbiterMutations(StrongSimulation simulation, SiteId site, string silo)
{
    public ArbiterRead Doctor(ArbiterRead read) => read with { Entries = [.. read.Entries.Select(Doctor)] };

    public ArbiterCommit Doctor(ArbiterCommit commit) => commit with { Current = [.. commit.Current.Select(Doctor)] };

    public ArbiterTransaction Tamper(ArbiterTransaction transaction)
    {
        if (simulation.Options.Mutant is not (Mutant.TakeOverWithoutTombstone or Mutant.TakeOverKeepsLostSite)) return transaction;
        var own = OwnershipKeys.Session(site, silo);
        var tampered = ArbiterTransaction.Empty;
        foreach (var write in transaction.Writes)
        {
            var value = write.Value;
            if (simulation.Options.Mutant == Mutant.TakeOverWithoutTombstone && write.Key != own
                && OwnershipKeys.TryParseSession(write.Key, out _, out _)) continue;
            if (simulation.Options.Mutant == Mutant.TakeOverKeepsLostSite && write.Kind == ArbiterWriteKind.Put
                && OwnershipKeys.TryParseGroup(write.Key, out _))
            {
                var before = simulation.Arbiter.Register.Read(write.Key);
                var (old, next) = (OwnershipRecords.DecodeGroup(before.Value.Span), OwnershipRecords.DecodeGroup(value.Span));
                if (old.Epoch < next.Epoch) value = OwnershipRecords.Encode(next with { InSync = old.InSync });
            }

            tampered = write.Kind == ArbiterWriteKind.Put
                ? tampered.Put(write.Key, write.Expected, value) : tampered.Expect(write.Key, write.Expected);
        }

        return tampered;
    }

    /// <summary>Mutants: this site's store appears in every in-sync set, or takeovers appear to need no operator.</summary>
    private ArbiterEntry Doctor(ArbiterEntry entry)
    {
        if (simulation.Options.Mutant == Mutant.TakeOverUnasked && entry.Key == OwnershipKeys.TakeOvers)
            return entry with { Value = OwnershipRecords.Encode(TakeOverRule.Initial) };
        if (simulation.Options.Mutant == Mutant.TakeOverKeepsThirdSiteUnasked && entry.Exists
            && OwnershipKeys.TryParseGroup(entry.Key, out _)) return WithThirdSites(entry);
        if (simulation.Options.Mutant != Mutant.TakeOverFromOutside || !entry.Exists || !OwnershipKeys.TryParseGroup(entry.Key, out _))
            return entry;
        var record = OwnershipRecords.DecodeGroup(entry.Value.Span);
        return record.Holder?.Site == site || record.InSync.Any(m => m.Site == site)
            ? entry
            : entry with { Value = OwnershipRecords.Encode(record with { InSync = [.. record.InSync, simulation.Store(site).Member] }) };
    }

    private ArbiterEntry WithThirdSites(ArbiterEntry entry)
    {
        var record = OwnershipRecords.DecodeGroup(entry.Value.Span);
        if (record.Holder is not { } holder || holder.Site == site) return entry;
        var thirds = simulation.Sites.Except([site, .. record.InSync.Select(m => m.Site)]).Select(third => simulation.Store(third).Member);
        return entry with { Value = OwnershipRecords.Encode(record with { InSync = [.. record.InSync, .. thirds] }) };
    }
}
