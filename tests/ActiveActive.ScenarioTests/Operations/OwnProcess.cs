using System.Diagnostics;
using System.Reflection;

namespace ActiveActive.Tests.Operations;

/// <summary>Runs a test's body in a process of its own. Spans and metrics are process-wide, so other tests' would be counted.</summary>
internal static class OwnProcess
{
    private const string Variable = "ACTIVEACTIVE_TEST_BODY";

    /// <summary>Fails unless the process exits with 0.</summary>
    /// <param name="body">A static method.</param>
    /// <param name="argument">What it gets.</param>
    public static async Task RunAsync(Func<string, Task> body, string argument = "")
    {
        var tests = typeof(OwnProcess).Assembly.Location;
        var start = new ProcessStartInfo("dotnet", [tests])
        {
            Environment =
            {
                ["DOTNET_STARTUP_HOOKS"] = tests,
                ["DOTNET_gcServer"] = "0",
                [Variable] = $"{body.Method.DeclaringType!.FullName} {body.Method.Name} {argument}",
            },
        };
        foreach (var name in start.Environment.Keys.Where(name => name.StartsWith("OTEL_", StringComparison.Ordinal)).ToArray())
            start.Environment.Remove(name);
        var (code, output, error) = await Tool.RunAsync(start);
        Assert.True(code == 0, $"exit code {code}: {error}{output}");
    }

    /// <returns>The exit code.</returns>
    public static int RunBody()
    {
        var named = Environment.GetEnvironmentVariable(Variable)!.Split(' ', 3);
        try
        {
            Type.GetType(named[0])!.GetMethod(named[1], BindingFlags.Static | BindingFlags.NonPublic)!
                .CreateDelegate<Func<string, Task>>()(named[2]).WaitAsync(LastResort.Limit).GetAwaiter().GetResult();
            return 0;
        }
        catch (Exception error)
        {
            Console.Error.WriteLine(error);
            return 1;
        }
        finally
        {
            TestFolder.DeleteAll();
        }
    }
}
