"""The caller's token, and its renewal."""

import asyncio
import copy
import inspect
import re
from collections.abc import Awaitable, Callable

from grpc import StatusCode

from raftogram._errors import Error, UnauthenticatedError

TokenFunction = Callable[[], str | Awaitable[str]]

_FUNCTION_TIMEOUT_S = 30


class Token:
    """One result of the token function. Its identity tells renewals apart even if they return the same text."""

    def __init__(self, text: str | None) -> None:
        self.metadata: tuple[tuple[str, str], ...] = (("raftogram-forward", "1"),)
        self.was_accepted = False
        if text is not None:
            # A token that was read from a file may have a line break and a byte order mark.
            match = re.fullmatch(r"\ufeff?\s*([!-~]+)\s*", text) if isinstance(text, str) else None
            if match is None:
                raise ValueError("a token must be a non-empty str of printable ASCII, without 'Bearer '")
            self.metadata += (("authorization", f"Bearer {match[1]}"),)


class Tokens:
    def __init__(self, source: str | TokenFunction | None) -> None:
        self._function = source if callable(source) else None
        self._current = None if callable(source) else Token(source)
        self._renewal: asyncio.Task[Token | Exception] | None = None
        self._has_worked = False

    async def get(self) -> Token:
        if self._current is not None:
            return self._current
        if self._renewal is None:
            self._renewal = asyncio.create_task(self._renew())
        result = await asyncio.shield(self._renewal)
        if isinstance(result, Exception):
            message = f"the token function failed: {result!r}"
            if self._has_worked:  # Calls outlast an outage of the token's issuer.
                raise Error(message, StatusCode.UNAVAILABLE, "TOKEN_UNAVAILABLE") from result
            raise UnauthenticatedError(message, StatusCode.UNAUTHENTICATED, "TOKEN_UNAVAILABLE") from result
        return result

    def discard(self, rejected: Token) -> bool:
        """Returns whether the next token will be a newer one."""
        if self._function is not None and self._current is rejected:
            self._current = None
        return self._function is not None

    def successor(self) -> Tokens:
        """Has the same token, for another event loop or process."""
        tokens = copy.copy(self)
        tokens._renewal = None
        return tokens

    def close(self) -> None:
        if self._renewal is not None:
            self._renewal.cancel()

    async def _renew(self) -> Token | Exception:
        assert self._function is not None
        try:
            async with asyncio.timeout(_FUNCTION_TIMEOUT_S):
                result = self._function()
                text = await result if inspect.isawaitable(result) else result
            self._current = Token(text or "")
            self._has_worked = True
            return self._current
        except Exception as error:
            return error
        finally:
            self._renewal = None
