using System.Text.Json.Serialization.Metadata;
using ActiveActive;
using ActiveActive.Gateway.Admin;
using ActiveActive.Gateway.Admin.Access;
using ActiveActive.Gateway.Admin.Audit;
using ActiveActive.Operations;

namespace Microsoft.AspNetCore.Builder;

/// <summary>An application's own routes for operators (<c>docs/reference/security.md</c>).</summary>
public static class ActiveActiveAdmin
{
    /// <summary>
    /// Adds routes below <c>/admin</c> on a gateway's admin listener. A <c>GET</c> needs the role <c>look</c>, anything else <c>break</c>.
    /// </summary>
    /// <param name="services">The gateway's services.</param>
    /// <param name="map">Maps the routes. That listener has services of its own: routes can take
    /// <see cref="ActiveActive.Traffic.IMultiClusterClient"/>, but none of the application's.</param>
    public static IServiceCollection AddActiveActiveAdminRoutes(this IServiceCollection services, Action<IEndpointRouteBuilder> map)
    {
        ArgumentNullException.ThrowIfNull(map);
        return services.AddSingleton(new AdminRoutes(map));
    }

    /// <summary>Opens an admin route that loses no data to the role <c>operate</c>.</summary>
    /// <param name="endpoints">A route, or a group of them.</param>
    public static TBuilder AllowOperateRole<TBuilder>(this TBuilder endpoints) where TBuilder : IEndpointConventionBuilder =>
        endpoints.WithMetadata(new NeedsRole(OperatorRole.Operate));

    /// <summary>Makes an admin route's change, and records its operator, intent and outcome in the audit log (X4).</summary>
    /// <param name="context">The request, on the admin listener.</param>
    /// <param name="action">What is done, e.g. <c>reservation.release</c>.</param>
    /// <param name="target">To what.</param>
    /// <param name="change">Makes the change. Called once the intent is on disk; its exception propagates.</param>
    /// <param name="json">Writes its result to the log.</param>
    /// <exception cref="ActiveActiveException">The log cannot be written; not applied.</exception>
    public static async Task<T> AuditAsync<T>(
        this HttpContext context, string action, string target, Func<Task<T>> change, JsonTypeInfo<T> json) where T : class
    {
        ArgumentNullException.ThrowIfNull(context);
        ArgumentNullException.ThrowIfNull(change);
        var audit = context.RequestServices.GetRequiredService<AuditTrail>();
        using var act = audit.Begin(AuditTrail.ActorOf(context), action, target, null, null, json);
        try
        {
            var result = await change();
            act.Done(result, json);
            return result;
        }
        catch (ActiveActiveException error)
        {
            act.Failed(error.Outcome, error.Message);
            throw;
        }
    }
}
