using System.Text.RegularExpressions;
using ActiveActive.Arbitration;

namespace ActiveActive.Tests.Architecture;

/// <summary>Strong state has four layers, and none names a type of a later one.</summary>
public sealed partial class LayerTests
{
    /// <summary>A cell commits a state with its lock and its events, so those three know each other.</summary>
    private static readonly string[][] Layers = [["Core"], ["Storage", "Transactions", "Outbox"], ["Far"], ["Adapter"]];
    private static readonly string Project = Path.Combine(Repository.Root, "src", "ActiveActive.Arbitration");

    [Fact]
    public void Arbitration_AsCheckedOut_HasAllItsCodeInTheLayers() =>
        Assert.Equal(Directory.GetFiles(Project, "*.cs", SearchOption.AllDirectories).Length, Layers.Sum(layer => Read(layer).Count));

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    [InlineData(2)]
    public void Layer_AsCheckedOut_KnowsNeitherLaterOnesNorActivations(int layer)
    {
        HashSet<string> later =
        [
            nameof(IGrainContext), nameof(IIncomingGrainCallContext), nameof(ISiloBuilder), nameof(SiloAddress),
            .. Layers[(layer + 1)..].SelectMany(Read).SelectMany(file => Declaration().Matches(file.Value))
                .Select(type => type.Groups[1].Value),
        ];

        Assert.Contains("StrongRelay", later);
        Assert.Empty(
            from file in Read(Layers[layer]) from name in Uses(file.Value).Intersect(later) select $"{Path.GetFileName(file.Key)}: {name}");
    }

    /// <summary>All other code is given the part or the role that it needs.</summary>
    [Theory]
    [InlineData(nameof(OwnershipEngine), "StrongStateRuntime.cs")]
    [InlineData(nameof(StrongStateRuntime), "StrongStateHostingExtensions.cs")]
    public void Whole_AsCheckedOut_IsNamedOnlyWhereItIsPutTogether(string type, string assembler) => Assert.Equal(
        [assembler],
        from file in Directory.GetFiles(Path.Combine(Repository.Root, "src"), "*.cs", SearchOption.AllDirectories)
        let name = Path.GetFileName(file)
        where !name.StartsWith($"{type}.", StringComparison.Ordinal) && Uses(File.ReadAllText(file)).Contains(type)
        select name);

    [Fact]
    public void Rule_ACallACommentAndAMember_FindsOnlyTheCall() =>
        Assert.Equal(["Relay"], Uses("int Coordinator = Relay.Of(Coordinator); // Lease"));

    private static Dictionary<string, string> Read(string[] layer) => layer
        .SelectMany(folder => Directory.GetFiles(Path.Combine(Project, folder), "*.cs", SearchOption.AllDirectories))
        .ToDictionary(file => file, File.ReadAllText);

    private static IEnumerable<string> Uses(string source) => Name().Matches(source).Select(name => name.Groups[1].Value)
        .Except(Member().Matches(source).Select(member => member.Groups[1].Value).Append(""));

    [GeneratedRegex(@"^(?:public|internal) [a-z ]*(?:class|record|struct|interface|enum) (\w+)", RegexOptions.Multiline)]
    private static partial Regex Declaration();

    [GeneratedRegex(@"//.*|(?<![.\w])([A-Z]\w+)")]
    private static partial Regex Name();

    /// <summary>A value of these types may be named like a class.</summary>
    [GeneratedRegex(@"\b(?:int|GrainId|SiteId\?) (\w+)")]
    private static partial Regex Member();
}
