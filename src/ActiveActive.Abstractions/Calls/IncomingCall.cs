using System.Reflection;
using System.Runtime.ExceptionServices;
using Orleans.Serialization;
using Orleans.Serialization.Invocation;

namespace ActiveActive;

/// <summary>
/// Runs the rest of a call as Orleans does, where its context would mislead the filters: it names the silo that has sent the call on
/// (S36), or a relay, which has neither the grain's attributes nor its filter (S25). Also takes our calls past the application's filters.
/// </summary>
internal sealed class IncomingCall(
    IIncomingGrainCallContext arrived, GrainId? source, object grain, IIncomingGrainCallFilter[] filters, DeepCopier<Response> responses)
    : IIncomingGrainCallContext
{
    private int _stage;

    public object Grain => grain;

    private IIncomingGrainCallContext Arrived => arrived;

    public MethodInfo ImplementationMethod => field ??= ReferenceEquals(grain, arrived.Grain)
        ? arrived.ImplementationMethod
        : FindImplementation();

    public IGrainContext TargetContext => arrived.TargetContext;

    public IInvokable Request => arrived.Request;

    public GrainId? SourceId => source;

    public GrainId TargetId => arrived.TargetId;

    public GrainInterfaceType InterfaceType => arrived.InterfaceType;

    public string InterfaceName => arrived.InterfaceName;

    public string MethodName => arrived.MethodName;

    public MethodInfo InterfaceMethod => arrived.InterfaceMethod;

    public object? Result { get => arrived.Result; set => arrived.Result = value; }

    public Response? Response { get => arrived.Response; set => arrived.Response = value; }

    /// <summary>Orleans' own context of a call.</summary>
    public static IIncomingGrainCallContext Within(IIncomingGrainCallContext call) =>
        call is IncomingCall ours ? Within(ours.Arrived) : call;

    /// <summary>The filters that Orleans would run for a grain: those that are registered, and then its own.</summary>
    public static IIncomingGrainCallFilter[] FiltersOf(object grain, IIncomingGrainCallFilter[] registered) =>
        grain is IIncomingGrainCallFilter own ? [.. registered, own] : registered;

    public async Task Invoke()
    {
        var stage = _stage++;
        try
        {
            if (stage < filters.Length)
            {
                await filters[stage].Invoke(this);
                if (Response is null)
                    throw new InvalidOperationException($"the filter {filters[stage].GetType().Name} did not invoke {MethodName}.");
                return;
            }

            Response = await Request.Invoke();
            if (Response.Exception is { } thrown) ExceptionDispatchInfo.Throw(thrown);
            // A filter may change the result, which must not change the grain's state.
            Response = responses.Copy(Response);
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
