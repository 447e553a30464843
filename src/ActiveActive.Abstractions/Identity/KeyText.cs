using System.Text;

namespace ActiveActive;

/// <summary>The rule for caller-chosen grain keys: 1 to <see cref="MaxBytes"/> bytes of UTF-8 without control characters.</summary>
public static class KeyText
{
    /// <summary>Longest key in bytes of UTF-8.</summary>
    public const int MaxBytes = 200;

    private static readonly UTF8Encoding Strict = new(encoderShouldEmitUTF8Identifier: false, throwOnInvalidBytes: true);

    /// <summary>Validates a key.</summary>
    /// <param name="field">The field name the caller uses.</param>
    /// <param name="key">The key.</param>
    /// <exception cref="InvalidRequestException">The key is invalid.</exception>
    public static void Check(string field, string? key)
    {
        if (string.IsNullOrEmpty(key)) throw new InvalidRequestException(field, $"{field} is empty.");
        if (Encoding.UTF8.GetByteCount(key) > MaxBytes)
            throw new InvalidRequestException(field, $"{field} is longer than {MaxBytes} bytes of UTF-8.");
        if (key.Any(char.IsControl)) throw new InvalidRequestException(field, $"{field} has control characters.");
        if (!IsWellFormed(key)) throw new InvalidRequestException(field, $"{field} is not well-formed Unicode.");
    }

    /// <summary>Half a surrogate pair has no form in UTF-8 and could not be stored.</summary>
    public static bool IsWellFormed(string text)
    {
        try
        {
            Strict.GetByteCount(text);
            return true;
        }
        catch (EncoderFallbackException)
        {
            return false;
        }
    }
}
