using System;
using System.Collections.Generic;
using System.Collections.Immutable;
using System.Linq;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.Operations;
using Reads = System.Collections.Immutable.ImmutableHashSet<(Microsoft.CodeAnalysis.ISymbol State, ActiveActive.Analyzers.ReadAge Age)>;

namespace ActiveActive.Analyzers;

/// <summary>Follows reads of strong state through one method, in execution order: into its locals, and into its conditions.</summary>
/// <remarks>It walks the tree of operations, not the control-flow graph, because the tree says which code a condition guards.</remarks>
internal sealed class ReadFlow(StrongStateUses uses, Dictionary<IOperation, ISymbol> found)
{
    private static readonly Reads None = Reads.Empty;

    private Point _now = new(
        ImmutableDictionary.Create<ISymbol, Reads>(SymbolEqualityComparer.Default), ImmutableDictionary<IOperation, Reads>.Empty, true);

    /// <summary>The changes that depend on a read from before an await, each with its state.</summary>
    public static IEnumerable<(IOperation Change, ISymbol State)> StaleChanges(IOperation body, StrongStateUses uses)
    {
        var found = new Dictionary<IOperation, ISymbol>();
        new ReadFlow(uses, found).Visit(body);
        return found.Select(change => (change.Key, change.Value));
    }

    private static Reads Aged(Reads reads, ReadAge age) =>
        reads.Select(read => (read.State, read.Age > age ? read.Age : age)).ToImmutableHashSet();

    private static ImmutableDictionary<TKey, Reads> Map<TKey>(ImmutableDictionary<TKey, Reads> all, Func<Reads, Reads> map)
        where TKey : notnull => all.ToImmutableDictionary(item => item.Key, item => map(item.Value), all.KeyComparer);

    /// <returns>The reads that the operation's value depends on.</returns>
    private Reads Visit(IOperation? operation)
    {
        if (operation is null or INameOfOperation) return None;
        if (uses.ReadBy(operation) is { } read) return None.Add((read, ReadAge.Fresh));
        if (uses.ChangedBy(operation) is { } changed) return Change((IInvocationOperation)operation, changed);
        switch (operation)
        {
            case ILocalReferenceOperation or IParameterReferenceOperation: return ValueOf(operation);
            case IAwaitOperation wait: return Await(wait.Operation);
            case IAnonymousFunctionOperation or ILocalFunctionOperation: return Function(operation);
            case IVariableDeclaratorOperation local: return Assign(local.Symbol, Visit(local.GetVariableInitializer()));
            case ISimpleAssignmentOperation or IDeconstructionAssignmentOperation:
                return Assign(((IAssignmentOperation)operation).Target, Visit(((IAssignmentOperation)operation).Value));
            case IAssignmentOperation compound: return Assign(compound.Target, VisitChildren(compound));
            case IIsPatternOperation test: return Declare(test.Pattern, Visit(test.Value)).Union(Visit(test.Pattern));
            case IConditionalOperation choice: return Choose(choice, Visit(choice.Condition), [choice.WhenTrue, choice.WhenFalse]);
            case ICoalesceOperation choice: return Choose(choice, Visit(choice.Value), [choice.WhenNull, null]);
            case ISwitchOperation choice: return Choose(choice, Declare(choice, Visit(choice.Value)), [.. choice.Cases, null]);
            case ISwitchExpressionOperation choice: return Choose(choice, Declare(choice, Visit(choice.Value)), [.. choice.Arms]);
            case ILoopOperation loop: return Loop(loop);
            case ITryOperation attempt: return Try(attempt);
            case IReturnOperation { Kind: OperationKind.Return } or IThrowOperation:
            case IBranchOperation branch when branch.GetCorrespondingOperation() is not ISwitchOperation:
                VisitChildren(operation);
                _now = _now.With(isReached: false);
                return None;
            default: return VisitChildren(operation);
        }
    }

    private Reads VisitChildren(IOperation operation) =>
        operation.ChildOperations.Aggregate(None, (reads, child) => reads.Union(Visit(child)));

    private Reads ValueOf(IOperation variable) =>
        StrongStateUses.VariableOf(variable) is { } symbol && _now.Locals.TryGetValue(symbol, out var reads) ? reads : None;

    private Reads Change(IInvocationOperation change, ISymbol state)
    {
        bool IsOfState((ISymbol State, ReadAge Age) read) => SymbolEqualityComparer.Default.Equals(read.State, state);
        if (StrongStateUses.FunctionOf(change) is not { } function) return None;
        var ages = _now.Guards.Values.Select(reads => reads.Where(IsOfState).Select(read => read.Age)).Where(Enumerable.Any).ToArray();
        // A condition that was checked after the last await takes the place of the earlier ones.
        var isStale = Visit(function).Any(read => IsOfState(read) && read.Age != ReadAge.Fresh)
            || (ages.Any(guard => guard.Contains(ReadAge.Stale)) && !ages.Any(guard => guard.All(age => age == ReadAge.Fresh)));
        if (isStale && _now.IsReached && !StrongStateUses.MayCheck(function)) found[change] = state;
        // The conditions have guarded this change. Later ones follow from it, as when a grain claims a job and then completes it.
        _now = _now.With(guards: Map(_now.Guards, reads => reads.Except(reads.Where(IsOfState))));
        return None;
    }

    private Reads Await(IOperation awaited)
    {
        var reads = Visit(awaited);
        _now = _now.With(Map(_now.Locals, own => Aged(own, ReadAge.Stale)), Map(_now.Guards, own => Aged(own, ReadAge.Stale)));
        var task = awaited is IInvocationOperation { TargetMethod.Name: "ConfigureAwait", Instance: { } inner } ? inner : awaited;
        return task is IInvocationOperation && uses.ReadBy(task) is not null ? reads : Aged(reads, ReadAge.Answered);
    }

