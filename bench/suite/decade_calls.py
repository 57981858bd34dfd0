"""The row `calls` of the section `decade`: what people, admins and programs ask of a node, on each frontend."""

import contextlib
import itertools
import json
import socket
import statistics
import string
import time
from collections.abc import Iterator
from typing import NamedTuple, Protocol

import agents
import deployed
import slack
from clusters import HOST, Failure
from connection_clients import Result
from decade_peers import FIVE_YEARS_AGO, QUERIES, READER
from goals import Comparison
from plain_clients import CALL_SECONDS, MESSENGER, Client, Service

REPEATS_MIN = 2
REPEATS_MAX = 15  # of a row in a round
REPEAT_SECONDS = 0.1  # after which a slow one is not repeated further
IRC_CAPABILITIES = "batch server-time message-tags draft/chathistory draft/read-marker"

# A step is a method with its request, or begins with another frontend's name. find_values() has what $words stand for.
# A request with $after is repeated until its last page. The steps of a row are measured together.
GENERAL = '"channelId": "general"'
NEWEST = f'ReadHistory {{{GENERAL}, "beforeSequence": "{2**63}", "limit": 50, "skipThreads": true}}'
ADMIN_CHANNELS = "Administration > Channels, all pages"
OLD_LINK = "a link to five years ago"
OLD_DATE = "a jump to that date"
OLD_DETAILS = [f'ReadRelated {{{GENERAL}, "targetSequences": $old}}',
               f'ReadReplies {{{GENERAL}, "targetSequences": $old}}',
               f'GetThreads {{{GENERAL}, "rootSequences": $old}}',
               f'Accounts/GetUsers {{{GENERAL}, "sequences": $old, "userIds": ["paul"]}}']
