using ActiveActive.Protocol.Ownership;

namespace ActiveActive.Tests.Strong;

/// <summary>S28.</summary>
public sealed class CopyVerdictTests
{
    /// <summary>
    /// A copy is its position and its value: a letter, <c>-</c> for none, <c>?</c> for garbage, <c>!</c> for unfit patches.
    /// </summary>
    [Theory]
    [InlineData("5x 0-", "a")]
    [InlineData("0- 0- 5x", "c")]
    [InlineData("3x 5y", "b")]
    [InlineData("3x 5-", "b")]
    [InlineData("5- 5?", "b")]
    [InlineData("5? 5x", "b")]
    [InlineData("5! 5x", "b")]
    [InlineData("5x 5y 5x", "ac")]
    [InlineData("5x 5y", "")]
    [InlineData("5! 3x", "")]
    [InlineData("5! 0-", "")]
    public void Verdict_OnCopiesThatDiffer_NamesOnlyThoseThatAreSurelyGood(string copies, string good)
    {
        var all = copies.Split(' ').Select((copy, site) => new RecordCopy(
            SiteId.Parse($"{"abc"[site]}"), copy[0] - '0', new[] { (byte)copy[1] },
            copy[1] switch { '-' => CopyForm.Absent, '?' => CopyForm.Unknown, '!' => CopyForm.Unreadable, _ => CopyForm.WellFormed }));

        Assert.Equal(good, string.Concat(CopyVerdict.Of([.. all], keep: default).Good));
    }

    [Fact]
    public void Copies_BetweenWhichAnOperatorChooses_AreShownWhereTheyDifferAndNoneIsCalledDamaged()
    {
        RecordCopy[] copies = [Of("a", "1\e"), Of("b", "22")];

        Assert.Equal($"site a: {new string('x', 40)}1.", copies[0].Beside(copies));
        Assert.Equal("site b has another value", CopyVerdict.Of(copies, keep: copies[0].Site).How);

        static RecordCopy Of(string site, string end) =>
            new(SiteId.Parse(site), 5, System.Text.Encoding.ASCII.GetBytes(new string('x', 500) + end), CopyForm.WellFormed);
    }

    [Fact]
    public void Names_MoreThanFit_AreNeverRuledOut()
    {
        var names = new KnownNames(1 << 10);
        for (var place = 1; place < 5_000; place++)
        {
            names.OnEntry(place, $"{place}");
            Assert.True(names.MayExist("1") && names.MayExist($"{place}"));
        }
    }
}
