using System.Globalization;
using System.Text.RegularExpressions;

namespace ActiveActive.LocalWorld.Deploying;

/// <summary>Keeps the installations on one machine apart: each has a number, which shifts its ports and subnets. Pure.</summary>
internal static partial class MachineSlot
{
    /// <summary>With more, the gateways' ports would reach those of the monitoring.</summary>
    public const int Count = 10;

    private const int PortsApart = 100;

    /// <summary>The lowest that no installation beside a new one has; <see cref="Count"/> if all are taken.</summary>
    public static int Choose(DeploymentChoices choices, IEnumerable<DeploymentPlan> neighbours) =>
        choices.Target != DeploymentTarget.OneMachine ? 0 : Enumerable.Range(0, Count)
            .Except(neighbours.Where(other => other.Choices.Target == DeploymentTarget.OneMachine).Select(other => other.Slot))
            .DefaultIfEmpty(Count).First();

    /// <summary>Moves the published ports and the addresses in a text of ours.</summary>
    public static string Shift(string text, int slot) =>
        Subnet().Replace(Port().Replace(text, port => Add(port, slot * PortsApart)), third => Add(third, slot * 2));

    private static string Add(Match number, int more) =>
        (int.Parse(number.ValueSpan, CultureInfo.InvariantCulture) + more).ToString(CultureInfo.InvariantCulture);

    [GeneratedRegex(@"(?<=:)(18|19|28)\d{3}\b")]
    private static partial Regex Port();

    [GeneratedRegex(@"(?<=\b172\.30\.)[12](?=\.)")]
    private static partial Regex Subnet();
}
