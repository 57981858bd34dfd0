"""Replies to every message that mentions @greeter, in all channels. After a restart, it continues where it stopped."""

import os
import sys

import raftogram

UNANSWERABLE = {
    "CHANNEL_ARCHIVED",
    "CHANNEL_MOVED",
    "CHANNEL_NOT_FOUND",
    "CHANNEL_RESTRICTED",
    "FORBIDDEN",
    "TARGET_NOT_FOUND",
}

with raftogram.Client(os.environ.get("RAFTOGRAM_ADDR", "127.0.0.1:9000")) as client:
    for message in client.consume(name="greeter", on_gap=print):
        try:
            if message.mentions:
                message.reply(f"Hello, {message.author_id}!")
        except raftogram.Error as error:
            if error.reason not in UNANSWERABLE:
                raise
            print(f"no reply in {message.channel_id}: {error}", file=sys.stderr)
