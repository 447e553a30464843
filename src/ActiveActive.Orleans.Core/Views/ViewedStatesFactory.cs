using System.Reflection;
using System.Text;
using ActiveActive.Arbitration;
using ActiveActive.Protocol.Replication;
using ActiveActive.Replication;
using ActiveActive.Silo.Import;
using ActiveActive.Store;
using Orleans.Metadata;

namespace ActiveActive.Silo.Views;

/// <summary>Finds where a view's states are stored, and how their grain reads them.</summary>
internal sealed class ViewedStatesFactory(IServiceProvider services, GrainTypeResolver types, SiteProviders providers)
{
    /// <returns>Null if the sites do not share the state, with this silo's settings.</returns>
    public IViewedStates? For(DeclaredView view, int store) => typeof(ViewedStatesFactory)
        .GetMethod(nameof(Make), BindingFlags.Instance | BindingFlags.NonPublic)!.MakeGenericMethod(view.State)
        .CreateDelegate<Func<DeclaredView, GrainType, int, IViewedStates?>>(this)(view, types.GetGrainType(view.GrainClass), store);

    private IViewedStates? Make<T>(DeclaredView view, GrainType grain, int store) where T : class => view.Declaration switch
    {
        ParameterInfo parameter when parameter.GetCustomAttribute<ReplicatedStateAttribute>() is { } replicated =>
            Replicated<T>(grain, parameter, replicated),
        _ when services.GetService<IGroupOwnership>() is null => null,
        ParameterInfo parameter when parameter.GetCustomAttribute<StrongStateAttribute>() is { } strong =>
            Strong<T>(grain, store, strong.Name, CodecOf(strong)),
        DeclaredState state when providers.SharedOf(view.GrainClass).Contains(state) =>
            Strong<T>(grain, store, state.Name, providers.FormsOf(state.Provider, state.IsTransactional)),
        _ => null,
    };

    private IStrongStateCodec CodecOf(StrongStateAttribute state) => services.GetRequiredService<IStrongStateCodec>() is var codec
        && codec is JsonStrongStateCodec json && state.ImportFrom is { } provider ? json.After(provider) : codec;

    private ViewedStrongStates<T> Strong<T>(GrainType grain, int store, string state, IStrongStateCodec codec) =>
        ActivatorUtilities.CreateInstance<ViewedStrongStates<T>>(services, grain, store, state, codec);

    private ViewedReplicatedStates<T>? Replicated<T>(GrainType grain, ParameterInfo parameter, ReplicatedStateAttribute state)
        where T : class => services.GetService<StoreConnection>() is not { } connection ? null : new(
        new ViewSource(IsStrong: false, Encoding.UTF8.GetByteCount(connection.Keys.BucketStart(0, 0)), $"{state.Name}/{grain}/", ""),
        ReplicatedStateMapper.SchemaOf(parameter, state),
        services.GetRequiredService<MergedClass>().Of<T>(ReplicatedParameters.AddsUp(parameter)),
        services.GetRequiredService<ReplicationPeers>(), services.GetRequiredService<ReplicaLimits>());
}
