// The switch that turns notifications on in this browser, and the levels that a conversation can have.
import { part, setText } from '../lib/dom.js';
import { memory } from '../lib/memory.js';
import { watch } from '../store/effects.js';
import { tab } from '../store/state.js';
import { t } from '../languages/translate.js';

export const LEVELS = {
  all: { label: t('All messages'), note: t('Whatever arrives while you are away') },
  mentions: { label: t('Only mentions'), note: t('Your name, @here and @channel') },
  none: { label: t('Nothing|to be notified of'), note: t('Mutes the channel') },
};

/** @typedef {keyof typeof LEVELS} Level */

export const BLOCKED = t('This browser blocks notifications from this site. Allow them in its site settings.');

export const areNoticesOn = () => memory.wantsNotices && window.Notification?.permission === 'granted';

/**
 * Every direct message counts as a mention.
 * @param {{channelId: string, isDirect: boolean}} channel
 * @returns {Level}
 */
export const levelIn = ({ channelId, isDirect }) =>
  isDirect && !memory.isMuted(channelId) ? 'all' : memory.noticeLevelIn(channelId);

export class NoticeSettings {
  constructor() {
    part('notify-button').hidden = !('Notification' in window);
    part('notify-button').addEventListener('click', () => this.turn(!areNoticesOn()));
    // The browser's permission may change at any time.
    watch(
      () => [areNoticesOn(), tab.polls],
      ([isOn]) => part('notify-button').setAttribute('aria-pressed', String(isOn)),
    );
  }

  /** @param {boolean} wants */
  async turn(wants) {
    const isAllowed = !wants || (await Notification.requestPermission()) === 'granted';
    memory.wantsNotices = wants && isAllowed;
    setText(part('notify-note'), isAllowed ? '' : BLOCKED);
  }
}
