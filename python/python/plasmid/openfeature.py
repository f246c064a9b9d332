"""A provider for OpenFeature's SDK. This module needs `pip install openfeature-sdk`."""

from ._adapters import extras

extras.require("openfeature")

import contextlib
import json
import threading
from collections.abc import Mapping, Sequence
from datetime import timedelta
from typing import Any

from openfeature.evaluation_context import EvaluationContext
from openfeature.event import ProviderEventDetails
from openfeature.exception import ErrorCode, ProviderNotReadyError
from openfeature.flag_evaluation import FlagResolutionDetails, Reason
from openfeature.provider import AbstractProvider, Metadata

from ._arguments import seconds
from ._native import Host, Node
from .errors import ClosedError, TimedOutError

__all__ = ["Provider"]

_Context = EvaluationContext | None
_Object = Sequence[Any] | Mapping[str, Any]

# The seconds after which the provider's thread looks whether it must end.
_PATIENCE = 1.0

# The oldest SDK has no constant for this reason.
_STALE = getattr(Reason, "STALE", "STALE")


class Provider(AbstractProvider):
    """Reads each flag as JSON from the shared key `prefix + name`. The program owns the node.

    The provider is ready when the node is. If that takes more than `timeout` seconds, it reports an
    error until then. It reports each change of a flag, and becomes stale when the node closes.
    """

    def __init__(
        self,
        node: Node[Any] | Host[Any],
        prefix: str = "flags/",
        *,
        timeout: float | timedelta = 20,
    ) -> None:
        super().__init__()
        self._node, self._prefix, self._timeout = node, prefix, seconds("timeout", timeout)
        self._flags = node.shared.live(prefix)
        self._is_decoded = (node.host if isinstance(node, Node) else node).encoding == "json"
        self._was_ready = self._is_stale = False
        self._is_over = threading.Event()

    def __repr__(self) -> str:
        return f"plasmid.openfeature.Provider({self._node!r}, prefix={self._prefix!r})"

    def initialize(self, evaluation_context: EvaluationContext) -> None:
        self._is_over = is_over = threading.Event()
        is_ready = self._wait_ready(self._timeout)
        arguments = (is_over, is_ready, self._flags.copy())
        threading.Thread(target=self._follow, args=arguments, name="plasmid", daemon=True).start()
        if not is_ready:
            raise ProviderNotReadyError("the node does not have the state of its cluster")

    def shutdown(self) -> None:
        self._is_over.set()

    def _wait_ready(self, timeout: float) -> bool:
        if not self._was_ready:
            with contextlib.suppress(TimedOutError, ClosedError):
                if isinstance(self._node, Node):
                    self._node.wait_ready(timeout)
                self._was_ready = True
        return self._was_ready

    def _follow(self, is_over: threading.Event, is_ready: bool, known: dict[Any, Any]) -> None:
        """Emit the events, until the provider is shut down, or the node is closed."""
        with contextlib.suppress(ClosedError, StopIteration):
            diffs = self._flags.diffs(_PATIENCE)
            while not is_over.is_set():
                with contextlib.suppress(TimedOutError):
                    next(diffs)
                if is_over.is_set():
                    break
                if not is_ready and (is_ready := self._wait_ready(0)):
                    self.emit_provider_ready(ProviderEventDetails())
                before, known = known, self._flags.copy()
                keys = [key for key in before | known if _differ(before.get(key), known.get(key))]
                if names := sorted(_text(key).removeprefix(self._prefix) for key in keys):
                    details = ProviderEventDetails(flags_changed=names)
                    self.emit_provider_configuration_changed(details)
        if not is_over.is_set():
            self._is_stale = True
            self.emit_provider_stale(ProviderEventDetails(message="the node is closed"))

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
        if details.error_code is None:
            details.value = float(details.value)
        return details

    def resolve_object_details(
        self, flag_key: str, default_value: _Object, evaluation_context: _Context = None
    ) -> FlagResolutionDetails[_Object]:
        return self._resolve(flag_key, default_value, dict, list)

    def _resolve(self, name: str, default: Any, *types: type) -> FlagResolutionDetails[Any]:
        key = self._prefix + name
        value = self._flags.get(key)
        if value is not None and not self._is_decoded:
            value = _decode(_text(value), str in types)
        if type(value) in types:
            reason = _STALE if self._is_stale else Reason.STATIC
            return FlagResolutionDetails(value, reason=reason)
        if value is not None:
            code, text = ErrorCode.TYPE_MISMATCH, f"{key!r} has the type {type(value).__name__}"
        elif self._wait_ready(0):
            code, text = ErrorCode.FLAG_NOT_FOUND, f"the shared key {key!r} has no JSON value"
        else:
            code, text = ErrorCode.PROVIDER_NOT_READY, "the node has not reached its cluster"
        return FlagResolutionDetails(default, code, text, Reason.ERROR)


def _differ(one: object, other: object) -> bool:
    # `!=` would take 1 for True, at any depth.
    return _as_json(one) != _as_json(other)


def _as_json(value: object) -> str:
    return json.dumps(value, sort_keys=True, default=_text)


def _text(value: str | bytes) -> str:
    return value if isinstance(value, str) else value.decode(errors="surrogateescape")


def _decode(text: str, wants_text: bool) -> Any:
    """Read the value of a node without the JSON encoding. Any value can serve as text."""
    try:
        value = json.loads(text)
    except ValueError:
        return text
    return text if wants_text and not isinstance(value, str) else value
