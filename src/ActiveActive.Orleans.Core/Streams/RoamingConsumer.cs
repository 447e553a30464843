namespace ActiveActive.Silo.Streams;

/// <summary>
/// A subscriber in a front end, which is connected to every site under one id. It is called through any site that reaches it. Used in the
/// stream's turns.
/// </summary>
internal sealed class RoamingConsumer(StreamAudience audience, GrainId consumer, TimeProvider time)
{
    /// <summary>A site that has just come back does not know the front end until that has connected again.</summary>
    private static readonly TimeSpan Grace = TimeSpan.FromSeconds(15);

    private int _place;
    private long? _missedSince;

    /// <summary>Tries each site once, beginning with the one that answered last. Orleans' handshake discards what comes twice.</summary>
    /// <exception cref="ClientNotAvailableException">For some time, no site that runs has known the front end.</exception>
    public async Task<T> CallAsync<T>(Func<IAddressable, Task<T>> call)
    {
        var places = audience.PlacesOf(consumer);
        (Exception? Gone, Exception? Unreached) failed = default;
        for (var tried = 0; tried < places.Length; tried++, _place++)
        {
            var (site, through) = places[_place %= places.Length];
            try
            {
                var answer = await call(through);
                _missedSince = null;
                return answer;
            }
            catch (ClientNotAvailableException error)
            {
                failed.Gone = error;
            }
            catch (SiteUnavailableException error)
            {
                if (!audience.IsDown(site)) failed.Unreached = error;
            }
            catch (Exception error) when (error is TimeoutException or OutcomeUnknownException or OrleansMessageRejectionException)
            {
                _place++;
                throw;
            }
        }

        if (failed.Unreached is null && time.GetElapsedTime(_missedSince ??= time.GetTimestamp()) >= Grace) throw failed.Gone!;
        throw failed.Unreached ?? new SiteUnavailableException($"the front end of {consumer} is connected to no site.");
    }
}
