using System;
using System.Collections.Generic;
using System.Collections.Immutable;
using System.Linq;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.CSharp.Syntax;
using Microsoft.CodeAnalysis.Diagnostics;
using Microsoft.CodeAnalysis.Operations;

namespace ActiveActive.Analyzers;

/// <summary>Reports a change of the <c>Value</c> of a strong or replicated state. Later calls would see it, and no store has it.</summary>
/// <remarks>It is an error, so it reports only what is certain, and sees one method at a time.</remarks>
[DiagnosticAnalyzer(LanguageNames.CSharp)]
public sealed class ValueChangeAnalyzer : DiagnosticAnalyzer
{
    /// <summary>The diagnostic id.</summary>
    public const string Id = "AA0003";

    private static readonly DiagnosticDescriptor Rule = new(
        Id, "The Value of a state is changed",
        "This changes the Value of a state, which is never stored. Make the change inside ChangeAsync, on its argument.",
        "ActiveActive", DiagnosticSeverity.Error, isEnabledByDefault: true,
        description: "Value is the stored state, shared by all calls. Only what a change function does to its own copy is written.");

    private static readonly HashSet<string> Mutators =
    [
        "Add", "AddFirst", "AddLast", "AddOrUpdate", "AddRange", "Clear", "Dequeue", "Enqueue", "ExceptWith", "GetOrAdd", "Insert",
        "InsertRange", "IntersectWith", "Pop", "Push", "Remove", "RemoveAll", "RemoveAt", "RemoveFirst", "RemoveLast", "RemoveRange",
        "RemoveWhere", "Reverse", "Sort", "SymmetricExceptWith", "TryAdd", "TryDequeue", "TryPop", "TryRemove", "TryUpdate", "UnionWith",
    ];

    /// <inheritdoc/>
    public override ImmutableArray<DiagnosticDescriptor> SupportedDiagnostics { get; } = [Rule];

    /// <inheritdoc/>
    public override void Initialize(AnalysisContext context)
    {
        context.ConfigureGeneratedCodeAnalysis(GeneratedCodeAnalysisFlags.None);
        context.EnableConcurrentExecution();
        context.RegisterOperationBlockAction(Look);
    }

    private static void Look(OperationBlockAnalysisContext context)
    {
        foreach (var block in context.OperationBlocks.Where(block => block.Descendants().Any(ValueParts.IsValue)))
        {
            var parts = new ValueParts(block);
            foreach (var change in block.Descendants().Where(operation => ChangedBy(operation).Any(parts.Has)))
                context.ReportDiagnostic(Diagnostic.Create(Rule, change.Syntax.GetLocation()));
        }
    }

    /// <summary>The objects that an operation changes.</summary>
    private static IEnumerable<IOperation?> ChangedBy(IOperation operation) => operation switch
    {
        IAssignmentOperation assignment => OwnersOf(assignment.Target),
        IIncrementOrDecrementOperation step => OwnersOf(step.Target),
        IArgumentOperation { Parameter.RefKind: RefKind.Ref or RefKind.Out } argument => OwnersOf(argument.Value),
        IInvocationOperation call when IsMutator(call.TargetMethod.ContainingType, call.TargetMethod.Name)
            || ChangesItsObject(call.TargetMethod) => [ValueParts.ReceiverOf(call)],
        _ => [],
    };

    private static IEnumerable<IOperation?> OwnersOf(IOperation target) => target switch
    {
        IMemberReferenceOperation member => [member.Instance],
        IArrayElementReferenceOperation element => [element.ArrayReference],
        IImplicitIndexerReferenceOperation element => [element.Instance],
        ITupleOperation tuple => tuple.Elements.SelectMany(OwnersOf),
        _ => [],
    };

    private static bool IsMutator(ITypeSymbol owner, string method) => Mutators.Contains(method)
        && StateSymbols.NamespaceOf(owner) is not "System.Collections.Immutable" and var space
        && space.StartsWith("System.Collections", StringComparison.Ordinal);

    /// <summary>Whether a void method changes a member. By its syntax: an analyzer has the semantics of one method only.</summary>
    private static bool ChangesItsObject(IMethodSymbol method)
    {
        if (!method.ReturnsVoid || method.IsStatic) return false;
        var nodes = method.DeclaringSyntaxReferences.SelectMany(at => at.GetSyntax().DescendantNodes()).ToList();
        return nodes.Exists(node => node switch
        {
            AssignmentExpressionSyntax { Parent: not InitializerExpressionSyntax } assignment => TypeOf(assignment.Left) is not null,
            PostfixUnaryExpressionSyntax step when !step.IsKind(SyntaxKind.SuppressNullableWarningExpression) =>
                TypeOf(step.Operand) is not null,
            InvocationExpressionSyntax { Expression: MemberAccessExpressionSyntax call } =>
                TypeOf(call.Expression) is { } type && IsMutator(type, call.Name.Identifier.ValueText),
            _ => false,
        });

        // The type of the member that an expression names or indexes; null for anything else.
        ITypeSymbol? TypeOf(ExpressionSyntax expression) => expression switch
        {
            ElementAccessExpressionSyntax element => TypeOf(element.Expression),
            MemberAccessExpressionSyntax { Expression: ThisExpressionSyntax } own => MemberType(own.Name.Identifier.ValueText),
            IdentifierNameSyntax { Identifier.ValueText: var name } when !nodes.Exists(node => Declares(node, name)) => MemberType(name),
            _ => null,
        };

        ITypeSymbol? MemberType(string name) => method.ContainingType.GetMembers(name).Where(member => !member.IsStatic)
            .Select(member => (member as IFieldSymbol)?.Type ?? (member as IPropertySymbol)?.Type).FirstOrDefault();
    }

    private static bool Declares(SyntaxNode node, string name) =>
        node is ParameterSyntax or VariableDeclaratorSyntax or SingleVariableDesignationSyntax or ForEachStatementSyntax
        && node.ChildTokens().Any(token => token.ValueText == name);
}
