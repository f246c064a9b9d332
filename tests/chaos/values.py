"""The values of the workload. Each names its write, and shows whether it is intact."""

from collections.abc import Iterable

from events import WORKLOAD, Keys

# The option `value_bytes` of all nodes. It is lower than the default, to save processor time.
VALUE_BYTES = 100_000
MAX_KEY_BYTES = 128

# A short TTL ends before a checkpoint, and a long one outlasts the run.
MAX_SHORT_TTL_MS = 1000
LONG_TTL_MS = 7 * 24 * 3600 * 1000


def padded(label: str, size: int) -> str:
    """Repeat a label until the value has `size` bytes, or at least the label and a space."""
    unit = f"{label} "
    return (unit * (size // len(unit) + 1))[: max(size, len(unit))]


def label_of(value: str | None) -> str | None:
    if value is None:
        return None
    # A label ends with the size of its value.
    label = value.partition(" ")[0]
    size = label.rpartition(".")[2]
    is_intact = size.isdigit() and value == padded(label, int(size))
    return label if is_intact else f"damaged: {value[:40]}"


def labels(items: Iterable[tuple[str, str]]) -> Keys:
    return {key: label_of(value) for key, value in items if key.startswith(WORKLOAD)}
