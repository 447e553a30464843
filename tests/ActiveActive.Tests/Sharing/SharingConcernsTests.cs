using System.Collections.Immutable;
using ActiveActive.Silo;
using Orleans.Metadata;

namespace ActiveActive.Tests.Sharing;

public sealed class SharingConcernsTests
{
    [Theory]
    [InlineData("poll", "anything", 1)]
    [InlineData("poll", StrongGroups.GrainProperty, 0)]
    [InlineData("other", "anything", 0)]
    public void SharedGrain_ThatAnotherSiloHasUnshared_IsAConcern(string type, string property, int expected) =>
        Assert.Equal(expected, SharingConcerns.Of(Manifest("poll", StrongGroups.GrainProperty), [Manifest(type, property)]).Count());

    private static GrainManifest Manifest(string type, string property) => new(
        ImmutableDictionary<GrainType, GrainProperties>.Empty.Add(
            GrainType.Create(type),
            new(ImmutableDictionary.Create<string, string>(StringComparer.Ordinal, StringComparer.Ordinal).Add(property, "1"))),
        ImmutableDictionary<GrainInterfaceType, GrainInterfaceProperties>.Empty);
}
