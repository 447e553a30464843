using ActiveActive.Crdts;
using ActiveActive.Tests.Tombstones;
using Words = ActiveActive.Crdts.AddWinsSet<string, ActiveActive.Crdts.TextCodec>;

namespace ActiveActive.Tests.Replicated;

/// <summary>G3: state missing from a store is restored before the changes queued meanwhile.</summary>
public sealed class MissingStateTests
{
    [Fact]
    public void Removal_OfWhatTheStoreLost_TakesIt()
    {
        var (here, there) = (new MemorySite(SiteId.Parse("a")), new MemorySite(SiteId.Parse("b")));
        there.Write("grain", (words, mutation) => words.Add(mutation, "kept"));
        there.Write("grain", (words, mutation) => words.Add(mutation, "removed"));
        here.Missing = there.Read("grain");

        // The removal triggers the read, so it is already queued.
        here.Write("grain", (words, mutation) => words.Remove(mutation, "removed"));
        there.Merge("grain", here.Read("grain"));

        Assert.Equal(["kept"], here.Read("grain").Value.Items);
        Assert.Equal(["kept"], there.Read("grain").Value.Items);
    }
}
