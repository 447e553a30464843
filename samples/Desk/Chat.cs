using Microsoft.AspNetCore.SignalR;

namespace Desk;

public sealed class Chat(IGrainFactory grains) : Hub
{
    public override Task OnConnectedAsync() => Groups.AddToGroupAsync(Context.ConnectionId, "desk");

    public string Server() => Environment.MachineName;

    public IAsyncEnumerable<int> Follow(string user, CancellationToken left) => Tally.FollowAsync(grains.GetGrain<ITally>(user), left);

    public async Task<int> Say(string to)
    {
        var from = Context.UserIdentifier!;
        var count = await grains.GetGrain<ITally>(from).AddAsync();
#if BACKPLANE
        await Clients.Group("desk").SendAsync("group", from, count);
        await Clients.User(to).SendAsync("user", from, count);
#endif
        return count;
    }
}
