using System.Text.Json.Nodes;
using ActiveActive.WorldTests.Harness;
using Orleans.Runtime;

namespace ActiveActive.WorldTests.Ported;

/// <summary>Reminders of migrated grains.</summary>
[Collection(PortedWorldTests.Name)]
public sealed class ReminderTests(PortedWorld world)
{
    private const int Groups = 64;

    /// <summary>S2: an invoice that is due once an hour is not written again because its owner changed.</summary>
    [Theory]
    [InlineData("alarms", "ported.alarm")]
    [InlineData("invoices", "ported.invoice")]
    public async Task Reminder_ItsGroupIsHandedOver_StillComesOnceAPeriod(string kind, string grain)
    {
        await SetAsync(kind, "hourly", period: 3600);
        await UntilRungAsync(kind, "hourly");

        var group = StrongGroups.Of(GrainId.Create(grain, "k"), Groups).Value;
        var client = new ActiveActive.Client.Admin.AdminClient(
            new Uri(world.Access.Addresses.Admins["a"]), world.Access.Key, world.Access.Http);
        foreach (var site in PortedWorld.Sites)
        {
            var moves = await client.MoveAsync([group], site, TestContext.Current.CancellationToken);
            Assert.All(moves.Items, move => Assert.True(move.Moved, move.Detail));
            // It fires after any reminder that the new owner considers due.
            await SetAsync(kind, $"after-{site}", period: 3600);
            await UntilRungAsync(kind, $"after-{site}");
        }

        var rings = (await world.CallAsync("a", HttpMethod.Get, $"{kind}/k")).Value.AsArray();
        Assert.Equal(["hourly", "after-a", "after-b"], rings.Select(NameOf));
    }

    [Fact]
    public async Task Reminders_MoreThanAFewHundredInOneGroup_AreTaken()
    {
        var set = await world.CallAsync("a", HttpMethod.Post, "alarms/of-group/7?count=600");
        Assert.True(set.IsSuccess, $"{set}");
    }

    /// <summary>Who owns the group may just be changing: registered again, it is the same reminder.</summary>
    private Task SetAsync(string kind, string name, int period) => Until.HoldsAsync($"reminder {name} to be registered", async () =>
    {
        var set = await world.CallAsync("a", HttpMethod.Put, $"{kind}/k/{name}?due=0&period={period}");
        return set.IsSuccess ? null : $"{set}";
    });

    private Task UntilRungAsync(string kind, string name) =>
        world.UntilAsync("b", $"{kind}/k", rings => rings!.AsArray().Any(ring => NameOf(ring) == name));

    private static string? NameOf(JsonNode? ring) => (string?)ring!["name"];
}
