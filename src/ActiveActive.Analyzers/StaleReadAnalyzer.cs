using System.Collections.Immutable;
using System.Linq;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.Diagnostics;

namespace ActiveActive.Analyzers;

/// <summary>Warns of an <c>await</c> between a read of an <c>IStrongState</c> and a change that depends on that read.</summary>
[DiagnosticAnalyzer(LanguageNames.CSharp)]
public sealed class StaleReadAnalyzer : DiagnosticAnalyzer
{
    /// <summary>The diagnostic id.</summary>
    public const string Id = "AA0002";

    private static readonly DiagnosticDescriptor Rule = new(
        Id, "A change of strong state depends on a read from before an await",
        "This change of '{0}' depends on a read from before an await, and other calls can change the state during that await. Read and "
        + "check the state inside the change function, from its argument.",
        "ActiveActive", DiagnosticSeverity.Warning, isEnabledByDefault: true,
        description: "A grain with an IStrongState is reentrant. Only what its change function reads is atomic with the write.");

    /// <inheritdoc/>
    public override ImmutableArray<DiagnosticDescriptor> SupportedDiagnostics { get; } = [Rule];

    /// <inheritdoc/>
    public override void Initialize(AnalysisContext context)
    {
        context.ConfigureGeneratedCodeAnalysis(GeneratedCodeAnalysisFlags.None);
        context.EnableConcurrentExecution();
        context.RegisterCompilationStartAction(start =>
        {
            if (start.Compilation.GetTypeByMetadataName("ActiveActive.IStrongState`1") is { } state)
                start.RegisterOperationBlockAction(block => Look(block, new StrongStateUses(state)));
        });
    }

    private static void Look(OperationBlockAnalysisContext context, StrongStateUses uses)
    {
        if (context.OwningSymbol is not IMethodSymbol method) return;
        foreach (var block in context.OperationBlocks)
        {
            if (!uses.HasChange(block) || MayBeInTransaction(method)) continue;
            foreach (var (change, state) in ReadFlow.StaleChanges(block, uses))
                context.ReportDiagnostic(Diagnostic.Create(Rule, change.Syntax.GetLocation(), state.Name));
        }
    }

    /// <summary>A transaction locks what it reads. A private method counts as in one if any method of its class is.</summary>
    private static bool MayBeInTransaction(IMethodSymbol method) =>
        IsTransactional(method) || (method.DeclaredAccessibility != Accessibility.Public && method.ExplicitInterfaceImplementations.IsEmpty
            && method.ContainingType.GetMembers().OfType<IMethodSymbol>().Any(IsTransactional));

    private static bool IsTransactional(IMethodSymbol method) =>
        method.ContainingType.AllInterfaces.SelectMany(face => face.GetMembers())
            .Where(member => SymbolEqualityComparer.Default.Equals(
                method.ContainingType.FindImplementationForInterfaceMember(member), method))
            .SelectMany(member => member.GetAttributes())
            .Any(attribute => attribute.AttributeClass?.ToDisplayString() == "Orleans.TransactionAttribute"
                && attribute.ConstructorArguments.FirstOrDefault() is var option && NameOf(option) is not ("Suppress" or "NotAllowed"));

    private static string? NameOf(TypedConstant option) =>
        option.Type?.GetMembers().OfType<IFieldSymbol>().FirstOrDefault(field => Equals(field.ConstantValue, option.Value))?.Name;
}
