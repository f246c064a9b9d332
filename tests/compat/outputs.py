"""Compares what the release prints with what today's code prints. Today's may have more fields."""

from collections.abc import Collection


def breaks(old: object, new: object, varying: Collection[str] = (), path: str = "") -> list[str]:
    """Describe where `new` lacks something of `old`.

    The fields in `varying` differ from run to run, so only their types must be equal.
    """
    if type(old) is not type(new):
        return [f"{path}: {old!r} is {new!r}"]
    if isinstance(old, dict):
        found = [f"{path}: the field {name} is gone" for name in old if name not in new]
        for name in (name for name in old if name in new):
            pair = [shape(one[name]) if name in varying else one[name] for one in (old, new)]
            found += breaks(*pair, varying, f"{path}/{name}")
        return found
    if isinstance(old, list) and len(old) == len(new):
        pairs = enumerate(zip(old, new, strict=True))
        return [one for at, pair in pairs for one in breaks(*pair, varying, f"{path}/{at}")]
    return [] if old == new else [f"{path}: {old!r} is {new!r}"]


def shape(value: object) -> object:
    """Replace each text and number by the name of its type."""
    if isinstance(value, dict):
        return {name: shape(one) for name, one in value.items()}
    if isinstance(value, list):
        return [shape(one) for one in value]
    return type(value).__name__
