using Microsoft.Extensions.DependencyInjection;
using Orleans.CodeGeneration;
using Orleans.Serialization.Cloning;
using Orleans.Serialization.Serializers;
using Orleans.Timers;

namespace ActiveActive.Arbitration;

/// <summary>Whom a call is for.</summary>
/// <param name="Grain">The grain.</param>
/// <param name="Interface">The interface.</param>
/// <param name="Version">That of the caller's interface; null if it has not said.</param>
[GenerateSerializer, Immutable, Alias("aa.Addressee")]
internal sealed record Addressee(
    [property: Id(0)] GrainId Grain, [property: Id(1)] GrainInterfaceType Interface, [property: Id(2)] ushort? Version = null)
{
    public static Addressee Of(GrainReference grain) => new(grain.GrainId, grain.InterfaceType, grain.InterfaceVersion);

    public static Addressee Of(IIncomingGrainCallContext call) =>
        new(call.TargetId, call.InterfaceType, SiloInternals.VersionOf(IncomingCall.Within(call)));

    public override string ToString() => $"grain class '{Grain.Type}'{(Version > 0 ? $" for version {Version} of {Interface}" : "")}";
}

/// <summary>Makes references that pass a call on with its caller's version, by which Orleans places it.</summary>
internal sealed class VersionedReferences(IServiceProvider services)
{
    private IGrainFactory Grains => field ??= services.GetRequiredService<IGrainFactory>();

    public GrainReference To(Addressee addressee)
    {
        var own = (GrainReference)Grains.GetGrain(addressee.Grain, addressee.Interface);
        return addressee.Version is not { } version || version == own.InterfaceVersion ? own : new Versioned(
            new(
                addressee.Grain.Type, addressee.Interface, version, services.GetRequiredService<IGrainReferenceRuntime>(),
                InvokeMethodOptions.None, services.GetRequiredService<CodecProvider>(), services.GetRequiredService<CopyContextPool>(),
                services),
            addressee.Grain.Key);
    }

    private sealed class Versioned(GrainReferenceShared shared, IdSpan key) : GrainReference(shared, key);
}
