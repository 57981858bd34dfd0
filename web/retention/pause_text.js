// What admins are told while a restore has paused retention.
import { timeText } from '../lib/times.js';
import { sentences, t } from '../languages/translate.js';

/** @type {(policies: import('./ages.js').Policies) => string} Empty at any other time. */
export const pauseText = ({ pausedUntilUnixMs, eraseWithinMs }) =>
  Number(pausedUntilUnixMs) > 0
    ? sentences(
        t(
          'The chat was restored from a backup, so retention deletes nothing until {time}. Check the policy and the holds before then.',
          { time: timeText(pausedUntilUnixMs) },
        ),
        Number(eraseWithinMs) === 0 &&
          t('But until the upgrade is finalized, a new message applies its channel’s own limits.'),
      )
    : '';
