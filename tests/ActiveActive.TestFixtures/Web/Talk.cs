using Microsoft.AspNetCore.SignalR;

namespace ActiveActive.Tests.Web;

/// <summary>A hub that is in a library, and not in the program that serves it.</summary>
internal sealed class Talk : Hub
{
    public Task Say(string text) => Clients.All.SendAsync("said", text);
}
