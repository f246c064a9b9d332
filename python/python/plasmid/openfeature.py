"""A provider for OpenFeature's SDK. This module needs `pip install openfeature-sdk`."""

from collections.abc import Mapping, Sequence
from typing import Any

from openfeature.evaluation_context import EvaluationContext
from openfeature.exception import ErrorCode
from openfeature.flag_evaluation import FlagResolutionDetails, Reason
from openfeature.provider import AbstractProvider, Metadata

from ._native import Host, Node

__all__ = ["Provider"]

_Context = EvaluationContext | None
_Object = Sequence[Any] | Mapping[str, Any]


class Provider(AbstractProvider):
    """Reads each flag from the shared key `prefix + name` of a node with `encoding="json"`.

    The program owns the node: it waits until the node is ready, and closes it.
    """

    def __init__(self, node: Node[Any] | Host[Any], prefix: str = "flags/") -> None:
        super().__init__()
        self._prefix, self._flags = prefix, node.shared.live(prefix)

    def get_metadata(self) -> Metadata:
        return Metadata(name="plasmid")

    def resolve_boolean_details(
        self, flag_key: str, default_value: bool, evaluation_context: _Context = None
    ) -> FlagResolutionDetails[bool]:
        return self._resolve(flag_key, default_value, bool)

    def resolve_string_details(
        self, flag_key: str, default_value: str, evaluation_context: _Context = None
    ) -> FlagResolutionDetails[str]:
        return self._resolve(flag_key, default_value, str)

    def resolve_integer_details(
        self, flag_key: str, default_value: int, evaluation_context: _Context = None
    ) -> FlagResolutionDetails[int]:
        return self._resolve(flag_key, default_value, int)

    def resolve_float_details(
        self, flag_key: str, default_value: float, evaluation_context: _Context = None
    ) -> FlagResolutionDetails[float]:
        # JavaScript writes 1.0 as 1.
        details = self._resolve(flag_key, default_value, float, int)
        details.value = float(details.value)
        return details

    def resolve_object_details(
        self, flag_key: str, default_value: _Object, evaluation_context: _Context = None
    ) -> FlagResolutionDetails[_Object]:
        return self._resolve(flag_key, default_value, dict, list)

    def _resolve(self, name: str, default: Any, *types: type) -> FlagResolutionDetails[Any]:
        key = self._prefix + name
        value = self._flags.get(key)
        if type(value) in types:
            return FlagResolutionDetails(value, reason=Reason.STATIC)
        if value is None:
            code, text = ErrorCode.FLAG_NOT_FOUND, f"the shared key {key!r} has no JSON value"
        else:
            code, text = ErrorCode.TYPE_MISMATCH, f"{key!r} has the type {type(value).__name__}"
        return FlagResolutionDetails(default, code, text, Reason.ERROR)
