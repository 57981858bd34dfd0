// The admin's first section: what needs them now, each with a link to where it is dealt with.
import { activitySection } from './activity_chart.js';
import { whenConnected } from '../lib/connection.js';
import { make, setText } from '../lib/dom.js';
import { CALL_OPTIONS, describe } from '../lib/forms.js';
import {
  NO_RESPONSE,
  checkBackups,
  checkCertificates,
  checkMail,
  checkProvisioning,
  checkServers,
  checkUpgrade,
} from './overview_checks.js';
import { offerPreviews } from '../link_previews/preview_setting.js';
import { mail } from '../mail/mail.js';
import { checkLeavers } from './overview_leavers.js';
import { pauseText } from '../retention/pause_text.js';
import { afterChange, isEqual } from '../store/effects.js';
import { tab } from '../store/state.js';
import { sentences, t, tn } from '../languages/translate.js';

/** @typedef {import('./overview_checks.js').Finding} Finding */

/** @type {Record<Finding['state'], [label: string, look: string]>} */
const TAGS = {
  urgent: [t('Needs attention'), 'is-bad'],
  unknown: [t('Not checked'), 'is-waiting'],
  partial: [t('Partly checked'), ''],
  off: [t('Not in use'), ''],
  paused: [t('Paused|retention'), 'is-waiting'],
  good: [t('Fine|the result of a check'), 'is-good'],
};

/** @type {Finding} */
const NOT_ALLOWED = { state: 'unknown', texts: [t('You do not have permission.')] };

/** @type {(error: unknown) => Finding} */
const failure = (error) => ({ state: 'unknown', texts: [sentences(t('This could not be checked.'), describe(error))] });

class Checks {
  summary = make('p', { id: 'checks-summary', role: 'status' });
  list = make('ul', { id: 'checks' });

  /**
   * @param {string} id
   * @param {string} title
   * @param {string} sectionId where it leads
   * @returns {(finding: Finding) => void}
   */
  add(id, title, sectionId) {
    const [tag, body] = [make('span'), make('div')];
    const link = make('a', { class: 'text-button', href: `#/admin/${sectionId}` }, title);
    const row = make('li', { id: `check-${id}` }, make('div', { class: 'check-head' }, link, tag), body);
    this.list.append(row);
    /** @type {Finding | undefined} */
    let shown;
    /** @param {Finding} finding */
    const report = (finding) => {
      const { state, texts, extras } = finding;
      if (!extras && isEqual(finding, shown)) return; // a poll must not take a selection away
      shown = finding;
      if (state === 'urgent' && row.dataset.state !== state)
        this.list.querySelector('li[data-state]:not([data-state=urgent])')?.before(row);
      row.dataset.state = state;
      tag.className = `tag ${TAGS[state][1]}`;
      setText(tag, TAGS[state][0]);
      body.replaceChildren(...texts.map((text) => make('p', {}, text)), ...(extras ?? []));
      this.#summarize();
    };
    report(NO_RESPONSE);
    return report;
  }

  #summarize() {
    const count = this.list.querySelectorAll('[data-state=urgent]').length;
    const isPartial = this.list.querySelector('[data-state=unknown], [data-state=partial]');
    const quiet = isPartial ? t('Nothing was found, but not everything was checked.') : t('Nothing needs you now.');
    setText(this.summary, count > 0 ? tn('{count} thing needs you.', '{count} things need you.', count) : quiet);
  }
}

/** @param {import('./admin_account.js').Admin} admin */
export function overviewTab({ client, allows, health }) {
  const checks = new Checks();
  const polled = [
    { report: checks.add('servers', t('Servers'), 'servers'), check: checkServers },
    { report: checks.add('backups', t('Backups'), 'servers'), check: checkBackups },
    { report: checks.add('certificates', t('Certificates'), 'servers'), check: checkCertificates },
    { report: checks.add('upgrade', t('Upgrade|noun'), 'servers'), check: checkUpgrade },
  ];
  const render = () => polled.forEach(({ report, check }) => report(allows('status') ? check(tab) : NOT_ALLOWED));
  const stop = afterChange(
    () => [tab.health, tab.nodes, tab.isUpgradeUnfinished],
    () => (checks.list.isConnected ? render() : stop()),
  );
  render();
  health.poll();
  if (allows('users')) {
    const leavers = checks.add('leavers', t('People who have left'), 'people');
    whenConnected(null, () => checkLeavers(client, leavers, () => checks.list.isConnected)).catch((error) =>
      leavers(failure(error)),
    );
    const provisioning = checks.add('provisioning', t('Provisioning'), 'provisioning');
    whenConnected(null, () => client.call('GetProvisioningStatus', {}, CALL_OPTIONS))
      .then((status) => checkProvisioning(status, Date.now()), failure)
      .then(provisioning);
    whenConnected(null, () => client.call('GetRetentionPolicy', {}, CALL_OPTIONS))
      .then(pauseText, () => '')
      .then((text) => text && checks.add('retention', t('Retention'), 'retention')({ state: 'paused', texts: [text] }));
    whenConnected(null, () => client.call('GetOrganization', {}, CALL_OPTIONS)).then(
      ({ hasLinkPreviews }) =>
        hasLinkPreviews ?? offerPreviews(client, checks.add('link-previews', t('Link previews'), 'organization')),
      () => {}, // the next visit offers them
    );
    if (mail.isOn)
      whenConnected(null, () => client.call('GetMailStatus', {}, CALL_OPTIONS))
        .then((status) => checkMail(status, Date.now()), failure)
        .then(checks.add('mail', t('Mail|noun'), 'mail'));
  }
  return [
    make('section', { class: 'part' }, checks.summary, checks.list),
    allows('users') ? activitySection(client) : null,
  ];
}
