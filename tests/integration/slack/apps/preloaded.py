"""Uses each client of slack_sdk without a URL. It is for a network with only loopback."""

import asyncio
import os
import sys
import threading

from slack_sdk import WebClient
from slack_sdk.socket_mode import SocketModeClient
from slack_sdk.web.async_client import AsyncWebClient
from slack_sdk.web.legacy_client import LegacyWebClient
from slack_sdk.webhook import WebhookClient
from slack_sdk.webhook.async_client import AsyncWebhookClient

TOKEN = os.environ["SLACK_BOT_TOKEN"]
PROXY = "http://127.0.0.1:1"  # with one, the SDK does not look slack.com up


def run(method, **arguments):
    result = method(**arguments)
    return asyncio.run(result) if asyncio.iscoroutine(result) else result


def expect_refusal(advice, method, **arguments):
    try:
        run(method, **arguments)
    except PermissionError as error:
        assert advice in str(error), error
    else:
        raise AssertionError(f"{method} was not refused")


expect_refusal("Set SLACK_API_URL", WebClient(TOKEN).auth_test)
os.environ["SLACK_API_URL"] = sys.argv[1]  # as a .env file does
for kind in (WebClient, AsyncWebClient, LegacyWebClient):
    for options in ({}, {"base_url": kind.BASE_URL}, {"base_url": sys.argv[1]}):
        assert run(kind(TOKEN, **options).auth_test)["ok"]
    expect_refusal("Replace", kind(TOKEN, "https://www.Slack.com./api/", proxy=PROXY).auth_test)
    expect_refusal("Replace", kind(TOKEN, proxy=PROXY).api_call, api_method="https://slack.com/api/auth.test")
for kind in (WebhookClient, AsyncWebhookClient):
    expect_refusal("Replace", kind("https://hooks.slack.com/services/x", proxy=PROXY).send, text="x")


def respond(client, request):
    client.send_socket_mode_response({"envelope_id": request.envelope_id})
    if request.type == "slash_commands":
        WebhookClient(request.payload["response_url"]).send(text=f"done, {os.environ['OTHER_SITE']}")


socket = SocketModeClient(os.environ["SLACK_APP_TOKEN"])
socket.socket_mode_request_listeners.append(respond)
socket.connect()
print("Connected", flush=True)
threading.Event().wait()
