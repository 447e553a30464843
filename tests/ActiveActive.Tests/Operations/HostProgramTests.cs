using System.Globalization;
using ActiveActive.Operations;

namespace ActiveActive.Tests.Operations;

/// <summary>A program's behaviour before its host runs: arguments, files, signals and exit codes.</summary>
public sealed class HostProgramTests
{
    private static readonly string[] Sections = ["Silo", "Store"];
    private readonly string _folder = TestFolder.Create();

    [Theory]
    [InlineData("--Store:ConnectionString=x", "/Store:ConnectionString=x", "Store:ConnectionString=x")]
    [InlineData("--silo:name", "a-1", "--Logging:LogLevel:Default=Debug", "--urls=http://127.0.0.1:1")]
    public void Arguments_OfTheHostAndOfDotnet_AreTaken(params string[] args) => Assert.Empty(Check(args));

    [Theory]
    [InlineData("argument 1 of the command line: is not an option", "hunter2")]
    [InlineData("argument 1 of the command line: is not an option", "-Store:ConnectionString=redis,password=hunter2")]
    [InlineData("--Sotre:ConnectionString: there is no such key; did you mean --Store:ConnectionString?",
        "--Sotre:ConnectionString=hunter2")]
    [InlineData("--verbose: there is no such option; --help lists the keys.", "--verbose")]
    [InlineData("--Silo:Name: has no value; write --Silo:Name=value.", "--Silo:Name")]
    [InlineData("--Silo:Name: has no value; write --Silo:Name=value.", "--Silo:Name", "--Store:ConnectionString=hunter2")]
    public void Arguments_ThatWouldBePassedOver_AreRefusedWithoutTheirValues(string expected, params string[] args)
    {
        var line = Assert.Single(Check(args));

        Assert.StartsWith(expected, line, StringComparison.Ordinal);
        Assert.DoesNotContain("hunter2", line, StringComparison.Ordinal);
    }

    [Fact]
    public void Environment_OneKeyInTwoSpellings_IsRefusedWhenTheyDiffer()
    {
        Assert.Empty(Check(
            ("Silo__Name", "a"), ("SILO__NAME", "a"), ("PATH", "x"), ("Path", "y"), ("Other__Key", "x"), ("OTHER__KEY", "y")));
        Assert.StartsWith(
            "SILO__NAME and Silo__Name: these environment variables set the same key to different values",
            Assert.Single(Check(("Silo__Name", "a"), ("SILO__NAME", "b"))), StringComparison.Ordinal);
    }

    /// <summary>A silo may run in an application whose culture has a different calendar and number format.</summary>
    [Fact]
    public void Log_InAnApplicationOfAnotherCulture_IsWrittenAsEverywhere()
    {
        var (console, before) = (new CultureWitness(), CultureInfo.CurrentCulture);
        var culture = (CultureInfo)CultureInfo.InvariantCulture.Clone();
        culture.NumberFormat.NumberDecimalSeparator = "!";
        using var provider = new InvariantConsole(console);
        CultureInfo.CurrentCulture = culture;
        try
        {
            provider.CreateLogger("any").LogWarning("any");

            Assert.Equal("1.5", console.Written);
            Assert.Same(culture, CultureInfo.CurrentCulture);
        }
        finally
        {
            CultureInfo.CurrentCulture = before;
        }

        using var services = HostProgram.CreateBuilder([]).Services.BuildServiceProvider();
        Assert.IsType<InvariantConsole>(Assert.Single(services.GetServices<ILoggerProvider>()));
    }

    [Theory]
    [InlineData("{ \"Store\": {\r\n  \"ConnectionString\": hunter2 } }", "is not valid JSON at line 2, byte ")]
    [InlineData("", "is not valid JSON at line 1, byte 1.")]
    [InlineData("[ \"hunter2\" ]", "Array")]
    [InlineData("{ \"Silo\": { \"Name\": \"hunter2\", \"Name\": \"x\" } }", "Silo:Name")]
    public void SettingsFile_ThatIsNone_IsNamedWithTheLineAndWithoutItsText(string text, string expected)
    {
        var file = Path.Combine(_folder, "appsettings.json");
        File.WriteAllText(file, text);

        var problem = Assert.Single(
            Assert.Throws<ConfigurationException>(
                () => HostProgram.CreateBuilder(new WebApplicationOptions { ContentRootPath = _folder })).Problems).ToString();

        Assert.StartsWith($"{file}: ", problem, StringComparison.Ordinal);
        Assert.Contains(expected, problem, StringComparison.Ordinal);
        Assert.DoesNotContain("hunter2", problem, StringComparison.Ordinal);
    }

