using System.Diagnostics.CodeAnalysis;

namespace ActiveActive.Arbitration;

/// <summary>
/// Something for each state of an activation. Most have one, for which a dictionary would take over 200 bytes. Mutable: keep it in a field.
/// </summary>
internal struct StatesByName<T>
{
    private string? _name;
    private T _first;
    private Dictionary<string, T>? _others;

    public readonly IEnumerable<T> Values => _name is null ? [] : _others?.Values.Prepend(_first) ?? [_first];

    public readonly bool TryGetValue(string name, [MaybeNullWhen(false)] out T value)
    {
        value = _first;
        return name == _name || (_others is not null && _others.TryGetValue(name, out value));
    }

    public bool TryAdd(string name, T value)
    {
        if (_name is not null) return name != _name && (_others ??= []).TryAdd(name, value);
        (_name, _first) = (name, value);
        return true;
    }
}
