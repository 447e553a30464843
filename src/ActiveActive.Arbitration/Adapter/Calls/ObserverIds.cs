using Microsoft.Extensions.DependencyInjection;
using Orleans.GrainReferences;
using Orleans.Metadata;
using Orleans.Serialization.Invocation;

namespace ActiveActive.Arbitration;

/// <summary>
/// Decides which id an observer has in this site. A client's object and a grain with one activation keep theirs, which mean the same
/// everywhere. Any other observing grain has a twin here, so its id is tagged with its site. Thread-safe.
/// </summary>
internal sealed class ObserverIds(ISiteIdentity identity, IServiceProvider services)
{
    /// <summary>Type of tagged ids. No grain has it.</summary>
    public static readonly GrainType Tagged = GrainType.Create("aa.other-site");

    /// <summary>Only silos that find a client without a tag have this grain.</summary>
    private static readonly GrainType OfNewerSilos = GrainType.Create(GroupRecordsGrain.Type);

    // Orleans' serializer makes references through a factory that takes no context.
    [ThreadStatic]
    private static SiteId _readingFrom;

    [ThreadStatic]
    private static bool _isFinal;

    /// <summary>Whether this cluster has a silo that reaches the other site's clients only by a tagged id.</summary>
    public bool HasOlderSilos => services.GetRequiredService<IClusterManifestProvider>().Current.AllGrainManifests
        .Any(silo => !silo.Grains.ContainsKey(OfNewerSilos));

    /// <summary>Until the result is disposed of, the observers that this thread deserializes come from a site.</summary>
    public static Reading ReadFrom(SiteId site)
    {
        _readingFrom = site;
        return default;
    }

    public static GrainId Tag(SiteId site, GrainId id) => GrainId.Create(Tagged, $"{site}/{id}");

    public static (SiteId Site, GrainId Observer) Untag(GrainId id)
    {
        var key = id.Key.ToString()!;
        var slash = key.IndexOf('/', StringComparison.Ordinal);
        return (SiteId.Parse(key[..slash]), GrainId.Parse(key[(slash + 1)..]));
    }

    /// <summary>The reference to use in place of an observer's that has just been made.</summary>
    public GrainReference Adopt(GrainReference made)
    {
        if (_isFinal) return made;
        // Older silos tag clients too, and have stored such ids. Unsubscribing needs them equal to the plain ones.
        if (made.GrainId.Type == Tagged && Untag(made.GrainId).Observer is var plain && plain.IsClient()) return With(made, plain);
        // Applications read the keys of references to grain interfaces.
        return _readingFrom.IsNone || made is IGrain || made.GrainId.IsClient() ? made : Translate(made, _readingFrom);
    }

    /// <summary>Translates those arguments of a call from another site that <see cref="Adopt"/> has left as they were.</summary>
    public void TranslateArguments(IInvokable call, SiteId from, GrainId target)
    {
        for (var i = 0; i < call.GetArgumentCount(); i++)
            if (call.GetArgument(i) is GrainReference argument
                && (argument is not IGrainObserver || (argument.GrainId.IsClient() ? MayRunOnOlderSilo(target) : argument is IGrain)))
                call.SetArgument(i, Translate(argument, from));
    }

    /// <summary>Tags a reference that exists only in the site that has sent it, or untags one that has come home.</summary>
    public GrainReference Translate(GrainReference sent, SiteId from)
    {
        var id = sent.GrainId;
        if (id.Type == Tagged) return Untag(id) is var (site, plain) && site == identity.Site ? With(sent, plain) : sent;
        return id.IsClient() || (sent is IGrainObserver && !services.GetRequiredService<StrongGrains>().IsStrong(id))
            ? With(sent, Tag(from, id)) : sent;
    }

    /// <summary>Another silo of this version drops the tag again when it deserializes the call.</summary>
    private bool MayRunOnOlderSilo(GrainId target) =>
        HasOlderSilos && services.GetRequiredService<IOwnership>() is var engine
        && engine.FindHeld(engine.GroupOf(target)) is null;

    private GrainReference With(GrainReference reference, GrainId id)
    {
        _isFinal = true;
        try
        {
            return services.GetRequiredService<GrainReferenceActivator>().CreateReference(id, reference.InterfaceType);
        }
        finally
        {
            _isFinal = false;
        }
    }

    /// <summary>Ends <see cref="ReadFrom"/>.</summary>
    public readonly ref struct Reading : IDisposable
    {
        public void Dispose() => _readingFrom = default;
    }
}
