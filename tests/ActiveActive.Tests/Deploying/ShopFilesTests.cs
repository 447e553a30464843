using ActiveActive.LocalWorld.Deploying;
using ActiveActive.Tests.Architecture;

namespace ActiveActive.Tests.Deploying;

/// <summary>The shop's Compose files and Dockerfile come from the same description as an application's.</summary>
public sealed class ShopFilesTests
{
    private static readonly bool IsWriting = Environment.GetEnvironmentVariable("WRITE_SHOP_FILES") == "1";

    public static TheoryData<string> Files => [.. ShopLayout.Files().Keys];

    [Theory]
    [MemberData(nameof(Files))]
    public void File_AsCheckedOut_IsWhatTheLayoutWrites(string file)
    {
        var path = Path.Combine(Repository.Root, file);
        var written = ShopLayout.Files()[file];
        if (IsWriting) File.WriteAllText(path, written);

        Assert.True(File.ReadAllText(path) == written, $"{file} is outdated, or was edited by hand. {ShopLayout.HowToWrite}");
    }
}
