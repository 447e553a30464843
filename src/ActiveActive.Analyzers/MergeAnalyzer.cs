using System.Collections.Generic;
using System.Collections.Immutable;
using System.Linq;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.Diagnostics;

namespace ActiveActive.Analyzers;

/// <summary>Reports a constructor parameter for replicated state whose class cannot merge. A silo would not start with it.</summary>
[DiagnosticAnalyzer(LanguageNames.CSharp)]
public sealed class MergeAnalyzer : DiagnosticAnalyzer
{
    /// <summary>The diagnostic id.</summary>
    public const string Id = "AA0001";

    private const string StateName = "ActiveActive.Replication.IReplicatedState`1";
    private const string AttributeName = "ActiveActive.Replication.ReplicatedStateAttribute";

    private static readonly DiagnosticDescriptor Rule = new(
        Id, "State that cannot merge", "{0}", "ActiveActive", DiagnosticSeverity.Error, isEnabledByDefault: true,
        description: "Replicated state is written in two sites at once, so each part of it must define how concurrent changes merge.");

    /// <inheritdoc/>
    public override ImmutableArray<DiagnosticDescriptor> SupportedDiagnostics { get; } = [Rule];

    /// <inheritdoc/>
    public override void Initialize(AnalysisContext context)
    {
        context.ConfigureGeneratedCodeAnalysis(GeneratedCodeAnalysisFlags.None);
        context.EnableConcurrentExecution();
        context.RegisterCompilationStartAction(start =>
        {
            if (start.Compilation.GetTypeByMetadataName(StateName) is not { } state
                || start.Compilation.GetTypeByMetadataName(AttributeName) is not { } attribute) return;
            start.RegisterSymbolAction(symbol => Look(symbol, state, attribute), SymbolKind.Method);
        });
    }

    private static void Look(SymbolAnalysisContext context, INamedTypeSymbol state, INamedTypeSymbol attribute)
    {
        if (context.Symbol is not IMethodSymbol { MethodKind: MethodKind.Constructor } constructor) return;
        foreach (var parameter in constructor.Parameters)
        {
            if (parameter.Type is not INamedTypeSymbol { TypeArguments.Length: 1 } asked
                || !(SymbolEqualityComparer.Default.Equals(asked.OriginalDefinition, state) || asked.Name == "IPersistentState")
                || !parameter.GetAttributes().Any(a => SymbolEqualityComparer.Default.Equals(a.AttributeClass, attribute))) continue;
            foreach (var problem in MergeRules.Problems(asked.TypeArguments[0], parameter))
                context.ReportDiagnostic(Diagnostic.Create(Rule, parameter.Locations.FirstOrDefault(), problem));
        }
    }
}
