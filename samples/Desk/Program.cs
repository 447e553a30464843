using Desk;
using Desk.Components;
using Microsoft.AspNetCore.Authentication.Cookies;

var builder = WebApplication.CreateBuilder(args);
builder.UseOrleans(silo =>
{
    silo.UseLocalhostClustering(serviceId: "desk");
    silo.AddMemoryGrainStorageAsDefault();
});
builder.Services.AddAuthentication().AddCookie(cookie => cookie.LoginPath = "/login");
builder.Services.AddAuthorization();
builder.Services.AddDistributedMemoryCache();
builder.Services.AddSession();
builder.Services.AddSignalR();
builder.Services.AddRazorComponents().AddInteractiveServerComponents();

var app = builder.Build();
app.UseAuthentication();
app.UseAuthorization();
app.UseSession();
app.UseAntiforgery();
app.MapStaticAssets();
app.MapForms(CookieAuthenticationDefaults.AuthenticationScheme);
app.MapGet("/count/{user}", (IGrainFactory grains, string user) => grains.GetGrain<ITally>(user).ReadAsync()).RequireAuthorization();
app.MapHub<Chat>("/chat").RequireAuthorization();
app.MapRazorComponents<Board>().AddInteractiveServerRenderMode().RequireAuthorization();
app.Run();
