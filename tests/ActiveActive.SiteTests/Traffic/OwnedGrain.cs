using System.Globalization;
using Orleans.Metadata;
using Orleans.Runtime;

namespace ActiveActive.Tests.Traffic;

[Alias("test.IOwnedGrain")]
public interface IOwnedGrain : IGrainWithStringKey
{
    /// <summary>Says where it is, or, where the owner is not, who owns a group.</summary>
    [Alias("Where")]
    Task<string> Where(string owner, int group);
}

/// <summary>Seems to have strong state.</summary>
[Owned]
public sealed class OwnedGrain(SiteName site) : Grain, IOwnedGrain
{
    public const int Groups = 4;

    public Task<string> Where(string owner, int group) =>
        site.Name == owner ? Task.FromResult(site.Name) : throw new NotOwnerException(new(group), SiteId.Parse(owner), $"{owner}-1", 1);
}

[AttributeUsage(AttributeTargets.Class)]
public sealed class OwnedAttribute : Attribute, IGrainPropertiesProviderAttribute
{
    public void Populate(IServiceProvider services, Type grainClass, GrainType grainType, Dictionary<string, string> properties) =>
        properties[StrongGroups.GrainProperty] = OwnedGrain.Groups.ToString(CultureInfo.InvariantCulture);
}
