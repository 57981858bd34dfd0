// Which writes may be repeated: proto/ says it, and the manual, the server's handlers and raftogram.js agree.
import assert from 'node:assert/strict';
import { readFileSync, readdirSync } from 'node:fs';
import { test } from 'node:test';
import { connect } from '../../../web/raftogram.js';

const ROOT = new URL('../../../', import.meta.url);
const read = (path) => readFileSync(new URL(path, ROOT), 'utf8');
const filesBelow = (path) =>
  readdirSync(new URL(path, ROOT), { withFileTypes: true }).flatMap((entry) =>
    entry.isDirectory() ? filesBelow(`${path}${entry.name}/`) : [path + entry.name],
  );
const captures = (text, pattern) => [...text.matchAll(pattern)].map((match) => match[1]).sort();

const protos = [...filesBelow('proto/raftogram/'), 'proto/phalanx/kv.proto'].map(read).join('\n');
const UNARY = captures(protos, /rpc (\w+)\(\w+\) returns \(\w+\)/g);
const marked = (level) => captures(protos, new RegExp(`rpc (\\w+)[^;]*idempotency_level = ${level};`, 'g'));
const [READS, IDEMPOTENT] = [marked('NO_SIDE_EFFECTS'), marked('IDEMPOTENT')];
const CONDITIONAL = {
  AppendStream: { clientMessageId: 'i' },
  CreateChannel: { channelId: 'c' },
  CreatePrivateChannel: { requestId: 'r' },
  JoinCall: { requestId: 'r' },
  OpenHome: { clientMessageId: 'i' },
  PostToHook: { idempotencyKey: 'k' },
  PressButton: { clientMessageId: 'i' },
  RunCommand: { clientMessageId: 'i' },
  RunShortcut: { clientMessageId: 'i' },
  ScheduleMessage: { message: { clientMessageId: 'i' } },
  SendMessage: { clientMessageId: 'i' },
  SendMessages: { messages: [{ clientMessageId: 'i' }] },
  StartAssistantThread: { clientMessageId: 'i' },
  StopStream: { clientMessageId: 'i' },
  UseElement: { clientMessageId: 'i' },
  UseView: { clientMessageId: 'i' },
};