MEMBER: dict[str, list[str]] = {
    **{f"search: {name}": [f"SearchMessages {json.dumps(query.request())}"] for name, query in QUERIES.items()},
    "search: with somebody who has written nothing": ['SearchMessages {"withUserId": "guest", "limit": 20}'],
    "the newest messages": [NEWEST],
    OLD_LINK: [f'ReadHistory {{{GENERAL}, "beforeSequence": $root, "limit": 50, "skipThreads": true}}', *OLD_DETAILS],
    OLD_DATE: [f'ReadHistory {{{GENERAL}, "fromTimeUnixMs": ${{then}}000, "limit": 50}}', *OLD_DETAILS],
    "an old thread": [f'ReadThread {{{GENERAL}, "rootSequence": $root}}'],
    "the sidebar": ['watch {"joinedOnly": true, "badgesOnly": true, "withHidden": true, "withPermissions": true}'],
    "joined channels": ['ListUnread {"joinedOnly": true, "limit": 1000}',
                        'ListChannels {"joinedOnly": true, "limit": 1000}'],
    "unread counts of all channels": ['ListUnread {"limit": 1000}'],
    "the inbox": ["ListInbox {}", 'ListInbox {"unreadOnly": true}'],
    "followed threads": ['ListThreads {"limit": 50}'],
    "followed threads that are unread": ['ListThreads {"unreadOnly": true}'],
    "a page of channels": ["ListChannels {}"],
    "a channel by its name": ['ListChannels {"query": "announce"}'],
    "the members of #general": [f"ListChannelMembers {{{GENERAL}}}", f"GetPresence {{{GENERAL}}}"],
    "pins": [f"ListPins {{{GENERAL}}}"],
    "people": ["Accounts/ListUsers {}", 'Accounts/ListUsers {"query": "pa"}',
               'Accounts/GetOnline {"userIds": ["paul"]}'],
    "one's own settings": ["Accounts/WhoAmI {}", "Accounts/ListTokens {}", "Accounts/GetNotifications {}",
                           "ListPreferences {}", "ListScheduled {}"],
    "the organization's settings": ["Accounts/GetOrganization {}", "Accounts/ListGroups {}", "ListEmoji {}",
                                    "ListCommands {}", "Apps/ListApps {}"],
    "streams and assistants": [f'Apps/ReadStreams {{{GENERAL}, "cursors": [{{"sequence": $root}}]}}',
                               f'Apps/GetAssistantThreads {{{GENERAL}, "rootSequences": [$root]}}'],
    "a send": ['SendMessage {"channelId": "random", "text": "benchmark"}'],
    "a send, its edit and its deletion": [
        f'SendMessage {{{GENERAL}, "text": "benchmark"}}',
        f'SendMessage {{{GENERAL}, "kind": "EDIT", "targetSequence": $sent, "text": "edited"}}',
        f'SendMessage {{{GENERAL}, "kind": "DELETE", "targetSequence": $target}}'],
    "an edit of an old message": [f'SendMessage {{{GENERAL}, "kind": "EDIT", "targetSequence": $own, "text": "$new"}}'],
    "a reply to an old one": [f'SendMessage {{{GENERAL}, "targetSequence": $own, "inThread": true, "text": "@paul"}}'],
    "a reaction, and its removal": [
        f'SendMessage {{{GENERAL}, "kind": "REACTION", "targetSequence": $root, "text": "x"}}',
        f'SendMessage {{{GENERAL}, "kind": "DELETE", "targetSequence": $sent}}'],
    "marking as read": [f'MarkRead {{{GENERAL}, "sequence": {2**62}}}',
                        f'MarkRead {{{GENERAL}, "rootSequence": $root, "sequence": {2**62}}}'],
    "following": [f'FollowThread {{{GENERAL}, "rootSequence": $root, "isFollowed": true}}',
                  f'FollowThread {{{GENERAL}, "rootSequence": $root}}'],
    "pinning": [f'SetPinned {{{GENERAL}, "sequence": $root, "isPinned": true}}',
                f'SetPinned {{{GENERAL}, "sequence": $root}}'],
    "leaving and joining": ['LeaveChannel {"channelId": "announcements"}',
                            'JoinChannel {"channelId": "announcements"}'],
    "opening a direct conversation": ['OpenDirect {"userIds": ["bench"]}'],
    "IRC: a login": ["irc"],
    "IRC: JOIN and PART": ["irc PART #announcements", "irc JOIN #announcements"],
    "IRC: LIST": ["irc LIST"],
    "IRC: people": ["irc NAMES #general", "irc WHO #general", "irc WHOIS paul"],
    "IRC: the newest messages": ["irc CHATHISTORY LATEST #general * 50"],
    "IRC: five years ago": ["irc CHATHISTORY BEFORE #general timestamp=$date 50"],
    "IRC: TARGETS": ["irc CHATHISTORY TARGETS timestamp=$date timestamp=2100-01-01T00:00:00.000Z 50"],
    "MCP: channels and people": ["mcp list_channels {}", f"mcp list_members {{{GENERAL}}}", "mcp find_people {}"],
    "MCP: five years ago": [f'mcp read_messages {{{GENERAL}, "fromTime": "$date"}}'],
    "MCP: a thread, and versions": [f'mcp read_thread {{{GENERAL}, "rootSequence": $root}}',
                                    f'mcp read_versions {{{GENERAL}, "targetSequence": $root}}'],
    "MCP: what is unread": ["mcp list_unread {}", "mcp list_inbox {}"],
    "MCP: followed threads": ["mcp list_threads {}"],
    "MCP: pins": [f"mcp list_pins {{{GENERAL}}}"],
    "MCP: a search": ['mcp search_messages {"query": "customer"}'],
}
GUEST: dict[str, list[str]] = {
    "a guest's search for a common word": ['SearchMessages {"query": "customer", "limit": 20}'],
    "a guest's channels and people": ["ListChannels {}", "Accounts/ListUsers {}"],
}
BOT: dict[str, list[str]] = {
    "Slack: lists": ['slack conversations.list {"types": "public_channel,private_channel,im"}',
                     "slack users.conversations {}", "slack users.list {}",
                     'slack conversations.members {"channel": "#general"}'],
    "Slack: the newest messages": ['slack conversations.history {"channel": "#general"}'],
    "Slack: five years ago": ['slack conversations.history {"channel": "#general", "latest": "$then"}'],
    "Slack: an old thread": ['slack conversations.replies {"channel": "#general", "ts": "$ts"}'],
    "Slack: pins": ['slack pins.list {"channel": "#general"}'],
    "Slack: a post": ['slack chat.postMessage {"channel": "#general", "text": "benchmark"}'],
}
ADMIN: dict[str, list[str]] = {
    ADMIN_CHANNELS: ['ListChannels {"kinds": ["PUBLIC", "PRIVATE"], "afterChannelId": "$after", "limit": 200, '
                     '"withPermissions": true}'],
    "an admin's search for a channel": ['ListChannels {"kinds": ["PUBLIC", "PRIVATE"], "query": "announce"}'],
    "default channels, and the trash": ['ListChannels {"defaultOnly": true}', "ListTrash {}"],
    "a person's channels and handovers": ['ListChannels {"memberId": "paul", "limit": 50}',
                                          'Accounts/ListHandovers {"userId": "paul"}',
                                          'Hooks/ListHooks {"creatorId": "paul"}'],
    "activity, holds and retention": ["Accounts/GetActivity {}", "Accounts/ListHolds {}",
                                      "Accounts/GetRetentionPolicy {}"],
    "guests": ['Accounts/ListUsers {"filter": "GUESTS"}'],
    "the admins' events": ["Accounts/ListAdminEvents {}", 'Accounts/ListAdminEvents {"target": "paul"}'],
    "files, mail and keys": ["ListFileUsage {}", 'Accounts/GetMailStatus {"withInvites": true}', "Cluster/ListKeys {}"],
    "the status and the metrics": ["Cluster/Status {}", "get /status", "get /metrics"],
    "an admin's sidebar and inbox": ['watch {"joinedOnly": true}', "ListInbox {}", "ListThreads {}"],
    "an admin's IRC login": ["irc"],
    "an admin's IRC LIST": ["irc LIST"],
    "an admin's unread counts over MCP": ["mcp list_unread {}"],
    "a new channel, and its deletion": ['CreateChannel {"channelId": "$new"}', 'DeleteChannel {"channelId": "$new"}'],
    "adding and removing a member": [f'AddChannelMembers {{{GENERAL}, "userIds": ["guest"]}}',
                                     f'RemoveChannelMember {{{GENERAL}, "userId": "guest"}}'],
    "a new private channel, and the list after it": [
        'CreatePrivateChannel {"name": "$new"}', 'ListChannels {"kinds": ["PUBLIC", "PRIVATE"], "limit": 200}'],
    "trashing, and back": ['TrashChannel {"channelId": "announcements"}',
                           'RestoreChannel {"channelId": "announcements"}'],
    "an admin's private channels over Slack's API": ['slack conversations.list {"types": "private_channel"}'],
    "an admin's search for a channel over MCP": ['mcp list_channels {"query": "announce"}'],
    "a topic": [f'SetTopic {{{GENERAL}, "topic": "$new"}}'],
    "archiving, and back": ['ArchiveChannel {"channelId": "random", "isArchived": true}',
                            'ArchiveChannel {"channelId": "random"}'],
    **{f"raftogramctl {words}": [f"ctl {words}"] for words in (
        "status", "channels", "channel info general", "channel members general", "history general -last 50",
        "search customer", "user list", "user show paul")},
}
CALLS = {READER: MEMBER, "guest": GUEST, "bot": BOT, "admin": ADMIN}


