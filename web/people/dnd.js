// The command /dnd, which turns "do not disturb" on for a while, or off.
import { QUEUED } from '../lib/connection.js';
import { endTime, statusOf } from './status.js';
import { actions } from '../store/actions.js';
import { sentences, t } from '../languages/translate.js';

const UNIT_MS = { m: 60000, h: 3600000, d: 86400000 };
const PART = /(\d{1,3}(?:\.\d+)?) ?(?:(m)(?:in(?:ute)?s?)?|(h)(?:(?:ou)?rs?)?|(d)(?:ays?)?) ?/g;

/** @param {string} typed such as "1h 30m". Returns 0 unless all of it is a duration. */
function durationOf(typed) {
  if (typed.replace(PART, '') !== '') return 0;
  let totalMs = 0;
  for (const [, count, ...units] of typed.matchAll(PART))
    totalMs += Number(count) * UNIT_MS[/** @type {keyof typeof UNIT_MS} */ (units.join(''))];
  return Math.round(totalMs);
}

/**
 * The status keeps its text. Both have one end, so that changes with it.
 * @param {string} rest what follows the command
 * @param {string} userId
 */
export async function runDnd(rest, userId) {
  const typed = rest.normalize('NFKC').toLowerCase().replace(/^for /, '');
  const { text = '', untilUnixMs: oldEnd = 0 } = statusOf(userId) ?? {};
  if (typed === 'off') {
    const isStored = await actions.submit('status', userId, text ? { text, untilUnixMs: oldEnd } : {});
    return isStored ? t('“Do not disturb” is off.') : QUEUED;
  }
  const durationMs = durationOf(typed);
  if (durationMs === 0) throw new Error(t('Say for how long, as in /dnd 30m or /dnd 2h, or type /dnd off.'));
  const untilUnixMs = Date.now() + durationMs;
  if (!(await actions.submit('status', userId, { text, isQuiet: true, untilUnixMs }))) return QUEUED;
  return sentences(
    t('Notifications are paused until {time}. “/dnd off” resumes them.', { time: endTime.format(untilUnixMs) }),
    text !== '' && t('Your status ends then too.'),
  );
}
