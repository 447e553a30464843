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
            GrainId.Create("voter", "7"), GrainInterfaceType.Create("IVoter"), "request", new() { ["user"] = 3 }, CallTarget.Observer, 2,
            GrainId.Create("poll", "1"));

        Capture.Holds("forwarded-call", 4, calls.SerializeToArray(call), bytes => Meaning(calls.Deserialize(bytes)!), Meaning(call));

        // Earlier versions have no fields for these.
        var samples = Capture.SamplesOf("forwarded-call").Select(bytes => calls.Deserialize(bytes)!).ToArray();
        Assert.Equal(
            [(CallTarget.Unstated, null), (CallTarget.Observer, null), (CallTarget.Observer, 2), (CallTarget.Observer, 2)],
            samples.Select(read => (read.Kind, (int?)read.Version)));
        Assert.Equal([null, null, null, call.Source], samples.Select(read => read.Source));
    }

    private static string Meaning(ForwardedCall call) => $"{call.Target} {call.Interface} {call.Request} {call.Context.Single()}";
}
