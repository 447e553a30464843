using System.Text.Json;
using ActiveActive.Client.Commands;
using ActiveActive.World;

namespace ActiveActive.Tests.Client;

/// <summary>Runs the client's commands in this process, with a folder and an environment of their own.</summary>
public abstract class ClientTests : IDisposable
{
    private protected string Folder { get; } = Directory.CreateTempSubdirectory("client-").FullName;

    private protected Dictionary<string, string> Variables { get; } = new(StringComparer.Ordinal);

    public void Dispose()
    {
        GC.SuppressFinalize(this);
        Directory.Delete(Folder, recursive: true);
    }

    private protected void Publish(StubAdmin admin, StubAdmin? second = null)
    {
        var world = new WorldDocument
        {
            ServiceId = "test",
            Sites = [new WorldSite { Site = "a" }],
            Gateways =
            [
                new WorldProcess { Site = "a", Name = "gateway-a", Endpoint = "http://127.0.0.1:1", OperationsUrl = admin.Url },
                .. second is null
                ? Array.Empty<WorldProcess>()
                : [new WorldProcess { Site = "b", Name = "gateway-b", Endpoint = "http://127.0.0.1:1", OperationsUrl = second.Url }],
            ],
        };
        admin.World = world;
        File.WriteAllText(Path.Combine(Folder, "world.json"), JsonSerializer.Serialize(world, WorldJson.Default.WorldDocument));
        File.WriteAllText(Path.Combine(Folder, "admin.key"), StubAdmin.Key + "\n");
    }

    private protected async Task<string> OkAsync(params string[] args)
    {
        var (code, output, error) = await RunAsync(args);
        Assert.True(code == 0, $"client {string.Join(' ', args)} ended with {code}: {error}");
        return output;
    }

    /// <summary>Runs what has to end with an exit code, and returns what it says.</summary>
    private protected async Task<string> FailAsync(int expected, params string[] args)
    {
        var (code, output, error) = await RunAsync(args);
        Assert.True(code == expected, $"client {string.Join(' ', args)} ended with {code}: {output}{error}");
        return error;
    }

    private protected async Task<(int Code, string Output, string Error)> RunAsync(params string[] args)
    {
        var (output, error) = (new StringWriter(), new StringWriter());
        var code = await ClientProgram.RunAsync(args, output, error, name => Variables.GetValueOrDefault(name), CancellationToken.None);
        return (code, output.ToString(), error.ToString());
    }
}
