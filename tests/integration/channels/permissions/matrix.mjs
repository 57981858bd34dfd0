// Makes every call of the matrix, and converts the results to and from text.
import { Refusal, outcomeOf } from '../../lib/accounts.mjs';
import { CALLERS } from './callers.mjs';
import { CALLS, NO_EFFECT, OK, methodOf } from './calls.mjs';
import { KINDS, kindsOf, makeChannel } from './channels.mjs';

const NOT_TRIED = 'not tried';
// An outcome that is missing here is written in full.
const CODES = {
  [OK]: '+',
  [NO_EFFECT]: '0',
  [NOT_TRIED]: '_',
  'NOT_FOUND CHANNEL_NOT_FOUND': '.',
  'PERMISSION_DENIED FORBIDDEN': 'F',
  'ALREADY_EXISTS CHANNEL_ID_RESERVED': 'res',
  'ALREADY_EXISTS CHANNEL_IN_TRASH': 'tra',
  'FAILED_PRECONDITION ACCOUNTS_DISABLED': 'dis',
  'FAILED_PRECONDITION AUTH_REQUIRED': 'log',
  'FAILED_PRECONDITION CANNOT_READ': 'cnr',
  'FAILED_PRECONDITION CHANNEL_ARCHIVED': 'A',
  'FAILED_PRECONDITION DEFAULT_CHANNEL': 'def',
  'FAILED_PRECONDITION DIRECT_CHANNEL': 'D',
  'FAILED_PRECONDITION HOOK_NOT_PAUSED': 'hnp',
  'FAILED_PRECONDITION NOT_PRIVATE': 'npr',
  'FAILED_PRECONDITION NOT_PUBLIC': 'npu',
  'FAILED_PRECONDITION NOT_STREAMING': 'nst',
  'FAILED_PRECONDITION NOT_AN_ASSISTANT': 'nas',
  'FAILED_PRECONDITION CALL_ENDED': 'ce',
  'NOT_FOUND BUTTON_NOT_FOUND': 'b',
  'NOT_FOUND SHORTCUT_NOT_FOUND': 'sc',
  'NOT_FOUND CHANNEL_MOVED': 'M',
  'NOT_FOUND COMMAND_NOT_FOUND': 'c',
  'NOT_FOUND FILE_NOT_FOUND': 'f',
  'NOT_FOUND HOOK_NOT_FOUND': 'h',
  'NOT_FOUND TARGET_NOT_FOUND': 't',
  'PERMISSION_DENIED AUTHOR_MISMATCH': 'mis',
  'PERMISSION_DENIED CHANNEL_RESTRICTED': 'R',
  'PERMISSION_DENIED HOST_NOT_ALLOWED': 'url',
  'PERMISSION_DENIED NOT_AUTHOR': 'aut',
};

async function runCalls(session, kind) {
  const outcomes = {};
  let channel;
  // Deleting keeps the session below the quotas. The call itself may have deleted the channel.
  async function discard() {
    for (const channelId of new Set(channel && [channel.channelId, channel.currentId]))
      await outcomeOf(session.byAdmin('DeleteChannel', { channelId }));
    channel = undefined;
  }
  for (const [name, { run, contents, spoils }] of Object.entries(CALLS)) {
    // A channel with a file is also a busy one.
    if (Boolean(channel?.contents) !== Boolean(contents)) await discard();
    channel ??= await makeChannel(session, kind, contents);
    outcomes[name] = await run(session, channel, methodOf(name)).then(
      (hasEffect) => (hasEffect === false ? NO_EFFECT : OK),
      (error) => (error instanceof Refusal ? error.outcome : Promise.reject(error)),
    );
    if (channel.isSpoiled || (spoils && outcomes[name] === OK)) await discard();
  }
  await discard();
  return outcomes;
}

// Resolves to the session's outcomes, by kind and call.
export async function runColumn(session) {
  const column = {};
  for (const [name, kind] of kindsOf(session)) {
    column[name] = await runCalls(session, kind).catch((cause) =>
      Promise.reject(new Error(`${session.id}, ${name}: ${cause.message}`, { cause })),
    );
  }
  return column;
}

// `columns` has the result of runColumn() for each caller.
export function format(columns) {
  const callers = Object.keys(CALLERS);
  const line = (kind, call, cells) =>
    `${kind.padEnd(19)}${call.padEnd(28)}${cells.map((cell) => cell.padEnd(3)).join(' ')}`.trimEnd();
  const cell = (outcome = NOT_TRIED) => CODES[outcome] ?? outcome.replace(' ', ':');
  return [
    '# Written by permissions.test.mjs with RAFTOGRAM_RECORD=1. "busy": others than the creator have written.',
    '#',
    ...callers.map((name) => `# ${name.padEnd(4)}${CALLERS[name].about}`),
    '#',
    ...Object.entries(CODES).map(([outcome, code]) => `# ${code.padEnd(4)}${outcome}`),
    ...Object.keys(KINDS).flatMap((kind) => [
      '',
      line('#', '', callers),
      ...Object.keys(CALLS).map((call) =>
        line(
          kind,
          call,
          callers.map((caller) => cell(columns[caller][kind]?.[call])),
        ),
      ),
    ]),
    '',
  ].join('\n');
}

function parse(text) {
  const callers = Object.keys(CALLERS);
  const outcomes = new Map(Object.entries(CODES).map(([outcome, code]) => [code, outcome]));
  return new Map(
    text
      .split('\n')
      .filter((line) => /^\w/.test(line))
      .flatMap((line) => {
        const words = line.split(/ +/);
        return words
          .splice(-callers.length)
          .map((code, i) => [`${words.join(' ')}, by ${callers[i]}`, outcomes.get(code) ?? code]);
      }),
  );
}

// Returns a line for each cell in which two texts differ.
export function compare(actualText, recordedText) {
  const [actual, recorded] = [actualText, recordedText].map(parse);
  return [...new Set([...actual.keys(), ...recorded.keys()])]
    .filter((key) => actual.get(key) !== recorded.get(key))
    .map((key) => `${key}: ${actual.get(key)}; recorded: ${recorded.get(key)}`);
}
