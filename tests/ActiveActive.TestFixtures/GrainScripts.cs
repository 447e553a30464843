using System.Collections.Concurrent;
using System.Reflection;
using Xunit.Sdk;
using Xunit.v3;

namespace ActiveActive.Tests;

/// <summary>Code that a test has a grain run. It cannot be serialized, so the call carries its id.</summary>
internal static class GrainScripts
{
    private static readonly ConcurrentDictionary<Guid, (ITest? Test, Func<Grain, Task<string>> Run)> Scripts = [];

    public static Guid Add<TGrain, TResult>(Func<TGrain, Task<TResult>> body) where TGrain : Grain
    {
        var id = Guid.NewGuid();
        Scripts[id] = (TestContext.Current.Test, async grain => $"{await body((TGrain)grain)}");
        return id;
    }

    public static Task<string> RunAsync(Guid script, Grain grain) => Scripts[script].Run(grain);

    /// <summary>A script holds its test's silos. It cannot go with its call, which may run late or twice.</summary>
    internal sealed class ForgetAfterEachTestAttribute : BeforeAfterTestAttribute
    {
        public override void After(MethodInfo methodUnderTest, IXunitTest test)
        {
            foreach (var script in Scripts.Where(script => script.Value.Test?.UniqueID == test.UniqueID)) Scripts.TryRemove(script);
        }
    }
}
