from typing import Any


class CountersignError(Exception):
    """A refusal of a node or of this client. Match on `code` (docs/reference/errors.md), not on the message."""

    def __init__(self, code: str, message: str, details: dict[str, Any] | None = None):
        super().__init__(code, message, details)
        self.code = code
        self.message = message
        self.details = details or {}

    def __str__(self) -> str:
        return f'{self.message} ({self.code})'


def require(holds: object, code: str, message: str) -> None:
    if not holds:
        raise CountersignError(code, message)
