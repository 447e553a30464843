using ActiveActive.Operations;
using ActiveActive.Security;

namespace ActiveActive.Silo;

/// <summary>The <c>PasswordFile</c> settings of store, hubs and arbiter.</summary>
internal static class PasswordFile
{
    /// <summary>Returns the file's current password, also after rotation. Null when no file is named.</summary>
    /// <param name="key">The setting.</param>
    /// <param name="file">Its value.</param>
    /// <param name="owner">Whose password it is, for the remedy.</param>
    /// <param name="keepsSpaces">Whether surrounding white space is significant. Trailing line breaks never are.</param>
    /// <exception cref="ConfigurationException">The file cannot be used.</exception>
    public static Func<string>? Follow(string key, string file, string owner, bool keepsSpaces = false)
    {
        if (file.Length == 0) return null;
        try
        {
            var password = new WatchedFiles<string>(() => [File.ReadAllText(file)], texts => Parse(texts[0])) { Name = $"{key}:" };
            return () => password.Current;
        }
        catch (Exception error) when (WatchedFiles.IsUnusable(error))
        {
            throw new ConfigurationException(key, file, error.Message);
        }

        // Only a file in rotation is read as a key ring: a password may look like a comment.
        string Parse(string text) =>
            (KeyRing.Parse(text) is { Other: not null } ring ? ring.Current : keepsSpaces ? text.TrimEnd('\r', '\n') : text.Trim())
            is { Length: > 0 } password
                ? password : throw new FormatException($"the file is empty; write the password of {owner}'s user into it.");
    }
}
