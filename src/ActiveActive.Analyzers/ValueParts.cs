using System;
using System.Collections.Generic;
using System.Linq;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.Operations;

namespace ActiveActive.Analyzers;

/// <summary>Recognizes, in one method, the <c>Value</c> of a strong or replicated state and the objects inside it.</summary>
internal sealed class ValueParts(IOperation body)
{
    /// <summary>The framework's methods that hand out a collection's own entries.</summary>
    private static readonly HashSet<string> Lookups =
    [
        "ElementAt", "Find", "FindLast", "First", "FirstOrDefault", "GetValueOrDefault", "Last", "LastOrDefault", "MaxBy", "MinBy",
        "OrderBy", "OrderByDescending", "Peek", "Single", "SingleOrDefault", "Skip", "Take", "TryGetValue", "Where",
    ];

    private readonly HashSet<ISymbol> _open = new(SymbolEqualityComparer.Default);

    public static bool IsValue(IOperation operation) =>
        operation is IPropertyReferenceOperation { Property: { Name: "Value", ContainingType: var state } }
        && (StateSymbols.NamespaceOf(state), state.Name)
            is ("ActiveActive", "IStrongState") or ("ActiveActive.Replication", "IReplicatedState");

    /// <summary>What a method, or an extension method, is called on.</summary>
    public static IOperation? ReceiverOf(IInvocationOperation call) =>
        call.TargetMethod.IsExtensionMethod ? call.Arguments.FirstOrDefault()?.Value : call.Instance;

    /// <summary>Whether an expression is certainly a <c>Value</c>, or inside one.</summary>
    public bool Has(IOperation? operation) => operation switch
    {
        null => false,
        _ when IsValue(operation) => true,
        IPropertyReferenceOperation member => !MayCopy(member.Property) && HasInside(member.Instance),
        IFieldReferenceOperation member => HasInside(member.Instance),
        IArrayElementReferenceOperation element => element.Indices[0].Type?.Name != "Range" && Has(element.ArrayReference),
        IImplicitIndexerReferenceOperation element => element.Argument.Type?.Name != "Range" && Has(element.Instance),
        IConversionOperation { OperatorMethod: null } conversion => Has(conversion.Operand),
        IConditionalAccessOperation access => Has(access.WhenNotNull),
        IConditionalAccessInstanceOperation => Has(TestedFor(operation)),
        IInvocationOperation call => IsLookup(call) && Has(ReceiverOf(call)),
        // A struct in a variable is a copy.
        ILocalReferenceOperation { Local: var local } => local.Type.IsReferenceType && Holds(local),
        _ => false,
    };

    private static bool IsOfFramework(ISymbol member) => StateSymbols.NamespaceOf(member).StartsWith("System", StringComparison.Ordinal);

    private static bool IsLookup(IInvocationOperation call) => Lookups.Contains(call.TargetMethod.Name) && IsOfFramework(call.TargetMethod)
        && !call.TargetMethod.Parameters.Any(parameter => parameter.Name == "defaultValue");

    private static bool MayCopy(IPropertySymbol property) => property.SetMethod is null && !IsOfFramework(property)
        && !property.ContainingType.GetMembers().OfType<IFieldSymbol>()
            .Any(field => SymbolEqualityComparer.Default.Equals(field.AssociatedSymbol, property));

    /// <summary>What stands before the <c>?.</c> that an operation follows.</summary>
    private static IOperation? TestedFor(IOperation inner) => inner.Parent switch
    {
        null => null,
        IConditionalAccessOperation access when access.WhenNotNull == inner => access.Operation,
        var outer => TestedFor(outer),
    };

    private static bool Is(ISymbol? symbol, ILocalSymbol local) => SymbolEqualityComparer.Default.Equals(symbol, local);

    /// <summary>What an operation gives to a variable, or the collection that this comes from; null if it gives nothing.</summary>
    private static IOperation? SourceOf(IOperation operation, ILocalSymbol local) => operation switch
    {
        IVariableDeclaratorOperation declared when Is(declared.Symbol, local) =>
            declared.Parent is IForEachLoopOperation loop ? loop.Collection : declared.Initializer?.Value,
        IDeclarationPatternOperation pattern when Is(pattern.DeclaredSymbol, local) => MatchedBy(pattern),
        IRecursivePatternOperation pattern when Is(pattern.DeclaredSymbol, local) => MatchedBy(pattern),
        ILocalReferenceOperation use when Is(use.Local, local) => (use.IsDeclaration ? use.Parent?.Parent : use.Parent) switch
        {
            ISimpleAssignmentOperation assignment when assignment.Target == use => assignment.Value,
            IAssignmentOperation assignment when assignment.Target == use => assignment,
            IArgumentOperation { Parameter.RefKind: RefKind.Ref or RefKind.Out } argument => argument.Parent,
            ITupleOperation { Parent: IDeconstructionAssignmentOperation or ITupleOperation } tuple => tuple,
            var other => use.IsDeclaration ? other : null,
        },
        _ => null,
    };

    private static IOperation MatchedBy(IOperation pattern) => pattern.Parent is IIsPatternOperation test ? test.Value : pattern;

    /// <summary>A copied struct, such as the pair of a dictionary, still refers to the state's own objects.</summary>
    private bool HasInside(IOperation? owner) =>
        owner is ILocalReferenceOperation { Local: { Type.Name: "KeyValuePair" } pair } ? Holds(pair) : Has(owner);

    /// <summary>Whether everything that a variable is given is a part of a <c>Value</c>.</summary>
    private bool Holds(ILocalSymbol local)
    {
        if (!_open.Add(local)) return false;
        var sources = body.Descendants().Select(operation => SourceOf(operation, local)).Where(source => source is not null).ToList();
        var holds = sources.Count > 0 && sources.TrueForAll(Has);
        _open.Remove(local);
        return holds;
    }
}
