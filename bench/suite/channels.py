"""The section `channels`: whether running a channel costs more with its history, a guest more with the team's
channels, and a sidebar more after an import."""

import argparse
import asyncio
import secrets
import time
from collections.abc import Callable

import goals
import people
from attention import BATCH, SIDEBAR, Node, medians
from clusters import Failure
from connection_clients import Result
from goals import SETTLE_SECONDS, Amount, Comparison, alternating
from private_channels import user_id
from private_clients import Socket, for_each

ROWS = ("changes", "guest", "imported")
MESSAGES = 1_000_000
QUICK_MESSAGES = 50_000
FEW_MESSAGES = 1000
MEMBERS = 20  # of each changed channel
TRASHINGS = 40  # of each channel
CHANNELS = (200, 2000)
GUEST_CHANNELS = 5
CONNECTS = 200  # to each node in a round
GUEST = -2
IMPORTED_CHANNELS = 3000
JOINED = 100  # of those


def add_arguments(parser: argparse.ArgumentParser) -> None:
    group = goals.add_group(parser, "channels", ROWS)
    group.add_argument("--channel-messages", type=int, metavar="N", help=f"to compare with {FEW_MESSAGES} ({MESSAGES})")


async def timed(socket: Socket, method: str, channel_id: str) -> tuple[float, Result]:
    """Returns the time in ms, and the response."""
    begin = time.perf_counter()
    response = await socket.call(method, {"channelId": channel_id})
    return (socket.replied_at - begin) * 1000, response


async def term_of(admin: Socket) -> int:
    return int((await admin.call("Status", {}))["term"])


async def fill(admin: Socket, channel_id: str, count: int, text: str) -> None:
    await admin.call("CreateChannel", {"channelId": channel_id})
    await admin.call("AddChannelMembers", {"channelId": channel_id, "userIds": [*map(user_id, range(MEMBERS))]})
    for sent in range(0, count, BATCH):
        messages = [{"channelId": channel_id, "text": text}] * min(BATCH, count - sent)
        await admin.call("SendMessages", {"messages": messages})


async def make_private(admin: Socket, channel_id: str, count: int) -> float:
    time_ms, response = await timed(admin, "MakeChannelPrivate", channel_id)
    page = await admin.call("ReadHistory", {"channelId": response["channel"]["channelId"], "limit": 1})
    if int(response["channel"]["lastSequence"]) < count or page["messages"][0]["sequence"] != "1":
        raise Failure(f"{channel_id} has lost messages")
    return time_ms


async def change(admin: Socket, number: int, counts: tuple[int, int], text: str) -> Result:
    """One round. A channel can be made private only once, so each round fills its own."""
    ids = [f"round{number}-{case}" for case in ("few", "many", "first")]
    first_term = await term_of(admin)
    for channel_id, count in zip(ids, (*counts, 1), strict=True):
        await fill(admin, channel_id, count, text)
    await asyncio.sleep(SETTLE_SECONDS)
    term = await term_of(admin)

    async def trash(case: int) -> float:
        time_ms, _ = await timed(admin, "TrashChannel", ids[case])
        await admin.call("RestoreChannel", {"channelId": ids[case]})
        return time_ms

    async def restore(case: int) -> float:
        await admin.call("TrashChannel", {"channelId": ids[case]})
        return (await timed(admin, "RestoreChannel", ids[case]))[0]

    result = {"TrashChannel": await medians(trash, TRASHINGS), "RestoreChannel": await medians(restore, TRASHINGS)}
    await make_private(admin, ids[2], 1)  # so that neither case pays for cold caches
    times = {case: await make_private(admin, ids[case], counts[case]) for case in alternating((0, 1), number)}
    await asyncio.sleep(SETTLE_SECONDS)  # for the leader's cleanup
    return {**result, "MakeChannelPrivate": [times[0], times[1]], "elections": await term_of(admin) - term,
            "fillElections": term - first_term}


