using ActiveActive.LocalWorld.Deploying;

namespace ActiveActive.Tests.Deploying;

/// <summary>Compose and Helm read from a deployment's YAML what was meant.</summary>
public sealed class YamlTests
{
    [Theory]
    [InlineData("false")]
    [InlineData("No")]
    [InlineData("y")]
    [InlineData("null")]
    [InlineData("~")]
    [InlineData("")]
    [InlineData("0755")]
    [InlineData("1:30")]
    [InlineData("1e3")]
    [InlineData("2001-01-01")]
    [InlineData("*a")]
    [InlineData("a:")]
    [InlineData("a: b #c")]
    [InlineData("${A:-b}")]
    public void Text_ThatAReaderCouldTakeForSomethingElse_IsQuoted(string text) =>
        Assert.Equal($"{{id: \"{text}\"}}\n", Yaml.Write(header: null, new YamlMap { ["id"] = text }));

    [Fact]
    public void Service_WithTagsAndComments_IsWrittenWithThem()
    {
        var file = new ComposeDocument("Header.");
        file.Services["web"] = new()
        {
            Comment = "Serves.",
            Command = [ComposeDocument.Literal("$A")],
            Ports = ["80:80"],
            Tags = { ["ports"] = ComposeService.Override, ["depends_on"] = ComposeService.Reset, ["networks"] = ComposeService.Reset },
            Comments = { ["ports"] = "Only this one." },
        };

        Assert.Equal(
            """
            # Header.
            services:
              # Serves.
              web:
                command: ["$$A"]
                depends_on: !reset {}
                # Only this one.
                ports: !override ["80:80"]
                networks: !reset []

            """,
            file.Write());
    }

    /// <summary>Every user has edited this file. With any other text, <c>deploy</c> would ask each of them to merge.</summary>
    [Fact]
    public void ValuesToFillIn_InALaterRelease_HaveTheSameText() => Assert.Equal(
        """
        # Your values for the chart: .activeactive/chart/values.yaml explains all of them. Then run ./update.
        # This file is kept in git. So write a password as $(SQL), add env: { SQL: { secret: NAME, key: KEY } }, and create that
        # secret in each site's namespace.
        sites:
          a:
            # An empty database: Host=sql-a.example;Database=orleans;Username=orleans;SSL Mode=VerifyFull;Password=$(SQL)
            sql: ""
            # E.g. { BootstrapServers: "kafka-a.example:9092", SecurityProtocol: Ssl }
            hub: {}
          b:
            # An empty database: Host=sql-b.example;Database=orleans;Username=orleans;SSL Mode=VerifyFull;Password=$(SQL)
            sql: ""
            # E.g. { BootstrapServers: "kafka-b.example:9092", SecurityProtocol: Ssl }
            hub: {}
        arbiter:
          # The members of etcd, in both sites and a third place, e.g. ["https://etcd-a.example:2379", …]
          endpoints: []

        """,
        ChartValues.ToFillIn(Deployments.Replicated(DeploymentChoices.Kafka)));
}
