using System.ComponentModel;

namespace ActiveActive;

/// <summary>
/// Section <c>Sharing</c>: what becomes of grain classes that do not say how they are shared. The same at every silo of every site.
/// </summary>
/// <remarks>An attribute on the class or its states decides first. Then the closest name in <see cref="Strong"/> or
/// <see cref="SiteLocal"/>: the class, its longest namespace, its assembly. Then <see cref="Default"/>.</remarks>
public sealed class SharingOptions
{
    /// <summary>For grain classes that nothing else decides. A silo that has such a class does not start until this is set.</summary>
    [Description("required for ordinary grains. Strong: each exists once across the sites; SiteLocal: once in each site")]
    public SharingMode Default
    {
        get => ChosenDefault ?? SharingMode.SiteLocal;
        set => ChosenDefault = value;
    }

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

    /// <summary>Names of Json.NET converters and storage serializers that hide nothing, so that state classes may do without.</summary>
    [Description("list of your Json.NET converters and storage serializers that state classes and views may do without")]
    public IList<string> IgnoredConverters { get; } = [];

    /// <summary>Where the data is that the application stored before it was shared; default <see cref="SharingImport.AnySite"/>.</summary>
    /// <remarks>Setting it to that accepts an import that cannot end by itself.</remarks>
    [Description("where to look for data from before it was shared: AnySite, OwnSite (each site's providers have all of it) or None")]
    public SharingImport Import
    {
        get => ChosenImport ?? SharingImport.AnySite;
        set => ChosenImport = value;
    }

    /// <summary>How many rows of the old providers each site imports in the background; default 250, and 0 for none.</summary>
    [Description("rows a second that each site imports from the old providers in the background; 0 for none")]
    public int ImportStatesPerSecond { get; set; } = 250;

    /// <summary>Null unless the application has set <see cref="Default"/>.</summary>
    internal SharingMode? ChosenDefault { get; set; }

    /// <summary>Null unless the application has set <see cref="Import"/>.</summary>
    internal SharingImport? ChosenImport { get; set; }

    /// <summary>Whether the application's providers stay in use, because the silo has no site and its own stores are in memory.</summary>
    internal bool UsesOwnProviders { get; set; }

    /// <summary>Whether the silo starts in spite of warnings. A test cluster has test doubles, and no data to lose.</summary>
    internal bool OnlyWarns { get; set; }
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
