"""The packages that each adapter needs. The extras in pyproject.toml name the same versions."""

import importlib.metadata
import re

OLDEST = {
    "channels": {"channels": "4.0", "msgpack": "1.0"},
    "limits": {"limits": "3.13"},
    "openfeature": {"openfeature-sdk": "0.7"},
}


def require(extra: str) -> None:
    """Raise `ImportError` if a package is too old for the adapter `plasmid.<extra>`."""
    for package, oldest in OLDEST[extra].items():
        try:
            installed = importlib.metadata.version(package)
        except importlib.metadata.PackageNotFoundError:
            # A frozen program can have a package without its metadata.
            continue
        if installed and _numbers(installed) < _numbers(oldest):
            raise ImportError(
                f"plasmid.{extra} needs {package} {oldest} or later, but {installed} is installed: "
                f"run pip install '{package}>={oldest}'"
            )


def _numbers(version: str) -> list[int]:
    return [int(number) for number in re.findall(r"\d+", version)]
