"""Reads the METHOD() rows of node/services/, and says in words who may call a method and where it is served."""

import re
import sys
from dataclasses import dataclass
from pathlib import Path

ROW = re.compile(r'\bMETHOD\(\s*\w+,\s*"(\w+)",([^,]+),([^,]+),(.*?)\),\s*(?=METHOD\(|\{0\}|/\*)', re.DOTALL)
# The tables of node/config/security.c, and the key of a role that each one is for.
SCOPES = {"channel": "channels", "kv": "kv", "cluster": "cluster", "conversation": "conversations"}


@dataclass(frozen=True)
class Permission:
    scope: str
    name: str

    def __str__(self) -> str:
        return f"`{self.name}`" if self.scope == "channels" else f"`{self.scope}: [{self.name}]`"


@dataclass(frozen=True)
class Row:
    permissions: list[Permission]  # the caller needs one of them
    further: list[Permission]  # and all of these
    is_granted_to_guests: bool
    is_about_hooks: bool
    flags: set[str]  # without "METHOD_"
    route: str | None  # its own HTTP route
    activity: str | None  # what the web UI shows while it holds the call

    def permission(self) -> str:
        recent = "; a session may need a [recent login](#confirmlogin)"
        return self._permission() + recent * ("RECENT_LOGIN" in self.flags)

    def _permission(self) -> str:
        if "OPEN" in self.flags:
            return "none; a credential is optional" if "SEES_LOGIN" in self.flags else "none, and no credential"
        if not self.permissions:
            return "none"
        text = " or ".join(map(str, self.permissions))
        text += "," * (len(self.permissions) > 1 and bool(self.further))
        text += "".join(f" and {permission}" for permission in self.further if permission.scope == "channels")
        if self.permissions[0].scope in ("channels", "kv"):
            target = "key" if self.permissions[0].scope == "kv" else "channel"
            text += f" on each {target} concerned" if "LISTS" in self.flags else f" on the {target}"
        text += "".join(f", and {permission}" for permission in self.further if permission.scope != "channels")
        return text + "; an app needs none" * ("FOR_APPS" in self.flags)

    def guests(self) -> str:
        if "NO_GUESTS" in self.flags:
            return "no"
        if not self.permissions:
            return "yes"
        if self.is_granted_to_guests:
            return "in their own channels" if self.permissions[0].scope == "channels" else "yes"
        # As OWNER_UNLESS_GUEST: a guest manages the hooks of no channel, not even as its owner.
        if self.is_about_hooks:
            return "only for their own hooks" if "CHANNEL_OPTIONAL" in self.flags else "no"
        # As access_is_deferred(): membership decides about a private channel.
        is_deferred = any(each.scope == "channels" and each.name != "create" for each in self.permissions)
        return "not for public channels" if is_deferred else "no"

    def protocols(self, path: str, is_read: bool) -> str:
        if "SUBSCRIBES" in self.flags:
            return f"gRPC, WebSocket, and a Connect stream at `{path}`"
        if self.flags & {"STREAMS", "STREAMS_BOTH"}:
            return f"gRPC; over HTTP, use `{self.route}`" if self.route else "gRPC only"
        return f"gRPC, WebSocket, and {'GET or ' * is_read}POST at `{path}`"


def read_permissions() -> dict[str, Permission]:
    tables = re.findall(r"(\w+)_rights\[\] = \{(.*?)\};", Path("node/config/security.c").read_text("utf-8"), re.DOTALL)
    return {constant: Permission(SCOPES[table], name)
            for table, words in tables for name, constant in re.findall(r'\{"(\w+)", (\w+)\}', words)}


def read_rows(names: set[str]) -> dict[str, Row]:
    """Exits unless exactly these methods have a row."""
    permissions = read_permissions()
    of_guests = re.findall(r"#define AUTH_GUEST_\w+_RIGHTS (.*)", Path("node/auth/guest.h").read_text("utf-8"))

    def constants(expressions: list[str]) -> list[str]:
        return re.findall(r"\bAUTH_\w+", " ".join(expressions))

    table = Path("node/chat/channels/permissions.c").read_text("utf-8").replace("GRANT_", "AUTH_")
    actions = dict(re.findall(r"^    ACTION\((\w+),([^)]*)\)", table, re.MULTILINE))
    rows = {}
    for file in Path("node/services").rglob("*.c"):
        for name, right, flags, rest in ROW.findall(file.read_text("utf-8")):
            route = re.search(r'\.http_hint =\s*"[^"]*\buse ((?:GET|POST) [^"]+)"', rest)
            activity = re.search(r'\.activity =\s*"([^"]+)"', rest)
            action = "".join(actions[each] for each in re.findall(r"\.action = CHANNEL_(\w+)", rest))
            rows[name] = Row(
                permissions=[permissions[constant] for constant in constants([right])],
                further=[permissions[constant] for constant in constants([action]) if constant not in right],
                is_granted_to_guests=not set(constants([right])).isdisjoint(constants(of_guests)),
                is_about_hooks=file.parent.name == "hooks",
                flags=set(re.findall(r"METHOD_(\w+)", flags) + re.findall("NO_GUESTS", action)),
                route=route[1] if route else None,
                activity=activity[1] if activity else None)
    if unmatched := sorted(names ^ rows.keys()):
        sys.exit(f"generate: {', '.join(unmatched)} must be in proto/ and have a METHOD() row in node/services/")
    return rows
