using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.Hosting;

namespace ActiveActive.Operations;

/// <summary>
/// The static files of an application that was built but not published, such as Blazor's scripts. ASP.NET Core finds them only in the
/// Development environment, which the launcher does not impose: it names their manifest instead.
/// </summary>
internal static class BuiltWebAssets
{
    /// <summary>Serves them if the settings name their manifest.</summary>
    public static void UseIfNamed(WebApplicationBuilder builder)
    {
        if (builder.Configuration[WebHostDefaults.StaticWebAssetsKey] is not null && !builder.Environment.IsDevelopment())
            builder.WebHost.UseStaticWebAssets();
    }
}
