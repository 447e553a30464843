using ActiveActive.Gateway.Hosting;
using ActiveActive.LocalArbiter;
using ActiveActive.Operations;
using ActiveActive.Silo;
using ActiveActive.SiteLink;
using Microsoft.Extensions.Configuration;

namespace ActiveActive.Tests.Operations;

/// <summary>An invalid configuration never reveals a secret, whichever key holds it.</summary>
public sealed class SecretsTests
{
    private const string Secret = "hunter2";

    /// <summary>Ways to misplace a secret: as the whole value, or inside a value that often carries one.</summary>
    private static readonly string[] Disguises =
        ["redis:6379,password=hunter2", "Host=sql;Password=hunter2;Usernme=x", "Host=sql;Password=x;hunter2",
            "http://silo:hunter2@host:70000/path", "Endpoint=sb://x;SharedAccessKey=hunter2"];

    public static TheoryData<string> Hosts => ["silo", "gateway", "arbiter"];

    [Theory]
    [MemberData(nameof(Hosts))]
    public void Secret_InEachKeyOfAHost_IsNotTold(string host)
    {
        var keys = Keys(host).ToArray();
        Assert.True(keys.Length > 10, $"only {keys.Length} keys of the {host} are known");
        Assert.Equal([], from key in keys
                         from value in Disguises.Where(
                             d => !d.EndsWith(";hunter2", StringComparison.Ordinal)
                             || key.EndsWith("ConnectionString", StringComparison.Ordinal))
                         from told in Read(host, key, value)
                         where told.Contains(Secret, StringComparison.Ordinal)
                         select $"{key}={value}: {told}");
    }

    [Theory]
    [MemberData(nameof(Hosts))]
    public void Secret_InEachKeyThatIsForOneOrForAFileWithOne_IsNotTold(string host)
    {
        var keys = Keys(host).Where(
            k => k.EndsWith("ConnectionString", StringComparison.Ordinal) || k.EndsWith("KeyFile", StringComparison.Ordinal)
            || k.EndsWith("PasswordFile", StringComparison.Ordinal)).ToArray();
        Assert.NotEmpty(keys);
        Assert.Equal([], from key in keys
                         from told in Read(host, key, Secret).Concat(Read(host, $"{key}s", Secret))
                         where told.Contains(Secret, StringComparison.Ordinal)
                         select $"{key}: {told}");
    }

    [Fact]
    public void Value_OfAKeyForASecret_IsHiddenAlsoInTheWordsOfTheFailure()
    {
        Assert.Equal("Arbiter:PasswordFile = '(not shown)': Could not find file '/app/…'.",
            new ConfigurationProblem("Arbiter:PasswordFile", Secret, "Could not find file '/app/hunter2'.").ToString());
        Assert.Equal("Arbiter:PasswordFile = '/secrets/p': it is empty.",
            new ConfigurationProblem("Arbiter:PasswordFile", "/secrets/p", "it is empty.").ToString());
    }

    private static IEnumerable<string> Keys(string host)
    {
        var keys = host switch
        {
            "silo" => SiloSettings.Help.Keys.Select(k => k.Key).Concat(
                typeof(SiteLinkOptions).GetProperties().Where(p => p.Name != "Peers").Select(p => $"SiteLink:{p.Name}")),
            "gateway" => GatewaySettings.Help.Keys.Select(k => k.Key),
            _ => OptionsSection.Describe<ArbiterMemberOptions>(ArbiterMemberOptions.Section).Select(k => k.Key),
        };
        return keys.Select(k => k.Replace("{site}", "b", StringComparison.Ordinal).Replace("{n}", "0", StringComparison.Ordinal))
            .SelectMany(k => new[] { k, $"{k}:0", $"{k}:name" }).Distinct();
    }

    private static IEnumerable<string> Read(string host, string key, string value)
    {
        var configuration = new ConfigurationBuilder().AddInMemoryCollection([KeyValuePair.Create(key, (string?)value)]).Build();
        try
        {
            if (host == "silo") SiloSettings.Read(configuration);
            else if (host == "gateway") GatewaySettings.Read(configuration);
            else
            {
                var problems = new ConfigurationProblems();
                OptionsSection.Bind<ArbiterMemberOptions>(configuration, ArbiterMemberOptions.Section, problems).Validate(problems);
                problems.ThrowIfAny();
            }
        }
        catch (ConfigurationException refused)
        {
            return refused.Problems.Select(p => p.ToString());
        }

        return [$"{key} alone was enough to start"];
    }
}
