// What admins are told while a restore has paused retention.
import { timeText } from '../lib/times.js';
import { t } from '../languages/translate.js';

/** @type {(policies: import('./ages.js').Policies) => string} Empty at any other time. */
export const pauseText = ({ pausedUntilUnixMs }) =>
  Number(pausedUntilUnixMs) > 0
    ? t(
        'The chat was restored from a backup, so retention deletes nothing until {time}. Check the policy and the holds before then.',
        {
          time: timeText(pausedUntilUnixMs),
        },
      )
    : '';
