// The admin's view of the cluster: which servers are running, and what that means for the team.
import { backupsSection } from '../backups/backups_section.js';
import { certificateHealthOf, clusterBackupsOf, otherWarningsOf, releasesOf, silenceOf } from './node_health.js';
import { make, setText } from '../lib/dom.js';
import { button } from '../lib/forms.js';
import { section } from '../lib/tabbed_dialog.js';
import { afterChange } from '../store/effects.js';
import { session, tab } from '../store/state.js';
import { upgradeSection } from './upgrade_section.js';
import { t } from '../languages/translate.js';

/** @param {import('../cluster/cluster_health.js').Server} server */
function rowOf({ nodeId, isDown, isVoter, isReplica }) {
  const note = isVoter
    ? null
    : make(
        'small',
        {},
        isReplica ? t('An extra copy; chat does not depend on it') : t('Being added; chat does not depend on it yet'),
      );
  return make(
    'li',
    {},
    make('div', { class: 'row-text' }, nodeId, note),
    make('span', { class: `tag ${isDown ? 'is-bad' : 'is-good'}` }, isDown ? t('Not responding') : t('Running|server')),
  );
}

/** @param {string} text */
const newsOf = (text) => make('p', { class: 'part-news' }, text);

/** @param {import('./admin_account.js').Admin} admin */
export function serversTab(admin) {
  const { health, showCluster } = admin;
  const summary = make('p', { id: 'servers-summary', role: 'status' });
  const list = make('ul', { class: 'rows', id: 'server-list' });
  const warnings = make('div', { id: 'servers-warnings' });
  const certificates = make('div', { id: 'certificates' });
  const backups = backupsSection(admin);
  const upgrade = upgradeSection(admin);
  const render = () => {
    upgrade.render(tab.isUpgradeUnfinished);
    const { nodes } = tab;
    backups.render(nodes && clusterBackupsOf(nodes));
    setText(summary, tab.health?.text ?? t('Waiting for the server to respond…'));
    summary.className = tab.health?.sign ? 'part-news' : 'part-note';
    list.replaceChildren(...(tab.health?.servers.map(rowOf) ?? []));
    const news = nodes ? [otherWarningsOf, releasesOf, silenceOf].flatMap((textsOf) => textsOf(nodes)) : [];
    warnings.replaceChildren(...news.map(newsOf));
    const { problems = [], texts = [summary.textContent] } = nodes ? certificateHealthOf(nodes) : {};
    certificates.replaceChildren(
      ...problems.map(newsOf),
      make('p', { class: 'part-note has-lines' }, texts.join('\n')),
    );
  };
  const stop = afterChange(
    () => [tab.health, tab.nodes, tab.isUpgradeUnfinished, session.identity],
    () => (list.isConnected ? render() : stop()),
  );
  render();
  health.poll();
  return [
    upgrade.element,
    section(
      t('Your servers'),
      '',
      summary,
      warnings,
      make('div', { class: 'token-list' }, list),
      button(t('Technical details'), showCluster),
    ),
    backups.element,
    section(t('Certificates'), '', certificates),
  ];
}