class Company(Protocol):
    cluster: deployed.Initialized
    service: Service
    tokens: dict[str, str]

    def cpu_seconds(self) -> float: ...
    def ctl(self, *words: str) -> str: ...


class Irc:
    def __init__(self, cluster: deployed.Initialized, token: str) -> None:
        assert cluster.tls is not None
        self.socket = cluster.tls.wrap_socket(socket.create_connection((HOST, cluster.ports[0][3]), CALL_SECONDS),
                                              server_hostname=HOST)
        self.lines = self.socket.makefile("rb")
        self.welcome = self.ask(f"CAP REQ :{IRC_CAPABILITIES}\r\nPASS {token}\r\nNICK a\r\nUSER a 0 * :a\r\nCAP END")

    def close(self) -> None:
        self.lines.close()
        self.socket.close()

    def ask(self, command: str) -> bytes:
        self.socket.sendall(f"{command}\r\nPING end\r\n".encode())
        lines = []
        while not (line := self.lines.readline()).endswith(b" :end\r\n"):
            if not line or b" FAIL " in line:
                raise Failure(f"IRC: {line!r}")
            lines.append(line)
        return b"".join(lines)


class Caller:
    """One account's connections."""

    numbers = itertools.count()

    def __init__(self, company: Company, user_id: str, values: Result, stack: contextlib.ExitStack) -> None:
        self.company, self.token, self.values, self.stack = company, company.tokens[user_id], dict(values), stack
        self.irc: Irc | None = None

    def post(self, client: Client, path: str, body: bytes) -> tuple[bytes, Result]:
        client.request(path, body)
        text = client.response().read()
        response = json.loads(text)
        if response.get("ok") is False or "error" in response or response.get("result", {}).get("isError"):
            raise Failure(f"{path}: {text[:300]!r}")
        return text, response

    def ask_irc(self, command: str) -> bytes:
        if not command:
            with contextlib.closing(Irc(self.company.cluster, self.token)) as irc:
                return irc.welcome
        self.irc = self.irc or self.stack.enter_context(contextlib.closing(Irc(self.company.cluster, self.token)))
        return self.irc.ask(command)

    def watch(self, request: bytes) -> Iterator[bytes]:
        with contextlib.closing(self.company.service.client(self.token)) as client:
            client.request(f"{MESSENGER}WatchChannels", len(request).to_bytes(5) + request, "application/connect+json")
            stream, text = client.response(), b"{}"
            while not json.loads(text).get("isComplete"):
                head = stream.read(5)
                text = stream.read(int.from_bytes(head[1:]))
                if head[:1] != b"\0":
                    raise Failure(f"WatchChannels has ended: {text!r}")
                yield text

    def responses(self, client: Client, step: str) -> Iterator[bytes]:
        first, _, rest = string.Template(step).substitute(self.values).partition(" ")
        name, _, request = rest.partition(" ")
        if first == "irc":
            yield self.ask_irc(rest)
        elif first == "watch":
            yield from self.watch(rest.encode())
        elif first == "ctl":
            yield self.company.ctl(*rest.split()).encode()
        elif first == "get":
            client.request(rest)
            yield client.response().read()
        elif first == "mcp":
            client.headers.update(agents.headers_of(name))
            yield self.post(client, "/mcp", agents.body_of(name, json.loads(request)))[0]
        elif first == "slack":
            yield self.post(client, slack.API + name, request.encode())[0]
        else:
            text, response = self.post(client, f"/raftogram.v1.{'' if '/' in first else 'Messenger/'}{first}",
                                       rest.encode())
            yield text
            self.values.update(target=self.values["sent"], sent=response.get("sequence"), after="")
            if "$after" in step and response.get("hasMore"):
                self.values["after"] = response["channels"][-1]["channelId"]
                yield from self.responses(client, step)

    def measure(self, steps: list[str]) -> Result:
        """The node's CPU time when it is warm. The median leaves out background work, such as the scrub."""
        with contextlib.closing(self.company.service.client(self.token)) as client:
            def run() -> list[bytes]:
                self.values["new"] = f"new-{next(self.numbers)}"
                return [response for step in steps for response in self.responses(client, step)]

            responses = run()
            clocks, end = [self.company.cpu_seconds()], time.monotonic() + REPEAT_SECONDS
            while len(clocks) <= REPEATS_MIN or (len(clocks) <= REPEATS_MAX and time.monotonic() < end):
                run()
                clocks.append(self.company.cpu_seconds())
            return {"ms": statistics.median(after - before for before, after in itertools.pairwise(clocks)) * 1000,
                    "calls": len(responses), "bytes": sum(map(len, responses))}


