"""Describes the interface of the Python package, from the loaded modules or from the stubs.

A signature is a list of `(name, kind, default)`. The default is source code, or None if the
parameter is required.
"""

import ast
import importlib
import inspect
from inspect import Parameter
from pathlib import Path

MODULES = ["plasmid", "plasmid.aio", "plasmid.errors"]
POSITIONAL = (Parameter.POSITIONAL_ONLY, Parameter.POSITIONAL_OR_KEYWORD)
NAMED = (Parameter.POSITIONAL_OR_KEYWORD, Parameter.KEYWORD_ONLY)

Signature = list[tuple[str, int, str | None]]
# Every name, with its overloads. A name that cannot be called has none.
Interface = dict[str, list[Signature]]


def of_modules() -> Interface:
    """Describe the package that this process imports."""
    found: Interface = {}
    for module in map(importlib.import_module, MODULES):
        for name in getattr(module, "__all__", dir(module)):
            thing = getattr(module, name)
            home = getattr(thing, "__module__", "plasmid")
            if name.startswith("_") or (inspect.isclass(thing) and not home.startswith("plasmid")):
                continue
            path = f"{module.__name__}.{name}"
            found[path] = signatures(thing)
            if inspect.isclass(thing):
                found |= of_class(path, thing)
    return found


def of_class(path: str, cls: type) -> Interface:
    found: Interface = {}
    for base in cls.__mro__[1:]:
        if not base.__name__.startswith("_"):
            found[f"{path} as a subclass of {base.__name__}"] = []
    if hasattr(cls, "_fields"):
        # A program can unpack a named tuple, so even a new field at the end is a break.
        found[f"{path} with the fields {cls._fields}"] = []
    for name in dir(cls):
        member = getattr(cls, name, None)
        if not name.startswith("_"):
            found[f"{path}.{name}"] = signatures(member)
            if isinstance(member, int):
                found[f"{path}.{name} == {member}"] = []
        elif name.endswith("__") and inspect.isroutine(member):
            found[f"{path}.{name}"] = []
    return found


def signatures(thing: object) -> list[Signature]:
    if not inspect.isclass(thing) and not inspect.isroutine(thing):
        return []
    try:
        parameters = inspect.signature(thing).parameters.values()
    except (TypeError, ValueError):
        return []

    def text(default: object) -> str:
        # The text of a function would have its address.
        return default.__name__ if inspect.isfunction(default) else repr(default)

    return [
        [(p.name, p.kind, None if p.default is p.empty else text(p.default)) for p in parameters]
    ]


def of_stubs(package: Path) -> Interface:
    """Describe the stubs. The options behind `**options` count as parameters."""
    tree = ast.parse((package / "_native.pyi").read_text())
    classes = {node.name: node for node in tree.body if isinstance(node, ast.ClassDef)}
    scopes = {"": tree} | {f"{name}.": cls for name, cls in classes.items() if name[0] != "_"}
    found: Interface = {}
    for prefix, scope in scopes.items():
        for node in scope.body:
            if isinstance(node, ast.FunctionDef):
                found.setdefault(prefix + node.name, []).append(stub_signature(node.args, classes))
    return found


def stub_signature(arguments: ast.arguments, classes: dict[str, ast.ClassDef]) -> Signature:
    def options(name: str) -> list[str]:
        if name not in classes:
            return []
        own = [node.target.id for node in classes[name].body if isinstance(node, ast.AnnAssign)]
        return own + [one for base in classes[name].bases for one in options(ast.unparse(base))]

    names = [(one.arg, Parameter.POSITIONAL_ONLY) for one in arguments.posonlyargs]
    names += [(one.arg, Parameter.POSITIONAL_OR_KEYWORD) for one in arguments.args]
    defaults = [None] * (len(names) - len(arguments.defaults)) + arguments.defaults
    names += [(one.arg, Parameter.KEYWORD_ONLY) for one in arguments.kwonlyargs]
    defaults += arguments.kw_defaults
    signature: Signature = [
        (name, kind, default and ast.unparse(default))
        for (name, kind), default in zip(names, defaults, strict=True)
    ]
    if arguments.vararg:
        signature.append((arguments.vararg.arg, Parameter.VAR_POSITIONAL, None))
    if rest := arguments.kwarg:
        if ast.unparse(rest.annotation).startswith("Unpack["):
            typed_dict = ast.unparse(rest.annotation.slice)
            signature += [(name, Parameter.KEYWORD_ONLY, "...") for name in options(typed_dict)]
        else:
            signature.append((rest.arg, Parameter.VAR_KEYWORD, None))
    return signature


def breaks(old: Interface, new: Interface) -> list[str]:
    """Return everything that `old` allows and `new` does not."""
    found = [f"{path} is gone" for path in old if path not in new]
    for path in sorted(old.keys() & new.keys()):
        for signature in old[path]:
            # An old overload is fine if any new one takes all its calls.
            problems = [refusals(signature, overload) for overload in new[path]]
            fewest = min(problems, key=len, default=["it has no signature any more"])
            found += [f"{path}: {problem}" for problem in fewest]
    return list(dict.fromkeys(found))


def refusals(old: Signature, new: Signature) -> list[str]:
    """Return the reasons why a call that fits `old` could fail, or differ, with `new`."""
    by_position = [parameter for parameter in new if parameter[1] in POSITIONAL]
    by_name = {parameter[0]: parameter for parameter in new if parameter[1] in NAMED}
    problems, matched = [], []
    for position, (name, kind, default) in enumerate(old):
        at_position = by_position[position] if position < len(by_position) else None
        if kind == Parameter.POSITIONAL_ONLY:
            match = at_position
        elif kind in NAMED:
            match = by_name.get(name)
        else:
            match = next((parameter for parameter in new if parameter[1] == kind), None)
        matched.append(match)
        if match is None:
            problems.append(f"the argument `{name}` is gone")
        elif kind in POSITIONAL and match != at_position:
            problems.append(f"the argument `{name}` has moved")
        elif default is not None and match[2] != default:
            problems.append(f"the default of `{name}` was {default}, and is {match[2]}")
    for parameter in new:
        name, kind, default = parameter
        if parameter not in matched and kind in POSITIONAL + NAMED and default is None:
            problems.append(f"the new argument `{name}` is required")
    return problems
