"""Takes part in a call as docs/develop/calls.md describes, with aiortc and the HTTP API.

    RAFTOGRAM_TOKEN=... caller.py URL CHANNEL_ID

It plays a tone, and prints "heard USER ROUND" once a participant's sound has arrived in that round.
"""

import array
import asyncio
import json
import math
import os
import sys
import urllib.error
import urllib.request
from typing import Any

import aiortc  # type: ignore[import-not-found]

Json = dict[str, Any]
URL, CHANNEL_ID = sys.argv[1:]


async def call(method: str, **request: object) -> Json:
    headers = {"content-type": "application/json", "authorization": f"Bearer {os.environ['RAFTOGRAM_TOKEN']}"}
    body = json.dumps({"channelId": CHANNEL_ID, **request}).encode()

    def post() -> Json:
        target = urllib.request.Request(f"{URL}raftogram.v1.Calls/{method}", body, headers)
        with urllib.request.urlopen(target, timeout=15) as response:
            return dict(json.load(response))

    return await asyncio.to_thread(post)


class Tone(aiortc.mediastreams.AudioStreamTrack):  # type: ignore[misc]
    async def recv(self) -> object:
        frame = await super().recv()
        samples = (int(8000 * math.sin(2 * math.pi * 400 * i / frame.sample_rate)) for i in range(frame.samples))
        frame.planes[0].update(array.array("h", samples).tobytes())
        return frame


class Pair:
    """The connection to one participant. aiortc cannot restart ICE, so each round gets a new connection."""

    def __init__(self, joined: Json, other: Json, is_offerer: bool) -> None:
        self.joined, self.other, self.is_offerer = joined, other, is_offerer
        self.state: Json = {"round": 0, "microphone": "on"}
        self.version = self.seen = self.changed_in = self.acknowledged = 0
        self.connection: Any = None
        self.added: set[str] = set()
        self.remote: Json = {}
        self.wake = asyncio.Event()
        self.tasks = [asyncio.create_task(self.run())]

    def receive(self, signal: Json) -> None:
        self.seen, self.remote = signal["version"], json.loads(signal["data"])
        self.acknowledged = self.remote.get("ack", 0)
        self.wake.set()

    async def run(self) -> None:
        while True:
            self.wake.clear()
            remote, self.remote = self.remote, {}
            await self.negotiate(remote)
            if self.acknowledged < self.changed_in or remote.get("wantsAck"):
                self.version += 1
                data = json.dumps({**self.state, "ack": self.seen, "wantsAck": self.acknowledged < self.changed_in})
                signal = {"participantId": self.other["participantId"], "version": self.version, "data": data}
                await call("SendCallSignal", participantId=self.joined["participantId"], signal=signal)
            timer = asyncio.get_running_loop().call_later(1, self.wake.set)
            await self.wake.wait()
            timer.cancel()

    async def negotiate(self, remote: Json) -> None:
        own_round, their_round = self.state["round"], remote.get("round", 0)
        if self.is_offerer and (own_round == 0 or (their_round == own_round and remote.get("wantsRestart"))):
            await self.connect(own_round + 1, None)
        elif not self.is_offerer and their_round > own_round:
            await self.connect(their_round, remote["sdp"])
        if their_round == 0 or their_round != self.state["round"]:
            return
        if self.connection.remoteDescription is None:
            await self.connection.setRemoteDescription(aiortc.RTCSessionDescription(remote["sdp"], "answer"))
        for text in set(remote.get("candidates", [])) - self.added:
            self.added.add(text)
            candidate = aiortc.sdp.candidate_from_sdp(text.removeprefix("candidate:"))
            candidate.sdpMLineIndex, candidate.sdpMid = 0, "0"
            await self.connection.addIceCandidate(candidate)

    async def connect(self, number: int, offer: str | None) -> None:
        if self.connection:
            await self.connection.close()
        # aiortc uses only one relay. Without these it would ask a public STUN server.
        servers = [aiortc.RTCIceServer(r["urls"], r["username"], r["credential"]) for r in self.joined["relays"]]
        self.connection = connection = aiortc.RTCPeerConnection(aiortc.RTCConfiguration(servers))
        self.added = set()
        connection.on("track", lambda track: self.tasks.append(asyncio.create_task(self.listen(track, number))))
        connection.addTrack(Tone())
        if offer:
            await connection.setRemoteDescription(aiortc.RTCSessionDescription(offer, "offer"))
        await connection.setLocalDescription(await (connection.createAnswer() if offer else connection.createOffer()))
        self.state = {**self.state, "round": number, "sdp": connection.localDescription.sdp}
        self.changed_in = self.version + 1

    async def listen(self, track: Any, number: int) -> None:  # noqa: ANN401
        is_heard = track.kind != "audio"
        try:
            while frame := await track.recv():
                if not is_heard and max(array.array("h", bytes(frame.planes[0]))[: frame.samples]) > 1000:
                    is_heard = True
                    print("heard", self.other["userId"], number, flush=True)
        except aiortc.mediastreams.MediaStreamError:
            pass  # the connection was closed

    async def close(self) -> None:
        for task in self.tasks:
            task.cancel()
        if self.connection:
            await self.connection.close()


async def main() -> None:
    joined = await call("JoinCall")
    own_id, current = joined["participantId"], joined["call"]
    pairs: dict[str, Pair] = {}
    try:
        while not any(each.get("isGuest") for each in current["participants"]):  # aiortc has no relay-only policy
            ids = [each["participantId"] for each in current["participants"]]
            for gone in pairs.keys() - ids:
                await pairs.pop(gone).close()
            for index, other in enumerate(current["participants"]):
                if ids[index] != own_id and ids[index] not in pairs:
                    pairs[ids[index]] = Pair(joined, other, is_offerer=index < ids.index(own_id))
            seen = [{"participantId": other_id, "version": pair.seen} for other_id, pair in pairs.items()]
            changes = await call("WaitForCall", participantId=own_id, callVersion=current["version"], seen=seen)
            current = changes.get("call") or current
            for signal in changes.get("signals", []):
                if signal["participantId"] in pairs:  # any other comes again
                    pairs[signal["participantId"]].receive(signal)
    except urllib.error.HTTPError as error:
        print("ended", error.read().decode(), flush=True)
    finally:
        for pair in pairs.values():
            await pair.close()
        await call("LeaveCall", participantId=own_id)


asyncio.run(main())
