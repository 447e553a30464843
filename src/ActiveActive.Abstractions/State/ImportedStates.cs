using Orleans.Runtime;

namespace ActiveActive;

/// <summary>The states of an activation that may need importing from the application's previous storage.</summary>
internal sealed class ImportedStates : ILifecycleObserver
{
    /// <summary>Request context key of a call whose only purpose is to make a grain import its states.</summary>
    public const string Mark = "aa.import";

    private readonly List<Func<bool>> _states = [];

    /// <summary>Whether the activation exists only to import.</summary>
    public bool IsAllItIsFor { get; private set; }

    /// <summary>Those of an activation; null when it has none.</summary>
    public static ImportedStates? Of(IGrainContext context) => context.GetComponent<ImportedStates>();

    /// <summary>Registers a state.</summary>
    /// <param name="context">The activation.</param>
    /// <param name="isThere">Whether it has data by now. Throws if the old data could not be imported.</param>
    public static void Note(IGrainContext context, Func<bool> isThere)
    {
        if (Of(context) is not { } states)
        {
            context.SetComponent(states = new ImportedStates());
            context.ObservableLifecycle.Subscribe(nameof(ImportedStates), GrainLifecycleStage.First, states);
        }

        states._states.Add(isThere);
    }

    /// <summary>Whether any of the states has data; checks them all.</summary>
    /// <exception cref="ActiveActiveException">The old data could not be imported.</exception>
    public bool AreThere() => _states.Aggregate(false, (any, isThere) => isThere() || any);

    /// <inheritdoc/>
    public Task OnStart(CancellationToken cancellationToken = default)
    {
        IsAllItIsFor = RequestContext.Get(Mark) is not null;
        return Task.CompletedTask;
    }

    /// <inheritdoc/>
    public Task OnStop(CancellationToken cancellationToken = default) => Task.CompletedTask;
}

/// <summary>Where a state was stored before the application migrated.</summary>
internal interface IImportedState
{
    /// <summary>Name of the state.</summary>
    string Name { get; }

    /// <summary>Name of the previous storage; null if there was none.</summary>
    string? ImportFrom { get; }

    /// <summary>Its name there; null for <see cref="Name"/>.</summary>
    string? ImportState { get; }
}

/// <summary>Reads grains' previous state from Orleans' own storage.</summary>
internal interface IFormerStates
{
    /// <summary>Whether strong state refuses rows that differ between the sites. If not, any site's is as good.</summary>
    bool ComparesSites { get; }

    /// <summary>The sites that may have data, by id. It changes when a site is added: read it once for an import.</summary>
    IReadOnlyList<SiteId> Sites { get; }

    /// <summary>Whether an export may have written imported states back.</summary>
    bool WereExported => false;

    /// <summary>A grain's state in a site's storage; null if there is none.</summary>
    /// <param name="site">The site.</param>
    /// <param name="from">The state.</param>
    /// <param name="grain">The grain.</param>
    /// <param name="withShared">Whether a state that all sites shared counts as this site's. It must be imported once.</param>
    /// <exception cref="SiteUnavailableException">Unknown: the site or its storage did not answer, or the state is unreadable.</exception>
    Task<T?> ReadAsync<T>(SiteId site, IImportedState from, Orleans.Runtime.GrainId grain, bool withShared) where T : class;
}
