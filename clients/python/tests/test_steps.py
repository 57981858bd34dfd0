"""Which calls take the number of a failed one."""

import pytest

from raftogram._steps import Step, Steps
from raftogram.v1.messaging_pb2 import SendMessageRequest


@pytest.mark.parametrize(("replaces", "number"), [(False, 1), (True, 3)])
def test_only_the_last_update_can_be_repeated(replaces, number):
    steps, first = Steps(replaces=replaces), Step()
    steps.begin(first, SendMessageRequest(payload=b"a"))
    steps.begin(Step(), SendMessageRequest(payload=b"b"))
    steps.fail(first)
    assert steps.begin(Step(), SendMessageRequest(payload=b"a")) == number


def test_replies_that_have_failed_one_after_the_other_keep_their_numbers():
    steps = Steps()
    for payload in (b"a", b"b"):
        steps.begin(step := Step(), SendMessageRequest(payload=payload))
        steps.fail(step)
    assert [steps.begin(Step(), SendMessageRequest(payload=each)) for each in (b"a", b"b", b"a")] == [1, 2, 3]
