namespace ActiveActive.Drills.Grains;

/// <summary>Transactions over the strong registers, for black-box tests. Stateless: any key will do.</summary>
[Alias("test.IRegisterTransactionsGrain")]
internal interface IRegisterTransactionsGrain : IGrainWithIntegerKey
{
    /// <summary>Runs one transaction.</summary>
    /// <param name="steps">What it does, in this order; each register once.</param>
    /// <param name="operation">The same id and steps take effect once, at either site, within 24 h.</param>
    /// <param name="cancellationToken">Stops waiting; the change may still happen.</param>
    /// <returns>For each step, the register's previous value.</returns>
    [Alias("Run")]
    Task<long?[]> Run(RegisterStep[] steps, OperationId operation = default, CancellationToken cancellationToken = default);
}

/// <summary>What a transaction does with one register. With neither value it reads.</summary>
/// <param name="Key">The register.</param>
/// <param name="Write">Its new value.</param>
/// <param name="Add">What to add to it; one that was never written counts as 0.</param>
[GenerateSerializer, Immutable, Alias("test.RegisterStep")]
internal sealed record RegisterStep([property: Id(0)] string Key, [property: Id(1)] long? Write, [property: Id(2)] long? Add);
