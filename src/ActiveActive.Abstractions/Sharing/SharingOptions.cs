using System.ComponentModel;

namespace ActiveActive;

/// <summary>
/// Section <c>Sharing</c>: what becomes of grain classes that do not say how they are shared. The same at every silo of every site.
/// </summary>
/// <remarks>An attribute on the class or its states decides first. Then the closest name in <see cref="Strong"/> or
/// <see cref="SiteLocal"/>: the class, its longest namespace, its assembly. Then <see cref="Default"/>.</remarks>
public sealed class SharingOptions
{
    /// <summary>For grain classes that nothing else decides; default <see cref="SharingMode.SiteLocal"/>.</summary>
    [Description("Strong: each grain exists once across the sites, with its state in both; SiteLocal: once in each site")]
    public SharingMode Default { get; set; }

    /// <summary>Full names of grain classes, namespaces and assemblies that are <see cref="SharingMode.Strong"/>.</summary>
    [Description("list of grain classes, namespaces and assemblies that exist once across the sites")]
    public IList<string> Strong { get; } = [];

    /// <summary>Full names of grain classes, namespaces and assemblies that are <see cref="SharingMode.SiteLocal"/> on purpose.</summary>
    /// <remarks>It also takes the names that the sharing report's warnings give, such as <c>stream:chat</c>.</remarks>
    [Description("list of grain classes, namespaces and assemblies that exist once in each site on purpose")]
    public IList<string> SiteLocal { get; } = [];

    /// <summary>Providers that stay the truth, such as a database that spans both sites. The unnamed one is <c>Default</c>.</summary>
    [Description("list of storage providers that strong state does not stand in for; the unnamed one is Default")]
    public IList<string> KeepProviders { get; } = [];

    /// <summary>Where the data is that the application stored before it was shared; default <see cref="SharingImport.AnySite"/>.</summary>
    [Description("where to look for data from before it was shared: AnySite, OwnSite (each site's providers have all of it) or None")]
    public SharingImport Import { get; set; }

    /// <summary>How many rows of the old providers each site imports in the background; default 250, and 0 for none.</summary>
    [Description("rows a second that each site imports from the old providers in the background; 0 for none")]
    public int ImportStatesPerSecond { get; set; } = 250;
}

/// <summary>How a grain class is shared between the sites.</summary>
public enum SharingMode
{
    /// <summary>Each site has its own grain, with its own state.</summary>
    SiteLocal,

    /// <summary>As with <see cref="GlobalSingleInstanceAttribute"/>. Stateless workers stay in their caller's silo.</summary>
    Strong,
}

/// <summary>Where strong state looks for what a provider stored before strong state stood in for it.</summary>
public enum SharingImport
{
    /// <summary>In every site. A new state needs them all, until their imports are complete or they prove to have one database.</summary>
    AnySite,

    /// <summary>In the site that needs it: every site's provider has all the data.</summary>
    OwnSite,

    /// <summary>Nowhere: there was none, or it has all been imported.</summary>
    None,
}
