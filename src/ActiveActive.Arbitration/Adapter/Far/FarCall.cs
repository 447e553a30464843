using System.Reflection;
using System.Runtime.ExceptionServices;
using Orleans.Serialization.Invocation;

namespace ActiveActive.Arbitration;

/// <summary>A read from the far site's copy, as the silo's call filters and the grain's own would see it at the owner (S25).</summary>
/// <remarks>Orleans' context names the relay, which has neither the grain's attributes nor its filter.</remarks>
internal sealed class FarCall(IIncomingGrainCallContext atRelay, object grain, IIncomingGrainCallFilter[] filters)
    : IIncomingGrainCallContext
{
    private int _stage;

    public object Grain => grain;

    public MethodInfo ImplementationMethod => field ??= FindImplementation();

    public IGrainContext TargetContext => atRelay.TargetContext;

    public IInvokable Request => atRelay.Request;

    public GrainId? SourceId => atRelay.SourceId;

    public GrainId TargetId => atRelay.TargetId;

    public GrainInterfaceType InterfaceType => atRelay.InterfaceType;

    public string InterfaceName => atRelay.InterfaceName;

    public string MethodName => atRelay.MethodName;

    public MethodInfo InterfaceMethod => atRelay.InterfaceMethod;

    public object? Result { get => atRelay.Result; set => atRelay.Result = value; }

    public Response? Response { get => atRelay.Response; set => atRelay.Response = value; }

    public async Task Invoke()
    {
        var stage = _stage++;
        try
        {
            if (stage < filters.Length) await filters[stage].Invoke(this);
            else if (stage == filters.Length && grain is IIncomingGrainCallFilter own) await own.Invoke(this);
            else if ((Response = await Request.Invoke()).Exception is { } thrown) ExceptionDispatchInfo.Throw(thrown);
        }
        finally
        {
            // A filter may try again.
            _stage--;
        }
    }

    private MethodInfo FindImplementation()
    {
        var (method, map) = (InterfaceMethod, grain.GetType().GetInterfaceMap(InterfaceMethod.DeclaringType!));
        var found = map.TargetMethods[Array.FindIndex(map.InterfaceMethods, method.HasSameMetadataDefinitionAs)];
        return method.IsConstructedGenericMethod ? found.MakeGenericMethod(method.GetGenericArguments()) : found;
    }
}
