// Invites the user to turn notifications on: once, on opening a direct conversation or a channel that mentions them.
import { BLOCKED, areNoticesOn } from '../channels/notice_settings.js';
import { icon, make, part } from '../lib/dom.js';
import { button } from '../lib/forms.js';
import { memory } from '../lib/memory.js';
import { isSharedComputer } from '../offline/lease.js';
import { HOME_SCREEN, needsHomeScreen } from '../push/push.js';
import { watch } from '../store/effects.js';
import { tab } from '../store/state.js';
import { sentences, t } from '../languages/translate.js';

/** @param {import('../app.js').Parts} parts */
function invite({ noticeSettings, sidebar }) {
  const dismiss = () => {
    banner.remove();
    part('details-button').focus({ preventScroll: true });
  };
  const accept = button(
    t('Notify me'),
    async () => {
      dismiss();
      await noticeSettings.turn(true);
      if (Notification.permission === 'denied') sidebar.tell(BLOCKED);
      if (areNoticesOn())
        watch(
          (first) => first || tab.pushNote,
          (note) => sidebar.tell(sentences(t('Notifications are on.'), note)),
          '',
        );
    },
    'text-button',
  );
  const close = button('', dismiss, 'icon-button');
  close.setAttribute('aria-label', t('No, thanks'));
  close.append(icon('close'));
  const banner = make(
    'div',
    { class: 'banner is-hint', id: 'notice-invitation' },
    ...(needsHomeScreen()
      ? [make('span', {}, HOME_SCREEN)]
      : [make('span', {}, t('Know when somebody writes to you.')), accept]),
    close,
  );
  part('preview').before(banner);
}

/** @param {import('../app.js').Parts} parts */
export function startInvitation(parts) {
  watch(
    () => tab.isSwept && !tab.isLocked && !areNoticesOn() && parts.channels.open?.channelId,
    (channelId) => {
      document.getElementById('notice-invitation')?.remove();
      const { isDirect, mentions } = parts.channels.get(channelId) ?? {};
      const isUndecided =
        needsHomeScreen() || (window.isSecureContext && window.Notification?.permission === 'default');
      if (!isUndecided || memory.wasInvited || isSharedComputer() || !(isDirect || mentions > 0)) return;
      memory.wasInvited = true;
      invite(parts);
    },
  );
}