    /// <summary>A function is a method of its own. As a value, it depends on what it captures.</summary>
    private Reads Function(IOperation function)
    {
        if (!StrongStateUses.IsTransaction(function)) new ReadFlow(uses, found).VisitChildren(function);
        return function.Descendants()
            .Where(part => part.Parent is not INameOfOperation && (part.Parent as ISimpleAssignmentOperation)?.Target != part)
            .Aggregate(None, (reads, part) => reads.Union(ValueOf(part)));
    }

    private Reads Assign(ISymbol variable, Reads reads)
    {
        _now = _now.With(_now.Locals.SetItem(variable, reads));
        return reads;
    }

    private Reads Assign(IOperation target, Reads reads)
    {
        if (target is ILocalReferenceOperation or IParameterReferenceOperation) return Assign(StrongStateUses.VariableOf(target)!, reads);
        if (target is ITupleOperation or IDeclarationExpressionOperation)
            foreach (var part in target.ChildOperations) Assign(part, reads);
        return reads;
    }

    /// <summary>Gives the variables of patterns the value that is matched.</summary>
    private Reads Declare(IOperation patterns, Reads matched)
    {
        foreach (var part in patterns.DescendantsAndSelf())
        {
            var local = (part as IDeclarationPatternOperation)?.DeclaredSymbol ?? (part as IRecursivePatternOperation)?.DeclaredSymbol;
            if (local is not null) Assign(local, matched);
        }

        return matched;
    }

    /// <summary>The condition guards each way. If one of them does not come back, it guards what follows, too.</summary>
    private Reads Choose(IOperation choice, Reads condition, IOperation?[] ways)
    {
        var (start, value, ends) = (_now.With(guards: _now.Guards.SetItem(choice, condition)), condition, new List<Point>());
        foreach (var way in ways)
        {
            _now = start;
            value = value.Union(Visit(way));
            ends.Add(_now);
        }

        _now = ends.Aggregate(start.With(isReached: false), Point.Join);
        if (ends.All(end => end.IsReached)) _now = _now.With(guards: _now.Guards.Remove(choice));
        return value;
    }

    /// <summary>Twice, so that an await at the end of the body is seen from its start.</summary>
    private Reads Loop(ILoopOperation loop)
    {
        if (loop is IForEachLoopOperation each)
        {
            var items = Visit(each.Collection);
            foreach (var local in each.Locals) Assign(local, items);
        }

        foreach (var first in (loop as IForLoopOperation)?.Before ?? []) Visit(first);
        for (var round = 0; round < 2; round++)
        {
            if (loop is IForEachLoopOperation { IsAsynchronous: true } stream) Await(stream.Collection);
            var condition = Visit(
                loop is IWhileLoopOperation { ConditionIsTop: true } top ? top.Condition : (loop as IForLoopOperation)?.Condition);
            var before = _now;
            _now = _now.With(guards: _now.Guards.SetItem(loop, condition));
            Visit(loop.Body);
            // The conditions in the body are evaluated anew in the next round.
            _now = Point.Join(before, _now.With(guards: _now.Guards.RemoveRange(_now.Guards.Keys.Except(before.Guards.Keys))));
        }

        return None;
    }

    /// <summary>An exception may come from anywhere in the body: a handler starts with all that is known before and after it.</summary>
    private Reads Try(ITryOperation attempt)
    {
        var before = _now;
        Visit(attempt.Body);
        var (end, failed) = (_now, Point.Join(before, _now.With(isReached: before.IsReached)));
        foreach (var handler in attempt.Catches)
        {
            _now = failed;
            Visit(handler);
            end = Point.Join(end, _now);
        }

        _now = end.With(isReached: before.IsReached);
        Visit(attempt.Finally);
        _now = _now.With(isReached: _now.IsReached && end.IsReached);
        return None;
    }

    /// <summary>What is known at one point of the method: the reads behind each local, and behind each condition that guards it.</summary>
    private sealed class Point(ImmutableDictionary<ISymbol, Reads> locals, ImmutableDictionary<IOperation, Reads> guards, bool isReached)
    {
        public ImmutableDictionary<ISymbol, Reads> Locals { get; } = locals;

        public ImmutableDictionary<IOperation, Reads> Guards { get; } = guards;

        public bool IsReached { get; } = isReached;

        public static Point Join(Point one, Point other) => !one.IsReached ? other : !other.IsReached ? one
            : new Point(Union(one.Locals, other.Locals), Union(one.Guards, other.Guards), true);

        public Point With(
            ImmutableDictionary<ISymbol, Reads>? locals = null, ImmutableDictionary<IOperation, Reads>? guards = null,
            bool? isReached = null) => new(locals ?? Locals, guards ?? Guards, isReached ?? IsReached);

        private static ImmutableDictionary<TKey, Reads> Union<TKey>(
            ImmutableDictionary<TKey, Reads> one, ImmutableDictionary<TKey, Reads> other) where TKey : notnull =>
            other.Aggregate(
                one, (all, item) => all.SetItem(item.Key, all.TryGetValue(item.Key, out var own) ? own.Union(item.Value) : item.Value));
    }
}

/// <summary>What lies between a read and a value that depends on it.</summary>
internal enum ReadAge
{
    /// <summary>No await.</summary>
    Fresh,

    /// <summary>An await.</summary>
    Stale,

    /// <summary>An awaited call that was given the value, and answered. A condition on that answer is no check of the state.</summary>
    Answered,
}
