using ActiveActive.Arbitration;
using Orleans.Serialization;

namespace ActiveActive.Tests.Formats;

/// <summary>The envelope of a grain call to the other site. The request in it is the application's.</summary>
public sealed class ForwardedCallFormatTests
{
    [Fact]
    public void Call_ToTheOtherSite_IsAsCaptured()
    {
        using var services = new ServiceCollection().AddSerializer().BuildServiceProvider();
        var calls = services.GetRequiredService<Serializer<ForwardedCall>>();
        var call = new ForwardedCall(
            GrainId.Create("voter", "7"), GrainInterfaceType.Create("IVoter"), "request", new() { ["user"] = 3 }, CallTarget.Observer, 2);

        Capture.Holds("forwarded-call", 3, calls.SerializeToArray(call), bytes => Meaning(calls.Deserialize(bytes)!), Meaning(call));

        // Earlier versions have no fields for these.
        Assert.Equal(
            [(CallTarget.Unstated, null), (CallTarget.Observer, null), (CallTarget.Observer, 2)],
            Capture.SamplesOf("forwarded-call").Select(b => calls.Deserialize(b)!).Select(read => (read.Kind, (int?)read.Version)));
    }

    private static string Meaning(ForwardedCall call) => $"{call.Target} {call.Interface} {call.Request} {call.Context.Single()}";
}