    [Fact]
    public void SettingsFile_OfWindows_IsRead()
    {
        File.WriteAllText(
            Path.Combine(_folder, "appsettings.json"), "{\r\n  // with a mark before it\r\n  \"Silo\": { \"Name\": \"a-1\", },\r\n}\r\n",
            new System.Text.UTF8Encoding(encoderShouldEmitUTF8Identifier: true));

        Assert.Equal("a-1", HostProgram.CreateBuilder(new WebApplicationOptions { ContentRootPath = _folder }).Configuration["Silo:Name"]);
    }

    [Fact]
    public void LogLevel_ThatIsNone_IsRefusedWithItsKey() => Assert.StartsWith(
        "Logging:LogLevel:Default = 'loud': one of Trace, Debug",
        Assert.Throws<ConfigurationException>(() => HostProgram.CreateBuilder(["--Logging:LogLevel:Default=loud"])).Message,
        StringComparison.Ordinal);

    [Fact]
    public async Task Process_ToldToEndBeforeThereIsAHost_EndsWith0() => Assert.Equal(0, await RunAsync(async stop =>
    {
        HostRun.Current!.Stop();
        await Task.Delay(Timeout.InfiniteTimeSpan, TimeProvider.System, stop);
    }));

    /// <summary>The host is stopped even if the program ignores the token.</summary>
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Process_ToldToEndWhileItsHostStarts_EndsWith0(bool beforeTheHost)
    {
        var run = RunAsync(async _ =>
        {
            var process = HostRun.Current!;
            var builder = HostProgram.CreateBuilder(["--Logging:Console:LogLevel:Default=None", "--urls=http://127.0.0.1:0"]);
            builder.Services.AddHostedService(_ => new Waiting(() =>
            {
                if (!beforeTheHost) process.Stop();
            }));
            await using var app = builder.Build();
            if (beforeTheHost) process.Stop();
            await app.RunAsync();
        });

        Assert.Equal(0, await run.WaitAsync(LastResort.Limit));
    }

    [Fact]
    public async Task Process_ToldToEndWhileItWorks_EndsWith0AndItsOwnFailuresStayFailures()
    {
        Assert.Equal(0, await RunAsync(_ => ServeAsync(null)).WaitAsync(LastResort.Limit));
        await Assert.ThrowsAsync<InvalidOperationException>(
            () => RunAsync(_ => ServeAsync(new InvalidOperationException("a bug"))).WaitAsync(LastResort.Limit));

        static async Task ServeAsync(Exception? bug)
        {
            var process = HostRun.Current!;
            await using var app = HostProgram.CreateBuilder(["--Logging:Console:LogLevel:Default=None", "--urls=http://127.0.0.1:0"])
                .Build();
            app.Lifetime.ApplicationStarted.Register(process.Stop);
            await app.RunAsync();
            if (bug is not null) throw bug;
        }
    }

    private static Task<int> RunAsync(Func<CancellationToken, Task> run) =>
        HostProgram.RunAsync([], new HostHelp("test", "tests", []), (_, stop) => run(stop));

    private static string[] Check(string[] args)
    {
        var problems = new ConfigurationProblems();
        HostArguments.Check(args, Sections, problems);
        return [.. problems.All.Select(p => p.ToString())];
    }

    private static string[] Check(params (string Name, string Value)[] environment)
    {
        var problems = new ConfigurationProblems();
        HostArguments.Check(environment.Select(v => KeyValuePair.Create(v.Name, (string?)v.Value)), Sections, problems);
        return [.. problems.All.Select(p => p.ToString())];
    }

    private sealed class Waiting(Action reached) : IHostedService
    {
        public Task StartAsync(CancellationToken cancellationToken)
        {
            reached();
            return Task.Delay(Timeout.InfiniteTimeSpan, TimeProvider.System, cancellationToken);
        }

        public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
    }

    /// <summary>Formats a number in the current culture.</summary>
    private sealed class CultureWitness : ILoggerProvider, ILogger
    {
        public string Written { get; private set; } = "";

        public ILogger CreateLogger(string categoryName) => this;

        public IDisposable? BeginScope<TState>(TState state) where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => true;

        public void Log<TState>(
            LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter) =>
            Written = 1.5.ToString(CultureInfo.CurrentCulture);

        public void Dispose()
        {
        }
    }
}