async def invite_guest(node: Node, count: int) -> None:
    ids = [f"channel{number:05}" for number in range(count)]
    await node.populate(0, ids)
    admin = await node.connect(-1)
    await for_each(ids, lambda each: admin.call("SendMessage", {"channelId": each, "text": node.text}))
    invite = await admin.call("CreateInvite", {"isGuest": True, "channelIds": ids[::count // GUEST_CHANNELS]})
    request = {"code": invite["code"], "userId": "guest", "password": secrets.token_urlsafe()}
    node.tokens[GUEST] = (await admin.call("Register", request))["token"]
    await node.start_anew()


async def connect_ms(node: Node) -> float:
    begin = time.perf_counter()
    socket = await node.connect(GUEST)
    await socket.watch(GUEST_CHANNELS, SIDEBAR)
    listed = len((await socket.call("ListChannels", {}))["channels"])
    node.disconnect()
    if listed != GUEST_CHANNELS:
        raise Failure(f"the guest sees {listed} channels, not {GUEST_CHANNELS}")
    return (socket.replied_at - begin) * 1000


async def add_channels(node: Node, is_imported: bool) -> None:
    await node.populate(1, [])
    admin = await node.connect(-1)

    async def add(number: int) -> None:
        channel = {"channelId": f"channel{number:05}"}
        members = [user_id(0)] if number % (IMPORTED_CHANNELS // JOINED) == 0 else []
        if is_imported:
            await admin.call("ImportChannel", {**channel, "sourceKey": f"bench:{number}", "memberIds": members})
            return
        await admin.call("CreateChannel", channel)
        if members:
            await admin.call("AddChannelMembers", {**channel, "userIds": members})

    await for_each(range(IMPORTED_CHANNELS), add)
    await node.start_anew()


async def sidebar_ms(node: Node) -> float:
    socket = await node.connect(0)
    begin = time.perf_counter()
    await socket.watch(JOINED, SIDEBAR)
    time_ms = (time.perf_counter() - begin) * 1000
    node.disconnect()
    return time_ms


class Section(people.Section):
    async def changes(self, count: int) -> list[Result]:
        with self.running("changes", 3) as team:
            await team.populate(MEMBERS, [])
            admin = await team.connect(-1)
            rounds = [await change(admin, number, (FEW_MESSAGES, count), team.text)
                      for number in range(self.arguments.rounds)]
            totals = {key: sum(each[key] for each in rounds) for key in ("elections", "fillElections")}
            return [{**each, **totals} for each in rounds]

    async def guest(self) -> list[Result]:
        with self.running("few") as few, self.running("many") as many:
            nodes = (few, many)
            for node, count in zip(nodes, CHANNELS, strict=True):
                await invite_guest(node, count)
            return [{"connect and list": await medians(lambda case: connect_ms(nodes[case]), CONNECTS)}
                    for _ in range(self.arguments.rounds)]

    async def imported(self) -> list[Result]:
        with self.running("created") as created, self.running("imported") as imported:
            nodes = (created, imported)
            for node in nodes:
                await add_channels(node, node is imported)
            return [{"WatchChannels": await medians(lambda case: sidebar_ms(nodes[case]), CONNECTS)}
                    for _ in range(self.arguments.rounds)]

    def run(self, say: Callable[[str], None]) -> Result:
        count = self.arguments.channel_messages or (QUICK_MESSAGES if self.arguments.quick else MESSAGES)
        rows = {"changes": lambda: asyncio.run(self.changes(count)), "guest": lambda: asyncio.run(self.guest()),
                "imported": lambda: asyncio.run(self.imported())}
        chosen = {row: rows[row] for row in ROWS if row in self.arguments.channels_rows}
        return {"messages": count, **goals.run_rows("channels", chosen, say)}


def compare(row: str, name: str, goal: float) -> Comparison:
    return Comparison(row, f"{name}, ms", lambda run: (run[name][0], run[name][1]), goal)


def title(document: Result) -> str:
    return (f"`changes` compares a channel of {document['messages']:,} messages to one of {FEW_MESSAGES:,}, "
            f"`guest` a guest among {CHANNELS[1]:,} channels to one among {CHANNELS[0]}, and `imported` a sidebar "
            f"among {IMPORTED_CHANNELS:,} imported channels to one among created ones")


REPORT = goals.Report("channels", title, [
    *(compare("changes", method, 2) for method in ("MakeChannelPrivate", "TrashChannel", "RestoreChannel")),
    Amount("changes", "elections", "elections", 0, 0, is_once=True, relation="at most"),
    Amount("changes", "elections while the channels were filled", "fillElections", digits=0, is_once=True),
    compare("guest", "connect and list", 1.3),
    compare("imported", "WatchChannels", 1.3),
])