test('docs/reference/api.md allows a repeat with an id for exactly the writes that carry one', () => {
  const conditional = captures(read('docs/reference/api.md'), /^### (\w+)\n(?:(?!###).*\n)*?.*\| safe only if /gm);
  assert.deepEqual(
    conditional.filter((name) => UNARY.includes(name)),
    Object.keys(CONDITIONAL),
  );
});

test('the server proposes a command again only for these writes', () => {
  // A node repeats its own command, with the random id or token that it has drawn. A client's repeat would draw another.
  const ONLY_BY_A_NODE = [
    'CreateIncomingHook',
    'CreateOutgoingHook',
    'EraseUser',
    'MakeChannelPrivate',
    'Register',
    'RenewSession',
    'SetView',
    'StopMail',
  ];
  const ONLY_BY_A_CLIENT = ['FinalizeUpgrade']; // it is not forwarded, so a node that stops leading cannot repeat it
  const METHODS = {
    'handlers_erasure.c erase_prepare': ['EraseUser'],
    'handlers_files.c discard_prepare': ['DiscardUpload'],
    'handlers_hook_posts.c post': ['PostToHook'],
    'handlers_hooks.c prepare_creation': ['CreateIncomingHook', 'CreateOutgoingHook'],
    'handlers_import.c import_prepare': ['ImportUser'],
    'handlers_import_channel.c prepare_command': ['ImportChannel'],
    'handlers_import_messages.c messages_prepare': ['ImportMessages'],
    'handlers_interactions.c interactions_prepare': [
      'OpenHome',
      'PressButton',
      'RunCommand',
      'RunShortcut',
      'UseElement',
    ],
    'handlers_set.c plan': ['SetView'],
    'handlers_use.c plan': ['UseView'],
    'handlers_joins.c join_prepare': ['JoinChannel'],
    'handlers_joins.c leave_prepare': ['LeaveChannel'],
    'handlers_joins.c settings_prepare': ['SetChannelSettings'],
    'handlers_make_private.c submit': ['MakeChannelPrivate'],
    'handlers_threads.c follow_prepare': ['FollowThread'],
    'handlers_messenger.c messages_prepare_send': ['SendMessage', 'ScheduleMessage'],
    'handlers_messenger.c prepare_batch': ['SendMessages'],
    'handlers_notifications.c stop_prepare': ['StopMail'],
    'handlers_passwords.c take_session': ['Login', 'Register', 'RenewSession'],
    'handlers_preferences.c set_prepare': ['SetPreference'],
    'handlers_private.c prepare_creation': ['CreatePrivateChannel', 'OpenDirect'],
    'handlers_push.c prepare_change': ['GetPushKey', 'RegisterPush', 'UnregisterPush'],
    'handlers_unread.c mark_read_prepare': ['MarkRead'],
    'handlers_write.c check_fields': ['AppendStream', 'StopStream'],
    'handlers_write.c decline_prepare': ['DeclineCall'],
    'handlers_write.c join_prepare': ['JoinCall'],
    'handlers_write.c leave_prepare': ['LeaveCall'],
    'handlers_write.c start_prepare': ['StartAssistantThread'],
  };
  const repeated = filesBelow('node/')
    .filter((path) => /\/handlers_\w+\.c$/.test(path))
    .flatMap((path) =>
      read(path)
        .split('\n}\n')
        .filter((body) => /request\.may_repeat &?=(?! false;)/.test(body))
        .flatMap((body) => {
          const place = `${path.split('/').at(-1)} ${captures(body, /^\w[\w ]* \**(\w+)\([^;{]*\)\n\{/gm)}`;
          return METHODS[place] ?? [place];
        }),
    );
  const expected = [
    ...IDEMPOTENT,
    ...ONLY_BY_A_NODE,
    ...Object.keys(CONDITIONAL).filter((name) => name !== 'CreateChannel'),
  ];
  assert.deepEqual([...new Set(repeated)].sort(), expected.filter((name) => !ONLY_BY_A_CLIENT.includes(name)).sort());
});

/** Returns whether a call succeeds on a node that loses its first response. */
async function isRepeated(method, params) {
  let hasLost = false;
  class Socket {
    constructor() {
      setImmediate(() => this.#write({ method: 'hello', params: { hasQuorum: true } }));
    }
    #write(frame) {
      this.onmessage?.({ data: JSON.stringify(frame) });
    }
    send(frame) {
      setImmediate(
        hasLost ? () => this.#write({ id: JSON.parse(frame).id, result: {} }) : () => this.onclose({ code: 1006 }),
      );
      hasLost = true;
    }
    close() {}
  }
  const client = connect('node.invalid', { WebSocket: Socket, backoffMinMs: 1 });
  const error = await client.call(method, params, { retry: true }).then(
    () => null,
    (caught) => caught,
  );
  client.close();
  if (error) assert.deepEqual([error.reason, error.outcomeUnknown], ['CONNECTION_LOST', true]);
  return !error;
}

test('after a lost response, raftogram.js repeats only these, UpdateChannel and PurgeChannel', async () => {
  const results = await Promise.all(
    UNARY.map((method) => isRepeated(method, method === 'SendMessages' ? { messages: [{}] } : {})),
  );
  assert.deepEqual(
    UNARY.filter((_, i) => results[i]),
    [...READS, ...IDEMPOTENT, 'PurgeChannel', 'UpdateChannel'].sort(),
  );
  for (const [method, params] of Object.entries(CONDITIONAL)) assert.ok(await isRepeated(method, params), method);
  assert.ok(await isRepeated('SetView', { requestId: 'i' }));
});

test('a Login with a code is never repeated', async () => {
  assert.equal(await isRepeated('Login', { userId: 'ann', password: 'p', secondFactor: '123456' }), false);
});

test('a failed mail is not repeated, unlike other calls that are unavailable', async () => {
  const reasons = ['NO_QUORUM', 'MAIL_FAILED', 'NO_QUORUM'];
  class Socket {
    constructor() {
      this.#write({ method: 'hello', params: { hasQuorum: true } });
    }
    #write(frame) {
      setImmediate(() => this.onmessage?.({ data: JSON.stringify(frame) }));
    }
    send(frame) {
      const reason = reasons.shift();
      this.#write({
        id: JSON.parse(frame).id,
        ...(reason ? { error: { code: 14, message: 'no', data: { reason } } } : { result: {} }),
      });
    }
    close() {}
  }
  const client = connect('node.invalid', { WebSocket: Socket, backoffMinMs: 1 });
  await assert.rejects(
    client.call('TestMail', {}, { retry: true }).finally(() => client.close()),
    { reason: 'MAIL_FAILED' },
  );
  assert.equal(reasons.length, 1);
});

test('a read is not repeated while it may still wait', async () => {
  let count = 0;
  class Socket {
    constructor() {
      setImmediate(() => this.onmessage({ data: JSON.stringify({ method: 'hello', params: { hasQuorum: true } }) }));
    }
    send() {
      count += 1;
    }
    close() {}
  }
  const client = connect('node.invalid', { WebSocket: Socket, backoffMinMs: 1, attemptTimeoutMs: 10 });
  await new Promise((resolve) => {
    client.on('hello', resolve);
  });
  await assert.rejects(
    client
      .call('GetViews', { waitMs: 20000 }, { retry: true, signal: AbortSignal.timeout(200) })
      .finally(() => client.close()),
  );
  assert.equal(count, 1);
});
