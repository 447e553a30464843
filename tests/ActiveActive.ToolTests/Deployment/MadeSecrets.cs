using System.Diagnostics;
using ActiveActive.Tests.Architecture;

namespace ActiveActive.Tests.Deployment;

/// <summary>What <c>deploy/make-secrets</c> writes by default; made when it is first asked for.</summary>
public sealed class MadeSecrets
{
    private bool _isMade;

    public string Folder { get; } = TestFolder.Create();

    /// <summary>The folder of a service, e.g. <c>silo-a-1</c>.</summary>
    public string FolderOf(string service)
    {
        if (!_isMade) Assert.Equal("", RunAsync().GetAwaiter().GetResult().Error);
        _isMade = true;
        return Path.Combine(Folder, service.Split('-')[1], service.Split('-')[0]);
    }

    public Task<(int Code, string Output, string Error)> RunAsync(params string[] environment)
    {
        Tool.Require("openssl", "openssl");
        return Tool.RunAsync(new ProcessStartInfo(
            "env", [.. environment, "sh", $"{Repository.Root}/deploy/make-secrets", "authority", "a=a", "b=b", "w=w"])
        { WorkingDirectory = Folder });
    }
}
