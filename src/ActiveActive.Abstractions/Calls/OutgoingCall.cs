using System.Reflection;
using System.Runtime.ExceptionServices;
using Orleans.Serialization.Invocation;

namespace ActiveActive;

/// <summary>Runs outgoing filters as Orleans does, around another way to send the call.</summary>
internal sealed class OutgoingCall(
    GrainReference grain, IInvokable request, IGrainContext? source, IOutgoingGrainCallFilter[] filters, Func<Task<Response>> send)
    : IOutgoingGrainCallContext
{
    private readonly GrainId? _service = CallSource.Service;
    private int _stage;

    public IInvokable Request => request;

    public object Grain => grain;

    public IGrainContext? SourceContext => _service is null ? source : null;

    public GrainId? SourceId => _service ?? source?.GrainId;

    public GrainId TargetId => grain.GrainId;

    public GrainInterfaceType InterfaceType => grain.InterfaceType;

    public string InterfaceName => request.GetInterfaceName();

    public string MethodName => request.GetMethodName();

    public MethodInfo InterfaceMethod => request.GetMethod();

    public Response? Response { get; set; }

    public object? Result
    {
        get => Response?.Result;
        set => Response = Response.FromResult(value);
    }

    /// <remarks>A filter may call it again, to retry.</remarks>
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

            var answer = await send().ConfigureAwait(false);
            if (answer.Exception is { } error) ExceptionDispatchInfo.Throw(error);
            Response = answer;
        }
        finally
        {
            _stage--;
        }
    }
}
