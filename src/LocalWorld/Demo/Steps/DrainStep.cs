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
        await step.Operator.DrainAsync(site, drain: true, cancellationToken);
        await step.Tour.WaitForAsync(site, null, other, "drain", TourContext.RecoverWithin, cancellationToken);
        await step.Tour.WaitForAsync(other, site, other, "drain", TourContext.RecoverWithin, cancellationToken);
        step.Measure("drainedAtBothGatewaysAfterSeconds", step.Since(began));
        await step.CalmAsync(step.Now, cancellationToken);

        var undrained = step.Now;
        await step.Operator.DrainAsync(site, drain: false, cancellationToken);
        await step.Tour.WaitForAsync(site, null, site, "home", TourContext.RecoverWithin, cancellationToken);
        await step.Tour.WaitForAsync(other, site, site, "preferred", TourContext.RecoverWithin, cancellationToken);
        step.Measure("undrainedAtBothGatewaysAfterSeconds", step.Since(undrained));
        await step.CalmAsync(undrained, cancellationToken);
    }
}
