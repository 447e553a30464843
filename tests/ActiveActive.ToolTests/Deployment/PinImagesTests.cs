using System.Diagnostics;
using System.Security.Cryptography;
using System.Text;
using System.Text.RegularExpressions;
using ActiveActive.Tests.Architecture;

namespace ActiveActive.Tests.Deployment;

/// <summary><c>deploy/pin-images</c> on a copy of the supplied files, with a script in the place of <c>docker</c>.</summary>
public sealed partial class PinImagesTests
{
    private const string Docker = """
        case $2 in "$MISSING"*) echo 'manifest unknown' >&2; exit 1 ;; esac
        printf 'Pulling\nDigest: sha256:%s\nStatus: Downloaded\n' "$(printf %s "$DAY$2" | sha256sum | cut -c 1-64)"
        """;

    private readonly string _folder = TestFolder.Create();
    private readonly string[] _files =
    [
        "Dockerfile", "docker-compose.yml",
        .. Directory.GetFiles($"{Repository.Root}/deploy", "*.yml").Select(file => $"deploy/{Path.GetFileName(file)}"),
    ];

    public PinImagesTests()
    {
        Directory.CreateDirectory($"{_folder}/deploy");
        foreach (var file in _files.Append("deploy/pin-images"))
            File.WriteAllText($"{_folder}/{file}", Digest().Replace(File.ReadAllText($"{Repository.Root}/{file}"), ""));
    }

    [Fact]
    public async Task Images_ArePinnedAndLaterAgain_EachHasTheDigestOfItsTagAndNothingElseChanges()
    {
        var before = Texts();
        var (code, listed, _) = await RunAsync("--check");
        Assert.True(code == 1 && listed.Contains("dotnet/aspnet:", StringComparison.Ordinal), listed);

        foreach (var day in (string[])["monday", "friday"])
        {
            Assert.Equal(0, (await RunAsync(day: day)).Code);

            var named = Named().Matches(Texts()).Select(match => match.Groups[2].Value.Split('@')).ToArray();
            Assert.All(named, image => Assert.Equal(
                image[0].Contains("activeactive-", StringComparison.Ordinal)
                    ? [] : [$"sha256:{Convert.ToHexStringLower(SHA256.HashData(Encoding.ASCII.GetBytes(day + image[0])))}"],
                image[1..]));
            Assert.Contains(named, image => image[0].StartsWith("redis:", StringComparison.Ordinal));
            Assert.Equal(before, Digest().Replace(Texts(), ""));
            Assert.Equal(0, (await RunAsync("--check")).Code);
        }
    }

    [Fact]
    public async Task Image_CannotBePulled_NoFileChanges()
    {
        var before = Texts();

        var (code, _, error) = await RunAsync(missing: "redis:");

        Assert.True(code == 1 && error.Contains("manifest unknown", StringComparison.Ordinal), error);
        Assert.Equal(before, Texts());
    }

    [GeneratedRegex("@sha256:[0-9a-f]{64}")]
    private static partial Regex Digest();

    [GeneratedRegex(@"(^FROM|\bimage:) +(\S+)", RegexOptions.Multiline)]
    private static partial Regex Named();

    private string Texts() => string.Concat(_files.Select(file => File.ReadAllText($"{_folder}/{file}")));

    /// <summary>The stand-in is a function of the shell, so the real program cannot be reached by mistake.</summary>
    private Task<(int Code, string Output, string Error)> RunAsync(string option = "", string day = "", string missing = "nothing")
    {
        Tool.Require("sha256sum", "coreutils");
        var script = $"docker() (\n{Docker}\n)\nset -- {option}\n. \"$0\"";
        return Tool.RunAsync(new ProcessStartInfo("/bin/sh", ["-c", script, $"{_folder}/deploy/pin-images"])
        {
            Environment = { ["DAY"] = day, ["MISSING"] = missing },
        });
    }
}
