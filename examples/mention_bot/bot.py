"""Replies to every message that mentions @greeter, in all channels. After a restart, it continues where it stopped."""

import os

import raftogram

with raftogram.Client(os.environ.get("RAFTOGRAM_ADDR", "127.0.0.1:9000")) as client:
    for message in client.consume(name="greeter", on_gap=print):
        if message.mentions:
            message.reply(f"Hello, {message.author_id}!")
