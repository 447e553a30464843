using System.Reflection;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;

namespace ActiveActive.Operations;

/// <summary>
/// Keeps Kestrel from losing a response in HTTP/2, which gateways speak to servers whose own callers may never have (T9). A window update
/// that meets the end of a large response leaves its stream marked as queued for writing. The next request that gets this stream from
/// the pool is then never answered (dotnet/aspnetcore#53736).
/// </summary>
/// <remarks>Kestrel bears a stream that is queued twice. In a version without these fields, this does nothing.</remarks>
internal sealed class ReusedStreams : IStartupFilter
{
    private const BindingFlags Private = BindingFlags.Instance | BindingFlags.NonPublic;

    private static readonly Type? Stream =
        typeof(KestrelServer).Assembly.GetType("Microsoft.AspNetCore.Server.Kestrel.Core.Internal.Http2.Http2Stream");

    private static readonly FieldInfo? Output = Stream?.GetField("_http2Output", Private);
    private static readonly FieldInfo? IsQueued = Output?.FieldType.GetField("_isScheduled", Private);

    public static void AddTo(IServiceCollection services) =>
        services.TryAddEnumerable(ServiceDescriptor.Singleton<IStartupFilter, ReusedStreams>());

    public static RequestDelegate Before(RequestDelegate application) => context =>
    {
        Mark(context, isQueued: false);
        return application(context);
    };

    /// <returns>False if the request is not on such a stream.</returns>
    public static bool Mark(HttpContext context, bool isQueued)
    {
        if (IsQueued?.FieldType != typeof(bool) || !Stream!.IsInstanceOfType(context.Features)) return false;
        IsQueued.SetValue(Output!.GetValue(context.Features), isQueued);
        return true;
    }

    /// <inheritdoc/>
    public Action<IApplicationBuilder> Configure(Action<IApplicationBuilder> next) => app => next(app.Use(Before));
}
