using Orleans.Runtime;

namespace ActiveActive;

/// <summary>The states of an activation that may have been elsewhere before the application moved in.</summary>
internal sealed class ImportedStates : ILifecycleObserver
{
    /// <summary>In the context of a request that does nothing but have a grain take over its states.</summary>
    public const string Mark = "aa.import";

    private readonly List<Func<bool>> _states = [];

    /// <summary>Whether the activation was made for that alone.</summary>
    public bool IsAllItIsFor { get; private set; }

    /// <summary>Those of an activation; null when it has none.</summary>
    public static ImportedStates? Of(IGrainContext context) => context.GetComponent<ImportedStates>();

    /// <summary>Notes one of them.</summary>
    /// <param name="context">The activation.</param>
    /// <param name="isThere">Whether it has something by now. Throws when what there was could not be taken over.</param>
    public static void Note(IGrainContext context, Func<bool> isThere)
    {
        if (Of(context) is not { } states)
        {
            context.SetComponent(states = new ImportedStates());
            context.ObservableLifecycle.Subscribe(nameof(ImportedStates), GrainLifecycleStage.First, states);
        }

        states._states.Add(isThere);
    }

    /// <summary>Whether the grain has something in any of them; asks all.</summary>
    /// <exception cref="ActiveActiveException">What there was could not be taken over.</exception>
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

/// <summary>What a state says of where it was before the application moved in.</summary>
internal interface IImportedState
{
    /// <summary>Name of the state.</summary>
    string Name { get; }

    /// <summary>Name of the storage that had it; null when there was none.</summary>
    string? ImportFrom { get; }

    /// <summary>Name that it had there; null for <see cref="Name"/>.</summary>
    string? ImportState { get; }
}

/// <summary>Reads what grains had in Orleans' own storage before.</summary>
internal interface IFormerStates
{
    /// <summary>The sites that may have something, in the same order everywhere.</summary>
    IReadOnlyList<SiteId> Sites { get; }

    /// <summary>What a site's storage has of a grain; null when it has nothing.</summary>
    /// <exception cref="SiteUnavailableException">It is not known: the site or its storage did not answer, or the state cannot be
    /// read.</exception>
    Task<T?> ReadAsync<T>(SiteId site, IImportedState from, Orleans.Runtime.GrainId grain) where T : class;
}
