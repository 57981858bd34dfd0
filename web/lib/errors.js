// Describes errors in words for people. Status codes and reasons are for programs, and are never shown.
import { isolate, language, sentences, t } from '../languages/translate.js';
import { timeText } from './times.js';

const UNKNOWN_OUTCOME = t('The server did not respond, so it may or may not have worked.');
const NOT_ALLOWED = t('You do not have permission.');
const LOGIN_ENDED = t('You are no longer logged in.');

/** @type {Record<string, string>} */
const BY_REASON = {
  NOT_CONNECTED: t('It needs a connection, and no server could be reached.'),
  TIMEOUT: UNKNOWN_OUTCOME,
  CONNECTION_LOST: UNKNOWN_OUTCOME,
  COMMIT_UNKNOWN: UNKNOWN_OUTCOME,
  NO_QUORUM: t('Too few servers are running.'),
  MEMBER_TOO_OLD: t('This works once an admin has finalized the upgrade of all servers.'),
  CURSOR_TRIMMED: t('The oldest messages are not there any more.'),
  CHANNEL_NOT_FOUND: t('There is no such channel.'),
  CHANNEL_DELETED: t('The channel was deleted.'),
  CHANNEL_ARCHIVED: t('The channel is archived.'),
  CHANNEL_ID_RESERVED: t('An earlier channel had this id. Choose another one.'),
  CHANNEL_IN_TRASH: t('A channel with this id is in the trash.'),
  CHANNEL_MOVED: t('The channel has been made private.'),
  CHANNEL_RESTRICTED: t('Only some people may do that in this channel.'),
  DEFAULT_CHANNEL: t('New people join this channel automatically. Remove it from the default channels first.'),
  JOINS_INCOMPLETE: t('Not all members of this channel are known yet. Choose them one by one.'),
  TRASH_FULL: t('You have too many channels in the trash. Ask an admin to delete some of them permanently.'),
  GROUP_NOT_FOUND: t('There is no such group.'),
  TOO_MANY_ADDITIONS: t('You have added one of these people to 50 conversations that they have not read yet.'),
  TOO_MANY_GROUPS: t('There are too many groups. Delete one first.'),
  TOO_MANY_SCHEDULED: t('You have 100 scheduled messages and reminders. Cancel one first.'),
  SCHEDULED_NOT_FOUND: t('It was sent, changed or cancelled in the meantime.'),
  GUEST_ENDED: t('Their last day as a guest has passed. Change it first.'),
  TOO_MANY_GUEST_CHANNELS: t('That guest is in too many channels. Remove them from some first.'),
  REMOVED_FROM_CHANNEL: t('You are no longer a member.'),
  MESSAGE_CHANGED: t('That message was changed in the meantime.'),
  TARGET_NOT_FOUND: t('That message is not there any more.'),
  COMMAND_NOT_FOUND: t('No app has this command any more.'),
  BUTTON_NOT_FOUND: t('That button is not there any more.'),
  BOT_UNAVAILABLE: t('Its bot is disabled.'),
  NOT_AUTHOR: t('Only its author may do that.'),
  FORBIDDEN: NOT_ALLOWED,
  PAYLOAD_TOO_LARGE: t('It is too long.'),
  FRAME_TOO_LARGE: t('It is too long.'),
  TOO_MANY_EDITS: t('That message cannot be edited again.'),
  TOO_MANY_REACTIONS: t('That message cannot take more reactions.'),
  OVERLOADED: t('The server is too busy. Try again in a moment.'),
  QUEUE_FULL: t('The server is too busy. Try again in a moment.'),
  DISK_FULL: t('The server has run out of storage. Tell an admin.'),
  CORRUPT: t('The server’s copy of it is damaged. Tell an admin.'),
  CLUSTER_CHANGED: t('The chat was restored from a backup, or set up anew.'),
  SEARCH_DISABLED: t('Search is turned off on this server.'),
  HOST_NOT_ALLOWED: t(
    'Webhooks may not send to this address. Ask whoever runs your servers to add its host and port to webhooks.allowed_hosts.',
  ),
  SECOND_FACTOR_REQUIRED: t('Your account needs a second factor first.'),
  PASSWORDS_DISABLED: t('Connect single sign-on first.'),
  OTHER_NAME: t('It was written under another name, before you logged in.'),
};

