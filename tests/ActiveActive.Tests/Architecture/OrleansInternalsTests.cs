using System.Text.RegularExpressions;

namespace ActiveActive.Tests.Architecture;

/// <summary>O10: one folder touches what Orleans does not make public.</summary>
public sealed partial class OrleansInternalsTests
{
    /// <summary>These look into the application's classes, our own, or other libraries'. A new one must not look into Orleans.</summary>
    private static readonly string[] OtherReflection =
    [
        "AddsUpMarks", "ApplicationConverters",
        "ArgumentValues", "DatabaseKeys", "EventReader", "InvariantConsole", "JournalSnapshots", "MembershipUse",
        "ObjectGraphs", "OrleansAttributes", "RebuiltConverters", "ReceivedReferences", "ReusedStreams", "SdkState", "SharedImports",
        "StateCollections", "StateContract", "StateObject", "StreamSubscribers", "StrongExport", "TableTrial", "VisibleLogs",
        "WebKeysHosting", "WebStateReport",
    ];

    [Fact]
    public void Sources_OutsideTheLayer_TouchNoInternals() => Assert.Equal(
        OtherReflection,
        Directory.GetFiles(Path.Combine(Repository.Root, "src"), "*.cs", SearchOption.AllDirectories)
            .Where(file => Path.GetFileName(Path.GetDirectoryName(file)) != "OrleansInternals" && File.ReadLines(file).Any(Touches))
            .Select(Path.GetFileNameWithoutExtension).Order(StringComparer.Ordinal));

    [Theory]
    [InlineData("typeof(Silo).Assembly.GetType(\"Orleans.Runtime.Catalog\")")]
    [InlineData("type.GetProperty(\"Status\", BindingFlags.Instance | BindingFlags.NonPublic)")]
    [InlineData("[UnsafeAccessor(UnsafeAccessorKind.Method)]")]
    [InlineData("request.GetInterfaceType().Name == \"IGrainCallCancellationExtension\"")]
    [InlineData("context.InterfaceName != \"Orleans.Streams.IStreamConsumerExtension\"")]
    [InlineData("service.KeyedImplementationType")]
    [InlineData("factory.Target?.GetType().GetFields()")]
    [InlineData("OrleansMembers.TypeOf(\"Core\", \"Message\")")]
    public void Rule_AWayIn_IsFound(string line) => Assert.True(Touches(line));

    [Fact]
    public void Lookup_OfWhatOrleansHasChanged_NamesItWithTheVersionsAndTheRemedy() => Assert.Matches(
        $@"^ActiveActive.Orleans \d\S+ cannot work with Orleans {OrleansMembers.Running}, which has changed GrainId.gone. Use version",
        Assert.Throws<OrleansConfigurationException>(() => OrleansMembers.Getter<int>(typeof(GrainId), "gone")).Message);

    /// <summary>A silo would only warn of these.</summary>
    [Theory]
    [InlineData(typeof(StopInternals))]
    [InlineData(typeof(GatewayInternals))]
    [InlineData(typeof(CrashInternals))]
    [InlineData(typeof(ClientStopInternals))]
    [InlineData(typeof(TestInternals))]
    public void OptionalHooks_InThisOrleans_AreAllThere(Type internals) => OrleansMembers.Verify(internals);

    [Fact]
    public void Packages_AsCheckedOut_AcceptOnlyPatchesOfTheTestedOrleans()
    {
        var (props, tested) =
            (File.ReadAllLines(Path.Combine(Repository.Root, "Directory.Packages.props")), new Version(OrleansMembers.Tested));

        Assert.Contains($"    <OrleansRange>[$(OrleansVersion),{tested.Major}.{tested.Minor + 1}.0)</OrleansRange>", props);
        Assert.All(
            props.Where(line => line.Contains("\"Microsoft.Orleans.", StringComparison.Ordinal)),
            line => Assert.Contains("$(OrleansRange)", line, StringComparison.Ordinal));
    }

    private static bool Touches(string line) => WayIn().IsMatch(line) && !Harmless().IsMatch(line);

    [GeneratedRegex(
        @"NonPublic|UnsafeAccessor|Assembly\.GetType\(|GetField\(|ImplementationType|\.Target\??\.GetType|Method\.DeclaringType\?"
        + @"|Interface(Name|Type\(\)\.Name) (==|!=|is) ""|OrleansMembers\b(?!\.(Verify|Changed))")]
    private static partial Regex WayIn();

    /// <summary>The constructors of the application's grains, and members that the compiler knows.</summary>
    [GeneratedRegex(@"grainClass\.GetConstructors|nameof\(\w+\), BindingFlags")]
    private static partial Regex Harmless();
}
