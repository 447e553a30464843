using ActiveActive.Replication;

namespace ActiveActive.Tests.Documentation.Readme;

[Alias("sample.ILikes")]
public interface ILikes : IGrainWithStringKey
{
    [Alias("Add")]
    Task Add();
}

[Alias("sample.ITickets")]
public interface ITickets : IGrainWithStringKey
{
    [Alias("Sell")]
    Task Sell();
}

// <sample>
// Replicated state: both sites write at any time, and their changes merge.
public sealed class Likes([ReplicatedState("likes")] IReplicatedState<Post> post) : Grain, ILikes
{
    public Task Add() => post.ChangeAsync(now => now.Likes++);
}
public sealed class Post { [AddsUp] public long Likes { get; set; } }

// Strong state: one site owns it at a time, so no ticket is sold twice.
public sealed class Tickets([StrongState("tickets")] IStrongState<Show> show) : Grain, ITickets
{
    public Task Sell() => show.ChangeAsync(now => now.Left = now.Left > 0 ? now.Left - 1 : throw new ConflictException("sold out."));
}
public sealed class Show { public int Left { get; set; } = 100; }
// </sample>