/** @type {Record<number, string>} by gRPC status or JSON-RPC code */
const BY_CODE = {
  1: t('It was cancelled.'),
  3: t('The server did not accept it.'),
  4: UNKNOWN_OUTCOME,
  5: t('It is not there any more.'),
  6: t('It exists already.'),
  7: NOT_ALLOWED,
  8: t('A limit was reached.'),
  10: UNKNOWN_OUTCOME,
  12: t('This works once the server is upgraded.'),
  14: t('The server is unavailable right now.'),
  16: LOGIN_ENDED,
  [-32601]: t('This works once the server is upgraded.'),
};

// With these, a node's message says which field or limit is meant.
const DETAILED_CODES = [undefined, 3, 5, 6, 8, 9, 11];
const CODE_IN_TEXT =
  /[A-Z]{2,}_[A-Z]{2,}|\b(?:UNAVAILABLE|UNAUTHENTICATED|UNIMPLEMENTED|INTERNAL|ABORTED|CANCELLED|UNKNOWN)\b|^[A-Z]+$/;

/**
 * Whether a NO_QUORUM is due to the nodes' clocks. An upload's error has the metadata as Connect names it.
 * @param {{data?: Record<string, unknown>}} error
 */
export const isOfClocks = ({ data }) => Boolean(data?.clocksDiffer ?? data?.clocks_differ);

/** @type {(message: string) => string} The messages of a node or a browser may lack a capital and a period. */
export const asSentence = (message) =>
  message &&
  isolate(
    /[\p{Sentence_Terminal}…]\p{Cf}*$/u.test(message)
      ? message
      : `${message.replace(/^[a-z](?=[a-z’']*[ ,:])/, (first) => first.toUpperCase())}.`,
  );

/** @type {(summary: string, message: string) => string} A node's messages are in English. */
export const withNodeMessage = (summary, message) => sentences(language !== 'en' && summary, asSentence(message));

/** @param {string} message the only place where a node tells which allowance is used up, and for how long */
function explainAllowance(message) {
  const waitS = Number(/ in (\d+) s$/.exec(message)?.[1]);
  const minute = Math.ceil((Date.now() / 1000 + waitS) / 60);
  return sentences(
    message.includes('channels_per_day')
      ? t('You have reached your daily limit for starting conversations and adding people.')
      : t('You have reached your daily limit for messages and changes.'),
    waitS > 0 && t('You can continue after {time}.', { time: timeText(`${minute * 60000}`) }),
  );
}

/**
 * Returns whole sentences. They may follow one that says what has failed.
 * A plain Error has a message for people. That of an exception, such as a TypeError or a DOMException, is never shown.
 * @param {{name?: string, reason?: string, code?: number, message?: string, data?: Record<string, unknown>}} error
 */
export function explain({ name = Error.name, reason = '', code, message = '', data }) {
  if (name !== Error.name && !data) return t('Something went wrong.'); // the client's errors have `data`
  if (isOfClocks({ data })) return t('The servers’ clocks differ. Try again later, or tell an admin.');
  if (Object.hasOwn(BY_REASON, reason)) return BY_REASON[reason];
  if (reason === 'RATE_LIMITED' && message.includes('_per_day')) return explainAllowance(message);
  if (message.includes('send_unix_ms')) return t('Its time has passed.');
  const summary = BY_CODE[code ?? 0] ?? t('Something went wrong.');
  if (!message || !DETAILED_CODES.includes(code) || CODE_IN_TEXT.test(message)) return summary;
  return code === undefined ? asSentence(message) : t(`|${reason}`) || withNodeMessage(summary, message); // not translated: scripts/languages/reasons.mjs
}

/**
 * Explains a write that has failed. If it may have been stored, nothing claims that it was not.
 * @param {string} failure says what has not happened
 * @param {{reason?: string, code?: number, message?: string, outcomeUnknown?: boolean}} error
 */
export const explainWrite = (failure, error, reason = explain(error)) =>
  sentences(
    error.outcomeUnknown ? !reason.includes(UNKNOWN_OUTCOME) && t('It may or may not have worked.') : failure,
    reason,
  );

/**
 * For a write that is repeated until a node takes or refuses it.
 * @type {(failure: string, reason: string, isInDoubt?: boolean) => string}
 */
export const explainRefusal = (failure, reason, isInDoubt) =>
  sentences(failure, reason, isInDoubt && t('An earlier attempt may have worked, though.'));
