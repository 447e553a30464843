using ActiveActive.LocalWorld.Deploying;
using ActiveActive.LocalWorld.Launch;

namespace ActiveActive.Tests.Deployment;

/// <summary><c>deploy</c> checks an application with the variables that Compose will give it. Compose itself is the judge.</summary>
public sealed class EnvFileTests
{
    private const string Settings = """
        # a comment, with = and '
        Plain=value
          Indented = spaced out
        export Exported=yes
        Commented=50 # rows
        Hash=a#b
        Empty=
        OnlyComment= # nothing
        Yaml: style
        Dotted.key-1=x
        Url=https://host/?a=b&c=d
        Inner=it's "so"
        Single='$NOT expanded \n "here"' # comment
        SingleEscaped='it\'s'
        Double="tab\there \"quoted\" \\ \$HOME ${Plain} \d"
        Lines="one
        two"
        Key='-----BEGIN-----
        AAAA==
        -----END-----'
        Backslash=C:\temp\new
        Dollars=a$$b $ c$1 5$
        Uses=$Plain-${Plain}/$OUTSIDE/${UNSET_HERE}
        Defaults=${UNSET_HERE:-x} ${Empty:-y} ${Empty-z} ${Plain:+w} ${Empty:+v} ${UNSET_HERE:-${Plain}} ${Plain:?needed}
        Twice=first
        Twice=second
        OUTSIDE
        Umlaut=größe
        """;

    private readonly string _folder = TestFolder.Create();

    [Theory]
    [InlineData("", "\n", "")]
    [InlineData("\uFEFF", "\r\n", "\r\n")]
    public async Task File_AsPeopleSaveIt_IsReadAsComposeReadsIt(string mark, string lineEnd, string end)
    {
        var text = mark + Settings.ReplaceLineEndings(lineEnd) + end;

        var expected = (await ComposeFile.ReadWrittenAsync(Write(text))).Services["app"].Environment
            .Select(variable => $"{variable.Key}={variable.Value.Replace("$$", "$", StringComparison.Ordinal).ReplaceLineEndings("\n")}");

        var read = EnvFile.Parse("app.env", text, key => key == "OUTSIDE" ? "there" : null);
        Assert.Equal(expected.Order(StringComparer.Ordinal), read.Select(one => $"{one.Key}={one.Value}").Order(StringComparer.Ordinal));
    }

    [Theory]
    [InlineData("Password='secret")]
    [InlineData("Pass word=secret")]
    [InlineData("Password=secret${")]
    [InlineData("Password=secret${UNSET_HERE:?}")]
    public async Task Line_ThatComposeRefuses_IsNamedWithoutItsValue(string line)
    {
        var text = $"First=1\n\n{line}\n";
        Tool.Require("docker-compose", "docker-compose, 2.24 or later");

        Assert.NotEqual(0, (await Tool.RunAsync(new("docker-compose", ["-f", Write(text), "config"]))).Item1);
        var refusal = Assert.Throws<WorldException>(() => EnvFile.Parse("app.env", text, _ => null)).Message;
        Assert.StartsWith("line 3 of app.env", refusal, StringComparison.Ordinal);
        Assert.DoesNotContain("secret", refusal, StringComparison.Ordinal);
    }

    private string Write(string settings)
    {
        File.WriteAllText($"{_folder}/app.env", settings);
        File.WriteAllText($"{_folder}/.env", "OUTSIDE=there\n");
        File.WriteAllText($"{_folder}/compose.yml", "name: app\nservices: { app: { image: app, env_file: app.env } }\n");
        return $"{_folder}/compose.yml";
    }
}
