"""Reads what cargo-semver-checks does not compare from rustdoc's JSON: re-exports and types."""

import functools
import json
from pathlib import Path
from typing import Any


@functools.cache
def exports(description: Path) -> set[str]:
    """Return the names in the root of a crate, including those that come from other crates."""
    crate = json.loads(description.read_text())

    def names_in(module: int) -> set[str]:
        numbers = crate["index"][str(module)]["inner"]["module"]["items"]
        items = [crate["index"][str(number)] for number in numbers]
        found = set()
        for item in (item for item in items if item["visibility"] == "public"):
            use = item["inner"].get("use", {})
            found |= names_in(use["id"]) if use.get("is_glob") else {item["name"] or use["name"]}
        return found

    return names_in(crate["root"])


@functools.cache
def types(description: Path) -> set[tuple[str, str]]:
    """Return the name and the type of every public function, method and field.

    The lint `unreachable_pub` ensures that users can reach every item that is marked `pub`.
    """
    index = json.loads(description.read_text())["index"]

    def is_public(item: Any) -> bool:
        return item["visibility"] == "public" and "doc(hidden)" not in str(item["attrs"])

    def members(item: Any) -> list[Any]:
        ((kind, inner),) = item["inner"].items()
        if kind in ("struct", "variant") and isinstance(inner["kind"], dict):
            (fields,) = inner["kind"].values()
            numbers = fields if isinstance(fields, list) else fields["fields"]
        else:
            numbers = [*inner.get("variants", []), *inner.get("items", [])]
        blocks = [index[str(number)]["inner"]["impl"] for number in inner.get("impls", [])]
        numbers = numbers + [
            one for block in blocks if not block["trait"] for one in block["items"]
        ]
        found = [index[str(number)] for number in numbers if number is not None]
        # Variants, their fields and the items of a trait have no visibility of their own.
        return [one for one in found if is_public(one) or one["visibility"] == "default"]

    def describe(prefix: str, item: Any) -> set[tuple[str, str]]:
        ((kind, inner),) = item["inner"].items()
        name = f"{prefix}{item['name']}"
        if kind == "function":
            parameters = [type for _, type in inner["sig"]["inputs"]]
            return {(name, plain([parameters, inner["sig"]["output"]]))}
        if kind == "struct_field":
            return {(name, plain(inner))}
        if kind in ("struct", "enum", "variant", "trait"):
            return {one for member in members(item) for one in describe(f"{name}::", member)}
        return set()

    modules = [item["inner"]["module"] for item in index.values() if "module" in item["inner"]]
    items = [index[str(number)] for module in modules for number in module["items"]]
    # A re-export can keep the former name of an item.
    uses = [
        item["inner"]["use"]
        for item in items
        if item["visibility"] == "public" and "use" in item["inner"]
    ]
    items += [
        {**index[str(use["id"])], "name": use["name"]} for use in uses if str(use["id"]) in index
    ]
    return {one for item in items if is_public(item) for one in describe("", item)}


def names(description: Path) -> set[str]:
    """Return the names of `exports` and of `types`. No version of rustdoc changes them."""
    return exports(description) | {name for name, _ in types(description)}


def plain(value: Any) -> str:
    """Return a type as text, without the ids and modules that change when code moves."""
    if isinstance(value, list):
        return f"[{', '.join(map(plain, value))}]"
    if isinstance(value, dict):
        parts = [
            f"{key}: {plain(one)}" for key, one in value.items() if key not in ("id", "lifetime")
        ]
        return f"{{{', '.join(parts)}}}"
    return str(value).rpartition("::")[2]
