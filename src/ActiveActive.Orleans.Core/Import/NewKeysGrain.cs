using System.Reflection;
using ActiveActive.SiteLink;
using Orleans.Concurrency;

namespace ActiveActive.Silo.Import;

/// <inheritdoc cref="INewKeysGrain"/>
/// <remarks>Its services are no constructor parameters: every silo with this library knows the class, even if it does not use it.</remarks>
[GrainType(INewKeysGrain.Type), StatelessWorker(1), Reentrant]
internal sealed class NewKeysGrain(IServiceProvider services) : Grain, INewKeysGrain
{
    private static readonly MethodInfo ReadShared =
        typeof(NewKeysGrain).GetMethod(nameof(ReadSharedAsync), BindingFlags.Instance | BindingFlags.NonPublic)!;

    private static readonly MethodInfo ReadAttributed =
        typeof(NewKeysGrain).GetMethod(nameof(ReadAttributedAsync), BindingFlags.Instance | BindingFlags.NonPublic)!;

    /// <inheritdoc/>
    public async Task<NewKeys> TouchAsync()
    {
        var sources = services.GetService<ImportSources>()?.All ?? [];
        var failures = await Task.WhenAll(sources.Select(source => Task.Run(() => TouchAsync(source))));
        return new(sources.Count, [.. failures.OfType<string>()]);
    }

    /// <returns>Why a new grain would be refused; null if it would not.</returns>
    private async Task<string?> TouchAsync(ImportSource source)
    {
        if (source.Kind == ImportKind.Undeclared || source.Class.ContainsGenericParameters) return FindMissingSite(source);
        try
        {
            var read = (source.Attribute is null ? ReadShared : ReadAttributed).MakeGenericMethod(source.Type);
            await (Task)read.Invoke(this, [source, source.StateOf(new GrainKeys(source.Class).New())])!;
            return null;
        }
        catch (ActiveActiveException refusal)
        {
            return $"{source.Subject}: {refusal.Message}";
        }
    }

    /// <summary>For a state whose name or class only its grain knows.</summary>
    private string? FindMissingSite(ImportSource source)
    {
        var away = services.GetRequiredService<ISiteLink>().Peers.Where(peer => !peer.Status.IsConnected).Select(peer => peer.Site);
        return services.GetService<ISiteList>().Needed(away)
            .Where(site => services.GetRequiredService<ImportNeeds>().Of(site).Contains(source))
            .Select(site => $"{source.Subject}: site {site} may have its old data. See 'activeactive doctor'.").FirstOrDefault();
    }

    private Task<IGrainState<T>?> ReadSharedAsync<T>(ImportSource _, FormerState state) =>
        services.GetRequiredService<SharedImports>().ReadAsync<T>(state);

    private async Task ReadAttributedAsync<T>(ImportSource source, FormerState state) where T : class
    {
        var former = services.GetRequiredService<IFormerStates>();
        foreach (var site in former.Sites) await former.ReadAsync<T>(site, source.Attribute!, state.Grain, withShared: false);
    }
}
