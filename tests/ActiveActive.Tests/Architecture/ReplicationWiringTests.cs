using System.Text.RegularExpressions;
using ActiveActive.Replication;

namespace ActiveActive.Tests.Architecture;

/// <summary>Each class of replicated state takes the services that it needs, and none reaches them through another object.</summary>
public sealed class ReplicationWiringTests
{
    [Theory]
    [InlineData(nameof(ReplicationRuntime), "ReplicatedStateHostingExtensions.cs")]
    [InlineData(nameof(FacetDependencies), "ReplicatedStateFacet.cs", "ReplicatedStateHostingExtensions.cs")]
    public void Whole_AsCheckedOut_IsNamedOnlyWhereItIsPutTogether(string type, params string[] files) => Assert.Equal(
        files,
        from file in Directory.GetFiles(Path.Combine(Repository.Root, "src"), "*.cs", SearchOption.AllDirectories)
        let name = Path.GetFileName(file)
        where name != $"{type}.cs" && Regex.IsMatch(File.ReadAllText(file), $@"\b{type}\b")
        orderby name
        select name);
}
