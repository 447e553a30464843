using System.Globalization;

namespace ActiveActive.Silo.Import;

/// <summary>
/// The keys of one grain class in the application's notation: <c>42</c> and <c>f81d4fae-7dec-11d0-a765-00a0c91e6bf6</c>, where Orleans uses
/// <c>2A</c> and a GUID without dashes. A compound key is <c>42+text</c>.
/// </summary>
internal sealed class GrainKeys
{
    private readonly bool _isGuid;
    private readonly bool _isInteger;

    public GrainKeys(Type grainClass)
    {
        if (typeof(IGrainWithStringKey).IsAssignableFrom(grainClass)) return;
        _isGuid = typeof(IGrainWithGuidKey).IsAssignableFrom(grainClass) || typeof(IGrainWithGuidCompoundKey).IsAssignableFrom(grainClass);
        _isInteger = !_isGuid
            && (typeof(IGrainWithIntegerKey).IsAssignableFrom(grainClass)
                || typeof(IGrainWithIntegerCompoundKey).IsAssignableFrom(grainClass));
    }

    /// <summary>Whether keys are strings.</summary>
    public bool AreText => !_isGuid && !_isInteger;

    /// <summary>Whether a key begins with a GUID.</summary>
    public bool AreGuids => _isGuid;

    /// <summary>A key of the same kind as a grain's, which no grain has had.</summary>
    public static IdSpan NewLike(GrainId grain) =>
        NewKey(isInteger: !grain.TryGetGuidKey(out _, out _) && grain.TryGetIntegerKey(out _, out _));

    /// <summary>A key that no grain has had.</summary>
    public IdSpan New() => NewKey(_isInteger);

    /// <summary>Reads a key as the application writes it.</summary>
    public bool TryRead(string text, out IdSpan key)
    {
        key = default;
        if (AreText)
        {
            if (text.Length > 0) key = IdSpan.Create(text);
            return text.Length > 0;
        }

        var plus = text.IndexOf('+', StringComparison.Ordinal);
        var (number, extension) = plus < 0 ? (text, null) : (text[..plus], text[(plus + 1)..]);
        if (_isGuid && Guid.TryParse(number, out var guid)) key = GrainIdKeyExtensions.CreateGuidKey(guid, extension);
        else if (_isInteger && long.TryParse(number, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var integer))
            key = GrainIdKeyExtensions.CreateIntegerKey(integer, extension);
        else return false;
        return true;
    }

    /// <summary>A key as the application writes it; null when no grain of this class has such a key.</summary>
    public string? Show(string key)
    {
        if (AreText) return key;
        if (string.IsNullOrWhiteSpace(key)) return null;
        var id = GrainId.Create("key", key);
        string? extension;
        string text;
        if (_isGuid && id.TryGetGuidKey(out var guid, out extension)) text = guid.ToString();
        else if (_isInteger && id.TryGetIntegerKey(out var integer, out extension)) text = integer.ToString(CultureInfo.InvariantCulture);
        else return null;
        return string.IsNullOrEmpty(extension) ? text : $"{text}+{extension}";
    }

    private static IdSpan NewKey(bool isInteger) => Guid.NewGuid() is var random && isInteger
        ? GrainIdKeyExtensions.CreateIntegerKey(BitConverter.ToInt64(random.ToByteArray()) & long.MaxValue)
        : GrainIdKeyExtensions.CreateGuidKey(random);
}
