using System.Text.Json;
using ActiveActive.Gateway.Admin.Drills;
using ActiveActive.Gateway.Routing;

namespace ActiveActive.Tests.Drills;

/// <summary>A drill that cannot work is refused before anything happens, and says where.</summary>
public sealed class DrillReaderTests
{
    private static readonly KnownSites Sites = new(SiteId.Parse("a"), [SiteId.Parse("a"), SiteId.Parse("b")]);

    [Fact]
    public void Supplied_AboutEitherSite_CanAllBeRead()
    {
        var drills = new DrillLibrary(new DrillSettings(null, null, [])).Read().Drills;

        Assert.Equal(
            ["arbiter-loss", "fail-back", "link-cut", "silo-loss", "site-evacuation", "site-loss", "store-loss"], drills.Keys);
        foreach (var (name, drill) in drills)
            foreach (var site in Sites.All)
            {
                var plan = new DrillReader(site, Sites).Read(drill);
                Assert.Equal(name, plan.Name);
                Assert.DoesNotContain(plan.Steps, s => s.ToString()!.Contains('{', StringComparison.Ordinal));
            }
    }

    /// <summary>The programs for Compose and Kubernetes know these.</summary>
    [Fact]
    public void Supplied_AskForFiveFaults() => Assert.Equal(
        ["kill arbiter:b", "cut link:b-a", "kill silo:b", "kill site:b", "pause store:b"],
        new DrillLibrary(new DrillSettings(null, null, [])).Read().Drills.Values
            .SelectMany(drill => new DrillReader(SiteId.Parse("b"), Sites).Read(drill).Steps.OfType<FaultStep>())
            .Select(step => $"{step.Kind} {step.Target}"));

    [Fact]
    public void Placeholders_StandForTheSiteAndTheOther()
    {
        var plan = Read("""{"name":"x","steps":[{"fault":"kill","target":"site:{site}","for":"1m"},{"groups":"{other}"}]}""", "b");

        Assert.Equal(
            [new FaultStep("kill", "site:b", TimeSpan.FromMinutes(1), null), new GroupsStep(SiteId.Parse("a"))], plan.Steps);
        Assert.Equal(["b"], plan.LostSites);
    }

    [Theory]
    [InlineData("""{"steps":[{"wait":"1s"}]}""", "name")]
    [InlineData("""{"name":"two words","steps":[{"wait":"1s"}]}""", "name")]
    [InlineData("""{"name":"x"}""", "steps")]
    [InlineData("""{"name":"x","steps":[]}""", "steps")]
    [InlineData("""{"name":"x","steps":[{"wait":"1s"},{"wiat":"1s"}]}""", "steps[1].wait")]
    [InlineData("""{"name":"x","steps":[{"wait":30}]}""", "steps[0].wait")]
    [InlineData("""{"name":"x","steps":[{"wait":"30"}]}""", "steps[0].wait")]
    [InlineData("""{"name":"x","steps":[{"wait":"1s","for":"2s"}]}""", "steps[0].for")]
    [InlineData("""{"name":"x","steps":[{"fault":"kill"}]}""", "steps[0].target")]
    [InlineData("""{"name":"x","steps":[{"fault":"rm -rf","target":"a-1"}]}""", "steps[0].fault")]
    [InlineData("""{"name":"x","steps":[{"fault":"kill","target":"--all"}]}""", "steps[0].target")]
    [InlineData("""{"name":"x","steps":[{"fault":"kill","target":"a-1;$(id)"}]}""", "steps[0].target")]
    [InlineData("""{"name":"x","steps":[{"fault":"kill","target":"site:c"}]}""", "steps[0].target")]
    [InlineData("""{"name":"x","steps":[{"fault":"kill","target":"{silo}"}]}""", "steps[0].target")]
    [InlineData("""{"name":"x","steps":[{"fault":"delay","target":"link:a-b"}]}""", "steps[0].delay")]
    [InlineData("""{"name":"x","steps":[{"fault":"cut","target":"link:a-b","for":"11m"}]}""", "steps[0].for")]
    [InlineData("""{"name":"x","steps":[{"shift":"c"}]}""", "steps[0].shift")]
    [InlineData("""{"name":"x","steps":[{"shift":"b","share":[101]}]}""", "steps[0].share")]
    [InlineData("""{"name":"x","steps":[{"until":"happy"}]}""", "steps[0].until")]
    [InlineData("""{"name":"x","steps":["wait"]}""", "steps[0]")]
    [InlineData("""{"name":"x","objectives":{"failedPercent":101},"steps":[{"wait":"1s"}]}""", "objectives.failedPercent")]
    [InlineData("""{"name":"x","objectives":{"recovery":"1s"},"steps":[{"wait":"1s"}]}""", "objectives.recovery")]
    [InlineData("""{"name":"x","step":[],"steps":[{"wait":"1s"}]}""", "step")]
    [InlineData("""[]""", "body")]
    public void Read_WhatCannotWork_IsRefusedWithItsPlace(string drill, string field) =>
        Assert.Equal(field, Assert.Throws<InvalidRequestException>(() => Read(drill)).Field);

    [Fact]
    public void Library_OwnDrills_StandBesideTheSuppliedOnes_AndABadOneIsNamed()
    {
        var folder = Directory.CreateTempSubdirectory("drills-").FullName;
        try
        {
            var library = new DrillLibrary(new DrillSettings(null, folder, []));
            File.WriteAllText(
                Path.Combine(folder, "mine.json"),
                "\uFEFF{ /* as people write */ \"name\": \"mine\", \"steps\": [ { \"wait\": \"1s\" }, ], }");
            Assert.Equal("mine", library.Find("mine").GetProperty("name").GetString());

            File.WriteAllText(Path.Combine(folder, "broken.json"), "{");
            Assert.Equal("mine", library.Find("mine").GetProperty("name").GetString());
            Assert.Contains("broken.json", Assert.Single(library.Read().Problems), StringComparison.Ordinal);
            Assert.Contains(
                "broken.json", Assert.Throws<InvalidRequestException>(() => library.Find("broken")).Message, StringComparison.Ordinal);

            File.WriteAllText(
                Path.Combine(folder, "broken.json"), "{\n\"name\": \"x\", \"about\": \"Übung\" }", System.Text.Encoding.Latin1);
            Assert.Contains("broken.json:2: what follows", Assert.Single(library.Read().Problems), StringComparison.Ordinal);
        }
        finally
        {
            Directory.Delete(folder, recursive: true);
        }
    }

    private static DrillPlan Read(string drill, string site = "a") =>
        new DrillReader(SiteId.Parse(site), Sites).Read(JsonElement.Parse(drill));
}
