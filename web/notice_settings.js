// The switch that turns notifications on in this browser, and the dialog with the level of the open channel.
import { make, part, setText } from './dom.js';
import { button } from './forms.js';
import { memory } from './memory.js';
import { onDemand } from './on_demand.js';

const withDialogs = onDemand(() => import('./conversation_dialogs.js'));

const LEVELS = {
  all: { label: 'All messages', icon: 'bell', note: 'Whatever arrives while you are away' },
  mentions: { label: 'Only mentions', icon: 'at', note: 'Your name, @here and @channel' },
  none: { label: 'Nothing', icon: 'mute', note: 'Mutes the channel' },
};

/** @typedef {keyof typeof LEVELS} Level */

const BLOCKED = 'This browser blocks notifications from this site. Allow them in its site settings.';

export class NoticeSettings {
  #notices;
  #onChange;
  /** @type {{channelId: string, isDirect: boolean} | undefined} */
  #channel;

  /** @param {{notices: {isOn: boolean}, onChange: () => void}} options */
  constructor({ notices, onChange }) {
    this.#notices = notices;
    this.#onChange = onChange;
    part('notify-button').hidden = !('Notification' in window);
    part('notify-button').addEventListener('click', () => this.#turn(!notices.isOn));
    part('mute-button').addEventListener('click', () => withDialogs((dialogs) => this.#channel && this.#open(dialogs, this.#channel)));
  }

  /** @param {{channelId: string, isDirect: boolean} | undefined} channel the open one */
  show(channel) {
    this.#channel = channel;
    part('notify-button').setAttribute('aria-pressed', String(this.#notices.isOn));
    const opener = part('mute-button');
    opener.hidden = !channel;
    if (!channel) return;
    const { label, icon } = LEVELS[this.#levelIn(channel)];
    opener.title = `Notifications here: ${label.toLowerCase()}`;
    opener.setAttribute('aria-label', opener.title);
    opener.querySelector('use')?.setAttribute('href', `#icon-${icon}`);
  }

  /**
   * Every direct message counts as a mention.
   * @param {{channelId: string, isDirect: boolean}} channel
   * @returns {Level}
   */
  #levelIn({ channelId, isDirect }) { return isDirect && !memory.isMuted(channelId) ? 'all' : memory.noticeLevelIn(channelId); }

  /** @param {boolean} wants */
  async #turn(wants) {
    const isAllowed = !wants || await Notification.requestPermission() === 'granted';
    memory.wantsNotices = wants && isAllowed;
    setText(part('notify-note'), isAllowed ? '' : BLOCKED);
    this.#onChange();
  }

  /**
   * @param {typeof import('./conversation_dialogs.js')} dialogs
   * @param {{channelId: string, isDirect: boolean}} channel
   */
  #open({ openDialog }, channel) {
    const { channelId, isDirect } = channel;
    const choices = Object.entries(LEVELS).filter(([level]) => !isDirect || level !== 'mentions').map(([level, { label, note }]) => {
      const radio = make('input', { type: 'radio', name: 'notice-level', value: level, checked: level === this.#levelIn(channel) ? '' : null });
      radio.addEventListener('change', () => {
        memory.setNoticeLevelIn(channelId, level);
        this.#onChange();
      });
      return make('label', {}, radio, make('span', { class: 'row-text' }, label, make('small', {}, note)));
    });
    const quiet = make('input', { type: 'checkbox', checked: memory.noticeLevel === 'mentions' ? '' : null });
    quiet.addEventListener('change', () => {
      memory.noticeLevel = quiet.checked ? 'mentions' : 'all';
      for (const { firstChild: radio } of choices) radio.checked = radio.value === this.#levelIn(channel);
      this.#onChange();
    });
    const dialog = openDialog('notices-dialog', 'Notifications', this.#offNote(),
      make('fieldset', { class: 'levels' }, make('legend', {}, 'In this conversation'), ...choices),
      make('label', { class: 'check' }, quiet, 'Only mentions in channels without a setting'));
    /** @type {HTMLElement | null} */ (dialog.querySelector(':checked'))?.focus();
  }

  #offNote() {
    if (this.#notices.isOn) return null;
    if (!('Notification' in window)) return make('p', { class: 'notice-off' }, 'This browser cannot show notifications from this site.');
    const text = make('span', { role: 'status' }, 'Notifications are off in this browser.');
    return make('p', { class: 'notice-off' }, text, button('Turn on', async () => {
      await this.#turn(true);
      setText(text, this.#notices.isOn ? 'Notifications are on.' : BLOCKED);
    }, 'text-button'));
  }
}
