using System.Runtime.CompilerServices;
using ActiveActive.Silo;
using Microsoft.AspNetCore.Builder;

namespace ActiveActive.Tests.Silo;

public sealed class DisposedSiloTests
{
    /// <summary>An application's tests build hundreds in one process.</summary>
    [Fact]
    public async Task Application_ThatIsDropped_IsNotKeptByTheProcess()
    {
        var builder = Drop();

        await Until.TrueAsync("the application to be collected", () =>
        {
            GC.Collect();
            return !builder.IsAlive;
        });
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    private static WeakReference Drop()
    {
        var builder = WebApplication.CreateEmptyBuilder(new());
        return new(builder.AddActiveActiveSilo());
    }
}
