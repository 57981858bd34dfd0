"""A Bolt app as it is written for Slack. Only its environment says where it runs."""

import os
import threading

from slack_bolt import App
from slack_bolt.adapter.socket_mode import SocketModeHandler

app = App(token=os.environ["SLACK_BOT_TOKEN"])


@app.event("app_mention")
def on_mention(event, client, say):
    if event["text"].endswith("upload"):
        client.files_upload_v2(channel=event["channel"], filename="report.txt", initial_comment="the report",
                               content=b"a=1&b=2\r\n" * 150000)
    elif event["text"].endswith("history"):
        pages = [page["messages"] for page in client.conversations_history(channel=event["channel"], limit=2)]
        lines = [message["text"] for page in pages for message in page if message["text"].startswith("line")]
        say(f"pages: {str(len(pages) > 2).lower()}, {' '.join(lines)}")
    else:
        say(text=f"hello <@{event['user']}>", thread_ts=event["ts"])


@app.event("message")
def on_message():
    pass


@app.command("/python")
def on_command(command, ack, respond):
    ack(f"working on {command['text']}")
    label = {"type": "plain_text", "text": "Ship"}
    button = {"type": "button", "action_id": "ship", "value": command["text"], "text": label}
    respond(response_type="in_channel", text="ship it?", blocks=[
        {"type": "section", "text": {"type": "mrkdwn", "text": "ship it?"}},
        {"type": "actions", "elements": [button]},
    ])


@app.action("ship")
def on_press(action, body, ack, client, respond):
    ack()
    client.chat_update(channel=body["channel"]["id"], ts=body["message"]["ts"], text="shipping", blocks=[])
    respond(replace_original=True, text=f"shipped {action['value']}")


SocketModeHandler(app, os.environ["SLACK_APP_TOKEN"]).connect()
print("connected", flush=True)
threading.Event().wait()
