using System.Globalization;
using System.Text.RegularExpressions;
using ActiveActive.Arbitration;
using ActiveActive.Replication;
using ActiveActive.Traffic;

namespace ActiveActive.Tests.Documentation;

/// <summary>The table of limits in <c>docs/reference/sizing.md</c> has every limit, with the default that it really has.</summary>
public sealed partial class LimitsTableTests
{
    /// <summary>These only tune: nothing is refused or dropped beyond them.</summary>
    private static readonly string[] NoLimits = ["Replication:MaxClockAhead", "Replication:MaxMemoryAge", "SiteLink:MaxBatchBytes"];

    private static readonly string[][] Table = Manual.Rows("docs/reference/sizing.md", "Limits");

    [Fact]
    public void Limits_OfTheConfigurationAndOfTheWarnings_EachHaveARow() => Assert.Empty(
        Configured().Keys.Where(key => key.Contains(":Max", StringComparison.Ordinal)).Union(DataLimit.All.Select(limit => limit.Setting))
            .Except(NoLimits).Except(Table.SelectMany(row => Codes(row[1]))));

    [Fact]
    public void Defaults_InTheTable_AreThoseOfTheConfigurationOrTheCode()
    {
        var real = Configured();
        foreach (var options in new object[] { new StrongStateOptions(), new ReplicationOptions(), new MultiClusterClientOptions() })
            foreach (var property in options.GetType().GetProperties())
                real[$"{options.GetType().Name}.{property.Name}"] = $"{property.GetValue(options)}";

        string[] wrong =
        [
            .. from row in Table
               from setting in Codes(row[1])
               let expected = real.GetValueOrDefault(setting, "no such setting")
               where Amount(expected) != Amount(row[2])
               select $"{setting}: {row[2]} in the table, {expected} elsewhere",
        ];
        Assert.True(wrong.Length == 0, string.Join('\n', wrong));
    }

    [Fact]
    public void Findings_InTheTable_AreThoseOfTheDoctor()
    {
        Assert.Empty(Table.SelectMany(row => Codes(row[4]))
            .Except(Manual.Rows("docs/reference/doctor.md").SelectMany(row => Codes(row[0]))));
        Assert.Equal(
            DataLimit.All.Select(limit => limit.Setting).Order(StringComparer.Ordinal),
            Table.Where(row => Codes(row[4]).Contains(DataLimit.Kind)).SelectMany(row => Codes(row[1])).Order(StringComparer.Ordinal));
    }

    /// <summary>The defaults by setting. A row may have several of both.</summary>
    private static Dictionary<string, string> Configured()
    {
        var defaults = new Dictionary<string, string>(StringComparer.Ordinal);
        foreach (var row in Manual.Rows("docs/reference/configuration.md").Where(row => row.Length > 2))
        {
            var values = row[1].Split(", ");
            foreach (var (i, key) in Codes(row[0]).Index()) defaults[key] = values[Math.Min(i, values.Length - 1)];
        }

        return defaults;
    }

    private static IEnumerable<string> Codes(string cell) => Code().Matches(cell).Select(match => match.Groups[1].Value);

    /// <summary>One spelling for <c>4 MiB</c> and <c>4194304</c>, for <c>10 s</c> and <c>00:00:10</c>, and for no default.</summary>
    private static string Amount(string text) => text.Trim('`').Replace(",", "", StringComparison.Ordinal).Split(' ') switch
    {
        ["" or "—" or "0" or "none"] => "",
        [var number, "KiB"] => $"{Whole(number) << 10}",
        [var number, "MiB"] => $"{Whole(number) << 20}",
        [var number, "s"] => $"{TimeSpan.FromSeconds(Whole(number))}",
        [var number, "h"] => $"{TimeSpan.FromHours(Whole(number))}",
        var words => string.Join(' ', words),
    };

    private static long Whole(string number) => long.Parse(number, CultureInfo.InvariantCulture);

    [GeneratedRegex("`([^`]+)`")]
    private static partial Regex Code();
}
