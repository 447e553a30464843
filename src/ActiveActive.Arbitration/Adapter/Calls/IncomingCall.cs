using System.Reflection;
using System.Runtime.ExceptionServices;
using Orleans.Serialization.Invocation;

namespace ActiveActive.Arbitration;

/// <summary>
/// Runs a call through other filters than Orleans would: one of ours past the application's, or a read from the far site's copy on an
/// instance of its own. Orleans' context names the relay there, which has neither the grain's attributes nor its filter (S25).
/// </summary>
internal sealed class IncomingCall(IIncomingGrainCallContext arrived, object grain, IIncomingGrainCallFilter[] filters)
    : IIncomingGrainCallContext
{
    private int _stage;

    public object Grain => grain;

    public MethodInfo ImplementationMethod => field ??= FindImplementation();

    public IGrainContext TargetContext => arrived.TargetContext;

    public IInvokable Request => arrived.Request;

    public GrainId? SourceId => arrived.SourceId;

    public GrainId TargetId => arrived.TargetId;

    public GrainInterfaceType InterfaceType => arrived.InterfaceType;

    public string InterfaceName => arrived.InterfaceName;

    public string MethodName => arrived.MethodName;

    public MethodInfo InterfaceMethod => arrived.InterfaceMethod;

    public object? Result { get => arrived.Result; set => arrived.Result = value; }

    public Response? Response { get => arrived.Response; set => arrived.Response = value; }

    public async Task Invoke()
    {
        var stage = _stage++;
        try
        {
            if (stage < filters.Length) await filters[stage].Invoke(this);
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
