using System.Text;
using ActiveActive.Arbitration;
using ActiveActive.Tests.Habits;

namespace ActiveActive.Tests.Strong;

/// <summary>G9: what only another release knows survives this one's writes, but not a clear, which is how a person is erased.</summary>
public sealed class UnknownMemberTests(ScriptedSites sites) : IClassFixture<ScriptedSites>
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Member_OfAnotherRelease_StaysUntilTheStateIsCleared(bool isCleared)
    {
        var stored = await sites.A.Grains.Script<MovedIn>(ScriptedSites.NewKey()).AskAsync(async g =>
        {
            var facet = (LeasedState<Sheet>)g.GrainContext.GetComponent<StrongActivation>()!.Find("sheet")!;
            await facet.StoreAsync([1, 0, 1, .. """{"count":1,"email":"ann@example.org"}"""u8]);
            await g.Sheet.ReadStateAsync();

            if (isCleared) await g.Sheet.ClearStateAsync();
            g.Sheet.State = new Sheet { Count = 2 };
            await g.Sheet.WriteStateAsync();

            return Encoding.UTF8.GetString(facet.Readable.Bytes.Span);
        });

        Assert.Equal(!isCleared, stored.Contains("ann@example.org", StringComparison.Ordinal));
    }
}
