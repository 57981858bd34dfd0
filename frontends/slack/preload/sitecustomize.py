"""Points Slack's SDKs for Python at raftogram, without a change of the program:

    SLACK_API_URL=https://chat.example.org/slack/api/ PYTHONPATH=/directory/of/this/file python3 app.py

SLACK_API_URL becomes the default of every WebClient, and so of Bolt and Socket Mode. The socket works on any port.
Calls to slack.com fail. A sitecustomize that comes later on the path still runs.
"""

from __future__ import annotations

import functools
import importlib.machinery
import importlib.util
import os
import re
import socket
import sys
from typing import Any
from urllib.parse import ParseResult, urlparse, urlsplit

SLACK_HOST = re.compile(r"(^|\.)slack(-gov)?\.com\.?$", re.IGNORECASE)
CLIENT_MODULE = re.compile(r"slack(_sdk)?\.(web\.\w*base_|(webhook|scim\.v1|audit_logs\.v1)\.(async_)?)client")
SOCKET_MODULE = "slack_sdk.socket_mode.builtin.connection"
SENDING_METHODS = ("_perform_urllib_http_request", "_perform_http_request", "_request", "_upload_file")


def api_url() -> str:
    """It is read at each use, because programs load their .env files after this one."""
    url = os.environ.get("SLACK_API_URL", "").strip()
    return url and url.rstrip("/") + "/"


def check_host(host: str | bytes | None) -> None:
    name = os.fsdecode(host or "")
    if SLACK_HOST.search(name):
        advice = "Replace that URL in the program or its settings." if api_url() else "Set SLACK_API_URL."
        raise PermissionError(
            f"raftogram's sitecustomize.py refused a call to {name}, so that no token goes there. {advice}")


def guard(send: Any) -> Any:
    """Makes a method fail before it reaches a proxy, or the SDK's retries."""
    @functools.wraps(send)
    def guarded(self: Any, *args: Any, **kwargs: Any) -> Any:
        check_host(urlsplit(kwargs.get("url") or kwargs.get("api_url") or getattr(self, "url", "")).hostname)
        return send(self, *args, **kwargs)
    return guarded


def guard_lookups() -> None:
    """This also stops a vendored SDK, and the program's own requests, unless they use a proxy or another resolver."""
    lookup = socket.getaddrinfo

    @functools.wraps(lookup)
    def guarded(host: Any, *args: Any, **kwargs: Any) -> Any:
        check_host(host)
        return lookup(host, *args, **kwargs)
    socket.getaddrinfo = guarded


class DefaultUrl(str):
    """Marks a BASE_URL that a program passes on, even if it has read it before its .env file."""


def set_default_url(client: Any) -> None:
    initialize = client.__init__

    @functools.wraps(initialize)
    def initialize_here(self: Any, token: Any = None, base_url: Any = None, *args: Any, **kwargs: Any) -> None:
        if not base_url or isinstance(base_url, DefaultUrl) or base_url == os.environ.get("SLACK_API_URL"):
            base_url = api_url() or client.BASE_URL
        initialize(self, token, base_url, *args, **kwargs)
    client.BASE_URL = DefaultUrl(api_url() or client.BASE_URL)
    client.__init__ = initialize_here


def patch_clients(module: Any) -> None:
    for client in vars(module).values():
        if isinstance(client, type) and client.__module__ == module.__name__:
            for name in SENDING_METHODS:
                if name in vars(client):
                    setattr(client, name, guard(getattr(client, name)))
            if client.__name__.endswith("BaseClient"):
                set_default_url(client)


class SocketUrl(ParseResult):
    """The SDK sends `hostname` as the Host header. A node builds its response URLs from that, so it needs the port."""

    @property
    def hostname(self) -> str:
        return self.netloc


def patch_socket(module: Any) -> None:
    """The SDK chooses TLS by the port. This chooses it by the URL's scheme."""
    import ssl
    import threading

    connecting = threading.local()
    connect = module.Connection.connect
    establish = module._establish_new_socket_connection

    def connect_by_scheme(self: Any) -> None:
        connecting.url = urlsplit(self.url.strip())
        connect(self)

    def establish_by_scheme(**options: Any) -> Any:
        host = options["server_hostname"] = connecting.url.hostname
        check_host(host)
        if options.get("proxy") is not None:
            return establish(**options)
        plain = socket.create_connection((host, options["server_port"]), options["receive_timeout"])
        if connecting.url.scheme == "ws":
            return plain
        return (options.get("ssl_context") or ssl.create_default_context()).wrap_socket(plain, server_hostname=host)

    module.urlparse = lambda url: SocketUrl(*urlparse(url))
    module.Connection.connect = connect_by_scheme
    module._establish_new_socket_connection = establish_by_scheme


class PatchingLoader:
    def __init__(self, loader: Any) -> None:
        self.loader = loader

    def __getattr__(self, name: str) -> Any:
        return getattr(self.loader, name)

    def exec_module(self, module: Any) -> None:
        self.loader.exec_module(module)
        (patch_socket if module.__name__ == SOCKET_MODULE else patch_clients)(module)


class PatchingFinder:
    """Patches a module when the program imports it, so other programs in this environment load no SDK."""

    def find_spec(self, name: str, path: Any = None, target: Any = None) -> Any:
        if name == SOCKET_MODULE or CLIENT_MODULE.fullmatch(name):
            for finder in sys.meta_path[sys.meta_path.index(self) + 1:]:
                spec: Any = finder.find_spec(name, path, target) if hasattr(finder, "find_spec") else None
                if spec is not None:
                    spec.loader = PatchingLoader(spec.loader)
                    return spec
        return None


def run_next_sitecustomize() -> None:
    """Python runs only the first on its path."""
    directories = [os.path.abspath(entry) for entry in sys.path]
    own = os.path.dirname(os.path.abspath(__file__))
    later = directories[directories.index(own):] if own in directories else []
    spec = importlib.machinery.PathFinder.find_spec(__name__, [entry for entry in later if entry != own])
    if spec is not None and spec.loader is not None:
        sys.modules[__name__] = importlib.util.module_from_spec(spec)
        spec.loader.exec_module(sys.modules[__name__])


guard_lookups()
sys.meta_path.insert(0, PatchingFinder())
run_next_sitecustomize()
