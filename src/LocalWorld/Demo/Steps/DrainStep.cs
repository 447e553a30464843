namespace ActiveActive.LocalWorld.Demo.Steps;

/// <summary>Takes a site out of the traffic and back in, as before maintenance.</summary>
internal sealed class DrainStep(string site, string other) : IDemoStep
{
    /// <inheritdoc/>
    public string Title => $"Drain site {site} and take it back in";

    /// <inheritdoc/>
    public string Expectation =>
        $"Every gateway routes new calls to site {other} (Site-Reason: drain), then home again. No call fails, none has to be repeated.";

    /// <inheritdoc/>
    public IReadOnlyList<string> ByHand => [$"drain {site}", $"undrain {site}"];

    /// <inheritdoc/>
    public async Task ActAsync(StepContext step, CancellationToken cancellationToken)
    {
        await step.SteadyAsync(cancellationToken);
        var began = step.Now;
        await step.World.Admin.DrainAsync(site, drain: true, cancellationToken);
        await step.UntilServedAsync(site, null, other, "drain", cancellationToken);
        await step.UntilServedAsync(other, site, other, "drain", cancellationToken);
        step.MeasureSince("drainedAtBothGatewaysAfterSeconds", began);
        await step.CalmAsync(step.Now, cancellationToken);

        var undrained = step.Now;
        await step.World.Admin.DrainAsync(site, drain: false, cancellationToken);
        await step.UntilServedAsync(site, null, site, "home", cancellationToken);
        await step.UntilServedAsync(other, site, site, "preferred", cancellationToken);
        step.MeasureSince("undrainedAtBothGatewaysAfterSeconds", undrained);
        await step.CalmAsync(undrained, cancellationToken);
    }
}
