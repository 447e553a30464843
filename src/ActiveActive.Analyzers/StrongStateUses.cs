using System.Linq;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.Operations;

namespace ActiveActive.Analyzers;

/// <summary>Recognizes reads and changes of an <c>IStrongState</c>. A state is known by the variable or member that holds it.</summary>
internal sealed class StrongStateUses(INamedTypeSymbol strongState)
{
    public bool HasChange(IOperation body) => body.Descendants().Any(operation => ChangedBy(operation) is not null);

    /// <summary>The state that this operation reads; null if it is no read.</summary>
    public ISymbol? ReadBy(IOperation operation) => operation switch
    {
        IPropertyReferenceOperation { Property.Name: "Value" } value => StateOf(value.Instance),
        IInvocationOperation { TargetMethod.Name: "ReadAsync" } read => StateOf(read.Instance),
        _ => null,
    };

    /// <summary>The state that this operation changes; null if it is no change.</summary>
    public ISymbol? ChangedBy(IOperation operation) =>
        operation is IInvocationOperation { TargetMethod.Name: "ChangeAsync" or "UpdateAsync" or "ReplaceAsync" } change
            ? StateOf(change.Instance ?? change.Arguments.FirstOrDefault(argument => argument.Parameter?.Ordinal == 0)?.Value) : null;

    /// <summary>The argument of a change that computes the next state.</summary>
    public static IOperation? FunctionOf(IInvocationOperation change) =>
        change.Arguments.FirstOrDefault(argument => argument.Parameter?.Type.TypeKind == TypeKind.Delegate)?.Value;

    /// <summary>Whether a change function may check the current state itself, which is the remedy. True when in doubt.</summary>
    public static bool MayCheck(IOperation function) => (function as IDelegateCreationOperation)?.Target switch
    {
        IAnonymousFunctionOperation lambda => lambda.Body.Descendants().Any(operation => ChecksArgument(operation, lambda)),
        IMethodReferenceOperation reference => MayBranch(reference.Method),
        _ => true,
    };

    /// <summary>Whether a lambda is the body of a transaction.</summary>
    public static bool IsTransaction(IOperation lambda) =>
        lambda.Parent?.Parent?.Parent is IInvocationOperation { TargetMethod: var method }
        && (method.Name == "RunTransaction" || method.ContainingType.Name == "IStrongTransactions");

    /// <summary>What decides which way an operation goes; null if it has only one.</summary>
    public static IOperation? ConditionOf(IOperation operation) => operation switch
    {
        IConditionalOperation choice => choice.Condition,
        ISwitchOperation choice => choice.Value,
        ISwitchExpressionOperation choice => choice.Value,
        ICoalesceOperation choice => choice.Value,
        _ => null,
    };

    private static bool ChecksArgument(IOperation operation, IAnonymousFunctionOperation lambda)
    {
        if (ConditionOf(operation) is { } condition) return condition.DescendantsAndSelf().Any(part => IsOwn(part, lambda));
        return operation is IInvocationOperation call && MayBranch(call.TargetMethod)
            && (call.Arguments.Any(argument => IsOwn(argument.Value, lambda)) || IsOwn(call.Instance, lambda)
                || (call.TargetMethod.Name.StartsWith("ThrowIf", System.StringComparison.Ordinal)
                    && call.Descendants().Any(part => IsOwn(part, lambda))));
    }

    /// <summary>Whether it is the lambda's argument, or one of its locals.</summary>
    private static bool IsOwn(IOperation? operation, IAnonymousFunctionOperation lambda) =>
        operation is IParameterReferenceOperation or ILocalReferenceOperation
        && SymbolEqualityComparer.Default.Equals(VariableOf(operation)?.ContainingSymbol, lambda.Symbol);

    /// <summary>By its syntax alone, since an analyzer has the semantics of one method only. What it calls might branch too.</summary>
    private static bool MayBranch(IMethodSymbol method) => method.DeclaringSyntaxReferences.IsEmpty
        || method.DeclaringSyntaxReferences.SelectMany(reference => reference.GetSyntax().DescendantNodes()).Any(node => node.Kind()
            is SyntaxKind.IfStatement or SyntaxKind.ConditionalExpression or SyntaxKind.SwitchStatement or SyntaxKind.SwitchExpression
            or SyntaxKind.ThrowExpression or SyntaxKind.InvocationExpression);

    /// <summary>The variable or member that an operation names; null for any other expression.</summary>
    public static ISymbol? VariableOf(IOperation? operation) => operation switch
    {
        ILocalReferenceOperation local => local.Local,
        IParameterReferenceOperation parameter => parameter.Parameter,
        IFieldReferenceOperation { Instance: null or IInstanceReferenceOperation } field => field.Field,
        IPropertyReferenceOperation { Instance: null or IInstanceReferenceOperation } property => property.Property,
        _ => null,
    };

    private ISymbol? StateOf(IOperation? holder) =>
        SymbolEqualityComparer.Default.Equals(holder?.Type?.OriginalDefinition, strongState) ? VariableOf(holder) : null;
}
