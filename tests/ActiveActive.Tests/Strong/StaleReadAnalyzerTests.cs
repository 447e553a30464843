using System.Globalization;
using ActiveActive.Analyzers;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.Diagnostics;

namespace ActiveActive.Tests.Strong;

/// <summary>A grain with an <c>IStrongState</c> is reentrant, and the compiler warns where that breaks a check or loses a write.</summary>
public sealed class StaleReadAnalyzerTests
{
    private const string Take = "await hall.ChangeAsync(now => now with { Free = now.Free - 1 });";
    private const string Store = "await hall.ChangeAsync(now => now with { Free = free - 1 });";
    private const string SoldOut = "if (hall.Value.Free == 0) return;";

    [Theory]
    [InlineData($"var free = hall.Value.Free; await Pay(); {Store}")]
    [InlineData($"var free = await hall.ReadAsync(now => now.Free); await Pay(); {Store}")]
    [InlineData($"var seen = hall.Value; await Pay(); var free = seen.Free; {Store}")]
    [InlineData($"var (free, _) = (hall.Value.Free, 1); await Pay(); {Store}")]
    [InlineData($"var free = await Price(hall.Value.Free); {Store}")]
    [InlineData($"if (hall.Value is {{ Free: var free }}) {{ await Pay(); }} else free = 0; {Store}")]
    [InlineData($"var free = hall.Value.Free; for (var i = 0; i < 2; i++) {{ {Store} }}")]
    [InlineData("var free = hall.Value.Free; await Pay(); await hall.UpdateAsync(now => now.Free = free);")]
    [InlineData("var next = hall.Value with { Free = 1 }; await Pay(); await hall.ReplaceAsync(_ => (next, true));")]
    [InlineData($"{SoldOut} await Pay(); {Take}")]
    [InlineData($"{SoldOut} if (Environment.ProcessId > 0) await Pay(); {Take}")]
    [InlineData($"{SoldOut} try {{ await Pay(); }} catch (TimeoutException) {{ return; }} {Take}")]
    [InlineData($"{SoldOut} await Pay(); await hall.ChangeAsync(now => now.Less());")]
    [InlineData($"if (await hall.ReadAsync(now => now.Free) == 0) throw new Exception(); await Pay(); {Take}")]
    [InlineData($"if (hall.Value.Free > 0) {{ await Pay(); {Take} }}")]
    [InlineData($"var isFree = hall.Value.Free > 0; await Pay(); if (isFree) {Take}")]
    [InlineData($"while (hall.Value.Free > 0) {{ await Pay(); {Take} }}")]
    [InlineData($"switch (hall.Value.Free) {{ case 0: return; default: break; }} await Pay(); {Take}")]
    [InlineData($"Func<Task> tick = async () => {{ {SoldOut} await Pay(); {Take} }}; await tick();")]
    public async Task Change_DependsOnAReadFromBeforeAnAwait_IsReportedWithTheRemedy(string body)
    {
        var warning = Assert.Single(await AnalyzeAsync(body));

        Assert.Equal((StaleReadAnalyzer.Id, DiagnosticSeverity.Warning), (warning.Id, warning.Severity));
        Assert.Matches("'hall'.*inside the change function", warning.GetMessage(CultureInfo.InvariantCulture));
    }

    [Theory]
    [InlineData($"await Pay(); {Take}")]
    [InlineData($"await Pay(); var free = hall.Value.Free; {Store}")]
    [InlineData($"var free = await hall.ReadAsync(now => now.Free); {Store}")]
    [InlineData($"var free = await hall.ReadAsync(now => now.Free).ConfigureAwait(true); {Store}")]
    [InlineData($"var free = hall.Value.Free; await Pay(); free = hall.Value.Free; {Store}")]
    [InlineData($"var free = hall.Value.Free; await Price(free); {Take}")]
    [InlineData($"var free = other.Value.Free; await Pay(); {Store}")]
    [InlineData($"{SoldOut} {Take} await Pay();")]
    [InlineData($"{SoldOut} {Take} await Pay(); {Take}")]
    [InlineData($"{SoldOut} await Pay(); {SoldOut} {Take}")]
    [InlineData($"if (hall.Value.Free == 0) await Pay(); {Take}")]
    [InlineData($"if (hall.Value.Free == 0) {{ await Pay(); return; }} {Take}")]
    [InlineData($"if (await Price(hall.Value.Free) > 5) return; {Take}")]
    [InlineData($"while (hall.Value.Free > 0) {{ {Take} await Pay(); }}")]
    [InlineData($"foreach (var i in new[] {{ 1, 2 }}) {{ if (hall.Value.Free == 0) continue; {Take} await Pay(); }}")]
    [InlineData($"{SoldOut} await Pay(); await hall.ChangeAsync(now => now.Free > 0 ? now.Less() : throw new Exception());")]
    [InlineData($"{SoldOut} await Pay(); await hall.ChangeAsync(now => now.Sell());")]
    [InlineData("var seen = hall.Value; await Pay(); await hall.ChangeAsync(now => now == seen ? seen.Less() : now);")]
    [InlineData($"await transactions.RunAsync(async () => {{ var free = hall.Value.Free; await Pay(); {Store} return 1; }});")]
    public async Task Change_DependsOnNoStaleReadOrChecksAgain_IsNotReported(string body) => Assert.Empty(await AnalyzeAsync(body));

    [Theory, InlineData("Join", 0), InlineData("Create", 0), InlineData("Suppress", 1)]
    public async Task Change_InAMethodWithATransactionOption_IsReportedOnlyOutsideTransactions(string option, int warnings) =>
        Assert.Equal(warnings, (await AnalyzeAsync(
            $"if (await hall.ReadAsync(now => now.Free) == 0) return; await Pay(); {Take}",
            $"[Transaction(TransactionOption.{option})]")).Count);

    private static async Task<IReadOnlyList<Diagnostic>> AnalyzeAsync(string body, string attribute = "")
    {
        var compilation = CSharpCompilation.Create(
            "typed", [CSharpSyntaxTree.ParseText(
                $$"""
                using System; using System.Threading.Tasks; using ActiveActive; using Orleans;
                public sealed record Hall
                {
                    public int Free { get; set; }
                    public Hall Less() => this with { Free = Free - 1 };
                    public Hall Sell() => Free > 0 ? Less() : throw new Exception();
                }
                public interface IHall { {{attribute}} Task Book(); }
                public sealed class HallGrain(IStrongState<Hall> hall, IStrongState<Hall> other, IStrongTransactions transactions) : IHall
                {
                    public async Task Book() { {{body}} }
                    private static Task Pay() => Task.CompletedTask;
                    private static Task<int> Price(int free) => Task.FromResult(free);
                }
                """)],
            Compiling.References, new CSharpCompilationOptions(OutputKind.DynamicallyLinkedLibrary));
        Assert.DoesNotContain(compilation.GetDiagnostics(), problem => problem.Severity == DiagnosticSeverity.Error);
        return await compilation.WithAnalyzers([new StaleReadAnalyzer()]).GetAnalyzerDiagnosticsAsync();
    }
}
