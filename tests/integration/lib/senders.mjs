// Stock programs that post to an incoming webhook. Each takes the hook's URL, and rejects if the program reports an error.
import { execFile } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { IncomingWebhook } from '@slack/webhook';
import { Hopeless, Process, freePorts, until } from './cluster.mjs';
import { exchange } from './http.mjs';

const env = { no_proxy: '127.0.0.1', NO_PROXY: '127.0.0.1' };
const run = async (program, ...args) =>
  (await promisify(execFile)(program, args, { env: { ...process.env, ...env } })).stdout;

export const curl = (url, ...args) => run('curl', '-sS', '--fail-with-body', ...args, url);

export const slackWebhook = (url, message) => new IncomingWebhook(url).send(message);

// Resolves to the status and the body of the response.
export const slackSdk = (url, message) =>
  run(
    'python3',
    '-c',
    `
import json, sys
from slack_sdk.webhook import WebhookClient
response = WebhookClient(sys.argv[1]).send(**json.loads(sys.argv[2]))
print(response.status_code, response.body, end="")`,
    url,
    JSON.stringify(message),
  );

// Its Mattermost service posts Slack's format to /hooks/TOKEN, and its JSON service a format of its own.
export function apprise(url, title, body) {
  const { host, pathname } = new URL(url);
  return run(
    'apprise',
    '-t',
    title,
    '-b',
    body,
    `mmost://${host}/${pathname.split('/').pop()}`,
    `json://${host}${pathname}`,
  );
}

// Starts Alertmanager with one receiver of each kind. Resolves to {alert(alerts), stop()}.
export async function startAlertmanager({ slackUrl, webhookUrl }) {
  const dir = mkdtempSync(join(tmpdir(), 'raftogram-alertmanager-'));
  const http = `127.0.0.1:${(await freePorts(1))[0]}`;
  writeFileSync(
    join(dir, 'config.yml'),
    JSON.stringify({
      route: { receiver: 'chat', group_by: ['alertname'], group_wait: '0s', group_interval: '100ms' },
      receivers: [
        {
          name: 'chat',
          slack_configs: [{ api_url: slackUrl, send_resolved: true, text: '{{ .CommonAnnotations.summary }}' }],
          webhook_configs: [{ url: webhookUrl }],
        },
      ],
    }),
  );
  const daemon = new Process(
    'alertmanager',
    [
      `--config.file=${dir}/config.yml`,
      `--storage.path=${dir}`,
      `--web.listen-address=${http}`,
      '--web.external-url=http://alerts.example.com',
      '--cluster.listen-address=',
    ],
    { program: 'prometheus-alertmanager', env },
  );
  return {
    alert: (alerts) =>
      until('Alertmanager to accept the alerts', async () => {
        if (!daemon.isRunning) throw new Hopeless(daemon.stderr);
        const options = {
          method: 'POST',
          headers: { 'content-type': 'application/json' },
          body: JSON.stringify(alerts),
        };
        return (await exchange({ http }, '/api/v2/alerts', options)).status === 200;
      }),
    async stop() {
      await daemon.stop();
      rmSync(dir, { recursive: true });
    },
  };
}
