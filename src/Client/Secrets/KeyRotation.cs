using ActiveActive.Security;

namespace ActiveActive.Client.Secrets;

/// <summary>The steps of a rotation. Every process must reread its file between steps.</summary>
internal enum RotationStep
{
    /// <summary>A new key is accepted, too.</summary>
    Add,

    /// <summary>The new key is used, and the old one still accepted.</summary>
    Use,

    /// <summary>The old key is refused.</summary>
    Drop,
}

/// <summary>
/// Decides what the copies of one key hold after a step. Every copy accepts the key that any other uses, even if a step is interrupted
/// between two copies and rerun. Pure.
/// </summary>
internal static class KeyRotation
{
    /// <param name="copies">What the files hold now; at least one.</param>
    /// <param name="step">The step.</param>
    /// <param name="fresh">A new key, should one be needed.</param>
    /// <returns>The new content of all copies.</returns>
    /// <exception cref="FormatException">The step would lock somebody out.</exception>
    public static KeyRing After(IReadOnlyList<KeyRing> copies, RotationStep step, string fresh)
    {
        var begun = copies.FirstOrDefault(copy => copy.IsOtherNext);
        var wanted = step switch
        {
            // Finish a rotation in progress first: a third key would evict one that is still accepted.
            RotationStep.Add => begun ?? copies.FirstOrDefault(copy => copy.Other is not null)
                ?? new KeyRing(copies[0].Current, fresh, IsOtherNext: true),
            RotationStep.Use => begun is null ? copies[0] : new KeyRing(begun.Other!, begun.Current),
            _ => begun is null ? new KeyRing(copies[0].Current)
                : throw new FormatException("has a new key that is not in use yet: take the step 'use' first."),
        };
        return copies.All(copy => copy.All.Contains(wanted.Current) && wanted.All.Contains(copy.Current))
            ? wanted
            : throw new FormatException("differs between its files: name the folders of one installation, and begin with the step 'add'.");
    }
}
