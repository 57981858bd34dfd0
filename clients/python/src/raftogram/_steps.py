"""Numbers the replies to a message, which gives them their ids."""

from google.protobuf.message import Message

UNNUMBERED = "re-"  # the id of a request until it has its number
_FAILED_MAX = 100


class Step:
    """The caller makes it, so that an interrupt cannot separate a number from its call."""

    content = b""
    number = 0


class Steps:
    """A call that repeats a failed one keeps its number, because that one may be stored."""

    def __init__(self, *, replaces: bool = False) -> None:
        self._replaces = replaces  # A call may undo earlier ones, so only the last can be repeated.
        self._count = 0
        self._failed: list[Step] = []

    def begin(self, step: Step, request: Message) -> int:
        step.content = request.SerializeToString(deterministic=True)
        for earlier in self._failed:
            if earlier.content == step.content:
                step.number = earlier.number
                self._failed = [each for each in self._failed if each.number != step.number]
                return step.number
        step.number = self._count = self._count + 1
        if self._replaces:
            self._failed = []
        return step.number

    def fail(self, step: Step) -> None:
        if step.number and (not self._replaces or step.number == self._count):
            self._failed = [*self._failed, step][-_FAILED_MAX:]
