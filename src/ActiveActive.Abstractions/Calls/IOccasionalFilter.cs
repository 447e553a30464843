namespace ActiveActive;

/// <summary>An incoming filter that would only pass most calls on. A silo leaves it out for those.</summary>
internal interface IOccasionalFilter : IIncomingGrainCallFilter
{
    /// <summary>Whether it may do anything with a call. Asked before any filter has run.</summary>
    bool Concerns(IIncomingGrainCallContext context);

    static bool Takes(IIncomingGrainCallFilter filter, IIncomingGrainCallContext context) =>
        filter is not IOccasionalFilter occasional || occasional.Concerns(context);

    /// <summary>Those that take a call. Allocates only if some do and some do not.</summary>
    static IIncomingGrainCallFilter[] Among(IIncomingGrainCallFilter[] filters, IIncomingGrainCallContext context)
    {
        var taking = 0;
        foreach (var filter in filters) taking += Takes(filter, context) ? 1 : 0;
        return taking == 0 ? [] : taking == filters.Length ? filters : Some(filters, context);

        static IIncomingGrainCallFilter[] Some(IIncomingGrainCallFilter[] filters, IIncomingGrainCallContext context) =>
            Array.FindAll(filters, filter => Takes(filter, context));
    }
}
