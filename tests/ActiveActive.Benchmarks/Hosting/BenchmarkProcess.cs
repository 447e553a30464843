using System.Diagnostics;

namespace ActiveActive.Benchmarks.Hosting;

/// <summary>This program in another role and another process, so that its work is not done on the caller's account.</summary>
internal sealed class BenchmarkProcess : IDisposable
{
    private const string Ready = "ready ";

    private BenchmarkProcess(Process process, string answer)
    {
        Process = process;
        Answer = answer;
    }

    public Process Process { get; }

    /// <summary>What the role said when it was ready, e.g. the address it listens on.</summary>
    public string Answer { get; }

    /// <summary>Starts a role and waits until it is ready.</summary>
    public static Task<BenchmarkProcess> StartAsync(params string[] arguments) => StartAsync(new Dictionary<string, string>(), arguments);

    /// <summary>The same with further environment variables.</summary>
    public static Task<BenchmarkProcess> StartAsync(IReadOnlyDictionary<string, string> variables, params string[] arguments) =>
        StartAsync(typeof(BenchmarkProcess).Assembly.Location, variables, arguments);

    /// <summary>The same for another program.</summary>
    public static async Task<BenchmarkProcess> StartAsync(string program, IReadOnlyDictionary<string, string> variables, string[] arguments)
    {
        var start = new ProcessStartInfo("dotnet", [program, .. arguments])
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
        };
        foreach (var (name, value) in variables) start.Environment[name] = value;
        var process = Process.Start(start)!;
        while (await process.StandardOutput.ReadLineAsync() is { } line)
            if (line.StartsWith(Ready, StringComparison.Ordinal)) return new BenchmarkProcess(process, line[Ready.Length..]);
        throw new InvalidOperationException($"the benchmark's {arguments[0]} ended before it was ready");
    }

    /// <summary>In the role: says that it is ready and serves until its standard input ends, and with it the benchmark.</summary>
    public static async Task ServeAsync(string answer, CancellationToken cancellationToken)
    {
        await Console.Out.WriteLineAsync((Ready + answer).AsMemory(), cancellationToken);
        await Console.In.ReadToEndAsync(cancellationToken);
    }

    /// <summary>Asks one that answers each line with a line, one question at a time.</summary>
    public async Task<string> AskAsync(string line)
    {
        await Process.StandardInput.WriteLineAsync(line);
        return await Process.StandardOutput.ReadLineAsync() ?? throw new InvalidOperationException("a process of the benchmark has failed");
    }

    public void Dispose()
    {
        Process.StandardInput.Close();
        if (!Process.WaitForExit(TimeSpan.FromSeconds(10))) Process.Kill();
        Process.Dispose();
    }
}
