// The notification level in a conversation's details.
import { make, setText } from '../lib/dom.js';
import { button } from '../lib/forms.js';
import { memory } from '../lib/memory.js';
import { BLOCKED, LEVELS, areNoticesOn, levelIn } from './notice_settings.js';
import { t } from '../languages/translate.js';

/** @param {() => Promise<void>} turnOn */
function offNote(turnOn) {
  if (areNoticesOn()) return null;
  if (!('Notification' in window))
    return make('p', { class: 'notice-off' }, t('This browser cannot show notifications from this site.'));
  const text = make('span', { role: 'status' }, t('Notifications are off in this browser.'));
  return make(
    'p',
    { class: 'notice-off' },
    text,
    button(
      t('Turn on'),
      async () => {
        await turnOn();
        setText(text, areNoticesOn() ? t('Notifications are on.') : BLOCKED);
      },
      'text-button',
    ),
  );
}

/** @type {(details: import('./details.js').Details, channel: import('./details.js').Channel) => import('./details_panel.js').View} */
export function noticesTab({ parts: { attention, noticeSettings } }, channel) {
  const { channelId, isDirect } = channel;
  const choices = Object.entries(LEVELS)
    .filter(([level]) => !isDirect || level !== 'mentions')
    .map(([level, { label, note }]) => {
      const radio = make('input', { type: 'radio', name: 'notice-level', value: level });
      radio.addEventListener('change', () => attention.setLevel(channelId, level));
      const effect = level === 'none' && memory.pushUserId ? t('Mutes the channel, except for your name') : note;
      return make('label', {}, radio, make('span', { class: 'row-text' }, label, make('small', {}, effect)));
    });
  const quiet = make('input', { type: 'checkbox', checked: memory.noticeLevel === 'mentions' ? '' : null });
  quiet.addEventListener('change', () => {
    memory.noticeLevel = quiet.checked ? 'mentions' : 'all';
  });
  const content = [
    offNote(() => noticeSettings.turn(true)),
    make('fieldset', { class: 'levels' }, make('legend', {}, t('Notify me of')), ...choices),
    memory.accountLevels
      ? make('p', { class: 'part-note' }, t('This applies on all your devices.'))
      : make('label', { class: 'check' }, quiet, t('Only mentions in channels without a setting')),
  ];
  return {
    content,
    follow() {
      for (const { firstChild: radio } of choices) radio.checked = radio.value === levelIn(channel);
    },
  };
}
