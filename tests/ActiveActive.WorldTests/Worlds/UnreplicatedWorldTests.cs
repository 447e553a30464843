using ActiveActive.WorldTests.Harness;

namespace ActiveActive.WorldTests.Worlds;

/// <summary>A world without replication becomes ready, and its operators' commands take that for no fault.</summary>
public sealed class UnreplicatedWorldTests(UnreplicatedWorldTests.World world) : IClassFixture<UnreplicatedWorldTests.World>
{
    [Theory]
    [InlineData("sites list", "registered")]
    [InlineData("replication status", "the sites run without replication")]
    [InlineData("replication parked", "nothing is parked")]
    [InlineData("conflicts list", "no conflicts are on record")]
    [InlineData("verify --wait 120", "strong state is identical")]
    public async Task Command_WithoutReplication_Succeeds(string command, string expected)
    {
        var (code, text) = await world.Launcher.ClientAsync(command.Split(' '));

        Assert.True(code == 0, text);
        Assert.Contains(expected, text, StringComparison.Ordinal);
    }

    /// <summary>Its program does not know the shop, which the launcher would ask first.</summary>
    public sealed class World() : SmallWorld("Tutorial", "Replication:Enabled=false");
}
