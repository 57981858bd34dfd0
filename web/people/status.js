// A person's status and "do not disturb".
import { directory } from './directory.js';
import { actions } from '../store/actions.js';
import { locale, t } from '../languages/translate.js';

export const STATUS_BYTES_MAX = 256;
const ASK_MS = 3000;

export const endTime = new Intl.DateTimeFormat(locale, {
  month: 'short',
  day: 'numeric',
  hour: 'numeric',
  minute: '2-digit',
});

/**
 * Returns null if there is none, or it has ended since the account was loaded.
 * @param {string} userId
 */
export function statusOf(userId) {
  const user = directory.account(userId);
  const { isDeferred, args } = actions.get('status', userId) ?? {};
  /** @type {import('../raftogram.js').User['status']} */
  const status = isDeferred
    ? (args.text || args.isQuiet) && { isQuiet: false, untilUnixMs: '0', ...args }
    : user?.status;
  if (!status || user?.isDisabled) return null;
  const untilMs = Number(status.untilUnixMs);
  return untilMs === 0 || untilMs > Date.now() ? status : null;
}

/**
 * Returns '' for a status without an end.
 * @param {{untilUnixMs: string}} status
 */
export const untilText = ({ untilUnixMs }) =>
  Number(untilUnixMs) > 0 ? t('until {time}', { time: endTime.format(Number(untilUnixMs)) }) : '';

/**
 * Whether the user has turned on "do not disturb". It asks the cluster, because that may have happened on another
 * device and a hidden tab does not poll.
 * @param {string} userId
 */
export async function isQuiet(userId) {
  const { client } = directory;
  if (client?.hello?.hasAccounts) {
    const { users } = await client
      .call('GetUsers', { userIds: [userId] }, { timeoutMs: ASK_MS })
      .catch(() => ({ users: [] }));
    directory.learn(users);
  }
  return statusOf(userId)?.isQuiet ?? false;
}
