using ActiveActive.Crdts;
using ActiveActive.Replication;

namespace ActiveActive.Tests.Documentation.States;

[Alias("sample.IArticle")]
public interface IArticle : IGrainWithStringKey
{
    [Alias("Tag")]
    Task<bool> Tag(string tag, OperationId id);

    [Alias("Retitle")]
    Task<bool> Retitle(string title, OperationId id);

    [Alias("Title")]
    Task<string> Title();

    [Alias("TitlesFromElsewhere")]
    Task<int> TitlesFromElsewhere();
}

[Alias("sample.IVisits")]
public interface IVisits : IGrainWithStringKey
{
    [Alias("Count")]
    Task Count(OperationId id);
}

[Alias("sample.IEarnings")]
public interface IEarnings : IGrainWithStringKey
{
    [Alias("Deposit")]
    Task Deposit(long cents, OperationId id);

    [Alias("PayOut")]
    Task<long> PayOut(long cents, OperationId id);
}

public interface IPaymentService
{
    Task PayAsync(long cents, OperationId id, FencingToken token, CancellationToken cancellationToken);
}

// <sample>
public sealed class Article([ReplicatedState("article")] IReplicatedState<ArticleText> text) : Grain, IArticle
{
    private int _titlesFromElsewhere;

    public override Task OnActivateAsync(CancellationToken cancellationToken)
    {
        text.Merged += merge => _titlesFromElsewhere += merge.Now.Title == merge.Before.Title ? 0 : 1;
        return Task.CompletedTask;
    }

    public Task<string> Title() => Task.FromResult(text.Value.Title);

    public Task<int> TitlesFromElsewhere() => Task.FromResult(_titlesFromElsewhere);

    // False if this id was applied before.
    public Task<bool> Tag(string tag, OperationId id) => text.ChangeAsync(now => now.Tags.Add(tag), Operation.Of(id, "tag", tag));

    // True once both sites have the title.
    public async Task<bool> Retitle(string title, OperationId id)
    {
        try
        {
            await text.ChangeAsync(now => now.Title = title, Operation.Of(id, "retitle", title), Ack.Remote);
            return true;
        }
        catch (RemoteAcknowledgementException)
        {
            return false; // written here, and still on its way
        }
    }
}

public sealed class ArticleText
{
    public string Title { get; set; } = "";
    public HashSet<string> Tags { get; set; } = [];
}
// </sample>

// <sample>
public sealed class Visits([ReplicatedState("visits")] IReplicatedState<GrowOnlyCounter> visits) : Grain, IVisits
{
    public Task Count(OperationId id) => visits.ChangeAsync((count, mutation) => count.Increment(mutation), id);
}
// </sample>

// <sample>
public sealed class Earnings([StrongState("funds")] IStrongState<Funds> funds, IPaymentService payments) : Grain, IEarnings
{
    public Task Deposit(long cents, OperationId id) => funds.ChangeAsync(now => now.Cents += cents, Operation.Of(id, "deposit", cents));

    public async Task<long> PayOut(long cents, OperationId id)
    {
        var left = await funds.ChangeAsync(
            now =>
            {
                if (now.Cents < cents) throw new ConflictException($"only {now.Cents} cents are left.");
                now.Cents -= cents;
                return (now, now.Cents); // the next state, and the result
            },
            Operation.Of(id, "pay-out", cents));
        await payments.PayAsync(cents, id.Step("pay"), funds.Token, funds.OwnershipLost);
        return left;
    }
}

public sealed class Funds
{
    public long Cents { get; set; }
}
// </sample>
