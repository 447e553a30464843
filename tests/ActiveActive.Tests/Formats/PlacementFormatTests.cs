using System.Collections.Immutable;
using ActiveActive.Arbitration;
using ActiveActive.Protocol.Ownership;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Metadata;
using Orleans.Serialization;

namespace ActiveActive.Tests.Formats;

/// <summary>What holders, guests and sites tell each other of their grains. During an update they are of different versions.</summary>
public sealed class PlacementFormatTests
{
    private static readonly Guid Id = new("00000001-0002-0003-0004-000000000005");
    private static readonly Booking Voter = new(GrainId.Create("voter", "7"), new(Id));

    [Fact]
    public void Renewal_OfAGuest_IsAsCaptured() => Holds(
        "sublease-renewal", new Renewal(new(1), 2, 3, HasLease: true) { Carried = [Voter], Ended = [Voter, Voter] },
        read => $"{read} {read.Carried.Single()} {read.Arriving.Length} {read.Ended.Length}");

    [Fact]
    public void Grant_OfAHolder_IsAsCaptured() => Holds(
        "sublease-grant", new Grant(new(2, "nonce"), GrantKind.Open, TimeSpan.FromSeconds(4)) { Admitted = [new(Id)], RecalledSince = 9 },
        read => $"{read} {read.Admitted.Single()}");

    [Fact]
    public void Request_OfAGuest_IsAsCaptured() => Holds(
        "guest-request",
        new GuestRequest(new(1), Voter, Resumes: true, new(RecordVerb.Prepare, "cell") { Replaces = 5, Prepares = (Id, 6) }),
        read => $"{read.Group} {read.From} {read.Resumes} {read.Request.Verb} {read.Request.Replaces} {read.Request.Prepares}",
        version: 2); // the first had no WriteId

    [Fact]
    public void Write_OfAGuest_IsAsCaptured() => Holds(
        "guest-write", new RecordRequest(RecordVerb.Write, "cell") { WriteId = OperationId.Parse("w1") }, read => $"{read.WriteId}");

    [Fact]
    public void Gossip_OfOwners_IsAsCaptured() => Holds(
        "owner-gossip", new GossipMessage(new() { [1] = 2 }, new() { [3] = [4] }) { Sessions = new() { [3] = new("key", [5], 6) } },
        read => $"{read.Epochs[1]} {read.Records[3][0]}", version: 2); // the first had no Sessions

    [Fact]
    public void Session_OfASiloThatIsWaitedFor_IsAsCaptured()
    {
        var session = new SessionRecord("n1", 12, false) { Address = "10.0.0.1:11111@7", IsStarting = true, IsGivingUp = true };

        Capture.Holds(
            "arbiter-session-patient", 1, OwnershipRecords.Encode(session), bytes => OwnershipRecords.DecodeSession(bytes), session);
    }

    [Fact]
    public void Session_OfASiloThatStops_IsAsCaptured()
    {
        var session = new SessionRecord("n1", 12, false) { IsStopping = true };

        Capture.Holds(
            "arbiter-session-stopping", 1, OwnershipRecords.Encode(session), bytes => OwnershipRecords.DecodeSession(bytes), session);
    }

    [Fact]
    public void RequestForALull_ToAGuest_IsAsCaptured() =>
        Holds("lull-request", new LullRequest(new(1), TimeSpan.FromSeconds(15), IsOptional: true), read => $"{read}");

    [Fact]
    public void Answer_ToAGuest_IsAsCaptured() => Holds(
        "guest-answer", new RecordAnswer(new(8, "state"u8.ToArray()), [new(1, default)]),
        read => $"{read.Record.ETag} {read.Receipts.Single().Group}");

    [Fact]
    public void Classes_OfASite_AreAsCaptured()
    {
        var voter = new GrainProperties(ImmutableDictionary.Create<string, string>(StringComparer.Ordinal).Add("aa.activations", "Single"));
        var classes = ImmutableDictionary<GrainType, GrainProperties>.Empty.Add(Voter.Grain.Type, voter);

        Holds<DeployedSilo[]>(
            "site-classes", [new("a-1", new(classes, []))], read => $"{read[0].Name} {read[0].Find(Voter.Grain.Type)!.ActivationsOf()}");
    }

    private static void Holds<T>(string format, T message, Func<T, string> meaning, int version = 1)
    {
        using var services = new ServiceCollection().AddSerializer().BuildServiceProvider();
        var messages = services.GetRequiredService<Serializer<T>>();
        Capture.Holds(
            format, version, messages.SerializeToArray(message), bytes => meaning(messages.Deserialize(bytes)!), meaning(message));
    }
}