def find_values(company: Company) -> Result:
    """Messages of #general from five years ago."""
    general, then_ms = {"channelId": "general"}, FIVE_YEARS_AGO * 1000
    with contextlib.closing(company.service.client(company.tokens[READER])) as client:
        page = client.call("ReadHistory", {**general, "fromTimeUnixMs": then_ms, "limit": 200})
        hits = client.call("SearchMessages", {**general, "authorId": READER, "query": "the", "beforeUnixMs": then_ms})
        own = hits["hits"][0]["message"] if hits.get("hits") else client.call("SendMessage", {**general, "text": "own"})
    with contextlib.closing(company.service.client(company.tokens["bot"])) as client:
        older = slack.call_slack(client, "conversations.history", {"channel": "#general", "latest": FIVE_YEARS_AGO})
    return {"then": FIVE_YEARS_AGO, "date": time.strftime("%Y-%m-%dT%H:%M:%S.000Z", time.gmtime(FIVE_YEARS_AGO)),
            "old": [int(message["sequence"]) for message in page["messages"][:50]],
            "root": next(message["threadSequence"] for message in page["messages"] if "threadSequence" in message),
            "own": own["sequence"],
            "ts": next(message["ts"] for message in older["messages"] if "reply_count" in message),
            "after": "", "sent": None}


class Growth(NamedTuple):
    """CPU time may double, or follow the size of the responses. That of old messages must be flat."""

    text: str

    @property
    def row(self) -> str:
        return "calls"

    def of(self, key: str, goal: float, digits: int) -> Comparison:
        return Comparison(self.row, f"{self.text}, {key.replace('ms', 'CPU ms')}",
                          lambda run: (run["few"][self.text][key], run["many"][self.text][key]), goal, digits)

    def cells(self, runs: list[Result]) -> list[str]:
        growth = statistics.median(run["many"][self.text]["bytes"] / run["few"][self.text]["bytes"] for run in runs)
        goal = 1.3 if self.text in (OLD_LINK, OLD_DATE) else max(2, round(1.3 * growth, 1))
        return self.of("ms", goal, 2).cells(runs)
