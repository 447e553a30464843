using System.Reflection;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Serialization;
using Orleans.Serialization.Invocation;
using Orleans.Transactions;

namespace ActiveActive.Transactions;

/// <summary>
/// Runs code as part of a given attempt. Orleans lets only a request set the ambient transaction, so this is one; it is never sent.
/// </summary>
internal sealed class TransactionScope : TransactionTaskRequest<object?>
{
    private readonly Func<Task<object?>> _work;

    private TransactionScope(IServiceProvider services, Func<Task<object?>> work)
        : base(services.GetRequiredService<Serializer<OrleansTransactionAbortedException>>(), services) => _work = work;

    /// <summary>Runs the code, and adds the locks its calls acquired to the attempt.</summary>
    /// <returns>Its result together with the attempt: the response that the caller of a transactional method expects.</returns>
    public static ValueTask<Response> RunAsync(IServiceProvider services, TransactionInfo attempt, Func<Task<object?>> work) =>
        new TransactionScope(services, work) { TransactionOption = TransactionOption.Join, TransactionInfo = attempt }.Invoke();

    public override object GetTarget() => _work;

    public override void SetTarget(ITargetHolder holder) => throw new NotSupportedException();

    public override string GetMethodName() => _work.Method.Name;

    public override string GetInterfaceName() => nameof(TransactionScope);

    public override string GetActivityName() => nameof(TransactionScope);

    public override Type GetInterfaceType() => typeof(TransactionScope);

    public override MethodInfo GetMethod() => _work.Method;

    protected override Task<object?> InvokeInner() => _work();
}
