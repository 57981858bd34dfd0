// The words for pinning and saving a message.
import { t } from '../languages/translate.js';

/** @typedef {{isPinned?: boolean, isSaved?: boolean} | null} Flags null where a message cannot be pinned or saved */

/** @type {(flags: Flags, mayPin: boolean) => {pin: string | false | null, save: string | null}} */
export const flagActions = (flags, mayPin) => ({
  pin: flags && mayPin && (flags.isPinned ? t('Unpin') : t('Pin|verb')),
  save: flags && (flags.isSaved ? t('Remove from saved') : t('Save for later')),
});

/** @param {Flags} flags */
export const flagWords = (flags) => [
  flags?.isPinned && t('Pinned|message'),
  flags?.isSaved && t('Saved for later|message'),
];
