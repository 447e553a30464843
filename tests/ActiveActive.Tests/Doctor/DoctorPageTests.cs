using System.Text.RegularExpressions;
using ActiveActive.Gateway.Admin.Doctor;
using ActiveActive.Operations;
using ActiveActive.Tests.Architecture;

namespace ActiveActive.Tests.Doctor;

/// <summary>
/// Every fault, limit and alert has a finding, and <c>docs/reference/doctor.md</c> says which. A new one fails here until it has.
/// </summary>
public sealed partial class DoctorPageTests
{
    private static readonly string Page = Read("docs/reference/doctor.md");

    [Fact]
    public void Kinds_OnThePage_AreThoseOfTheCode()
    {
        var told = string.Concat(
            from folder in (string[])
                ["Orleans.Core/Checkups", "Orleans.Core/Shards", "Orleans.Core/Views", "Gateway/Admin/Doctor", "Gateway/Load",
                    "Abstractions/Diagnostics"]
            from file in Directory.GetFiles(Path.Combine(Repository.Root, "src", $"ActiveActive.{folder}"))
            select File.ReadAllText(file)) + Read("src/ActiveActive.Orleans.Core/Import/ImportNeeds.cs");
        // These stand for kinds that processes name themselves.
        var signs = Enum.GetValues<Sign>().Except([Sign.Concern, Sign.SiloAway, Sign.ArbiterSlow, Sign.HubFails]).Select(s => $"{s}");
        var known = Watches.ByInstrument.Values.Select(watch => watch.Kind).Concat(signs).Concat(All(KindInCode(), told));

        Assert.Equal(known.Distinct().Order(StringComparer.Ordinal), All(KindOnPage(), Page).Distinct().Order(StringComparer.Ordinal));
    }

    [Fact]
    public void Faults_OfTheGuarantees_EachHaveAFinding() => Assert.Empty(
        Enumerable.Range(1, 34).Select(n => $"F{n}").Union(All(Fault(), Read("docs/guarantees.md"))).Except(All(Fault(), Rows())));

    /// <summary>The doctor always tells the age of the last backup, and leaves it to the operator which age is wrong.</summary>
    [Fact]
    public void Alerts_EachHaveAFinding() =>
        Assert.Equal(["BackupOld"], All(Alert(), Read("docs/reference/alerts.md")).Except(All(Word(), Rows())));

    [Fact]
    public void Limits_OfTheConfiguration_EachHaveAFindingOrAReasonWhyNot() =>
        Assert.Empty(All(Limit(), Read("docs/reference/configuration.md")).Except(All(Limit(), Page)));

    private static string Rows() => string.Join('\n', Page.Split('\n').Where(line => KindOnPage().IsMatch(line)));

    private static string Read(string file) => File.ReadAllText(Path.Combine(Repository.Root, file));

    private static IEnumerable<string> All(Regex what, string text) => what.Matches(text).Select(match => match.Groups[1].Value);

    [GeneratedRegex(@"(?<!=)""((?:[A-Z][a-z]+){2,})""")]
    private static partial Regex KindInCode();

    /// <summary>In the first cell of a row.</summary>
    [GeneratedRegex(@"(?m)(?<=^\| (?:`\w+`, )*)`(\w+)`")]
    private static partial Regex KindOnPage();

    [GeneratedRegex(@"\b(F\d+)\b")]
    private static partial Regex Fault();

    [GeneratedRegex(@"(?m)^### (\w+)$")]
    private static partial Regex Alert();

    [GeneratedRegex(@"(\w+)")]
    private static partial Regex Word();

    [GeneratedRegex(@"`(\w+:Max\w+)`")]
    private static partial Regex Limit();
}
