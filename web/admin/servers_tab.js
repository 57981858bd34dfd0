// The admin's view of the cluster: which servers are running, and what that means for the team.
import { backupsSection } from '../backups/backups_section.js';
import { make, setText } from '../lib/dom.js';
import { button } from '../lib/forms.js';
import { section } from '../lib/tabbed_dialog.js';

/** @param {import('../cluster/cluster_health.js').Server} server */
function rowOf({ nodeId, isDown, isVoter, isReplica }) {
  const note = isVoter ? null : make('small', {}, isReplica ? 'An extra copy; chat does not depend on it' : 'Being added; chat does not depend on it yet');
  return make('li', {}, make('div', { class: 'row-text' }, nodeId, note),
    make('span', { class: `tag ${isDown ? 'is-bad' : 'is-good'}` }, isDown ? 'Not responding' : 'Running'));
}

/** @param {import('./admin_account.js').Admin} admin */
export function serversTab(admin) {
  const { health, showCluster } = admin;
  const summary = make('p', { id: 'servers-summary', role: 'status' });
  const list = make('ul', { class: 'rows', id: 'server-list' });
  const backups = backupsSection(admin);
  const render = () => {
    backups.render(health.backups);
    setText(summary, health.current?.text ?? 'Waiting for the server to respond…');
    summary.className = health.current?.sign ? 'part-news' : 'part-note';
    list.replaceChildren(...health.current?.servers.map(rowOf) ?? []);
  };
  const follow = () => (list.isConnected ? render() : health.removeEventListener('change', follow));
  health.addEventListener('change', follow);
  render();
  health.poll();
  return [section('Your servers', '', summary, make('div', { class: 'token-list' }, list), button('Technical details', showCluster)), backups.element];
}
