// One embedded chat: connects, and creates the parts once a node has said who the user is. It runs in a scope.js.
import { Status, connect } from '../raftogram.js';
import { Outbox } from '../compose/outbox.js';
import { OutboxView } from '../compose/outbox_view.js';
import { forgetHiddenFiles, openFile, startAttachments } from '../files/attachments.js';
import { closeFileDialog, openFileDialog } from '../files/file_dialog.js';
import { cancelSaves, saveBlob, toggleSave } from '../files/file_saves.js';
import { part, setText } from '../lib/dom.js';
import { explain, explainRefusal } from '../lib/errors.js';
import { loadRest } from '../lib/rest.js';
import { isPlain } from '../lib/story.js';
import { decorate } from '../people/avatars.js';
import { directory } from '../people/directory.js';
import { People } from '../people/people.js';
import { afterChange, follow, signal } from '../store/effects.js';
import { session, tab } from '../store/state.js';
import { drawLayout } from './layout.js';
import { MessageBox } from './message_box.js';
import { MessageList } from './message_list.js';
import { startButtons, startRowActions } from './row_actions.js';
import { loadLocationRemover, memory, scope, useAccount } from './stand_ins.js';
import { sentences, t } from '../languages/translate.js';

const { base, channelId } = scope;
const OUTAGE_AFTER_MS = 1500; // a shorter one is not shown
const RESTART_MS = 10000; // after an unexpected end of the subscription
const NOT_A_MEMBER = t('You are not a member of this conversation, or it was deleted.');
const BLOCKED = t('You can no longer use this chat.');

// Why the chat cannot be used: by the page or the login, which may pass, and by the channel.
const refusal = signal('');
const absence = signal('');
const outage = signal(''); // 'lost' or 'quorum', as in cluster/cluster_state.js

scope.parts = {
  avatars: () => ({ decorate }),
  file_dialog: () => ({ closeFileDialog, openFileDialog }),
  file_saves: () => ({ cancelSaves, saveBlob, toggleSave }),
  image_viewer: () => ({
    /** @type {(box: Element, file: import('../raftogram.js').StoredFile) => void} */
    openViewer: (_, file) => openFile(file),
    closeViewer() {},
    isInAlbum: () => false,
  }),
};

/** @param {string} token Returns whom a JWT names, without checking it. Any other token stands for itself. */
function holderOf(token) {
  try {
    const { iss, sub } = JSON.parse(atob(token.split('.')[1].replaceAll('-', '+').replaceAll('_', '/')));
    return JSON.stringify([iss, sub]);
  } catch {
    return token;
  }
}

/** @param {string} path */
const isReadable = (path) => fetch(new URL(path, base), { method: 'HEAD' }).then(Boolean, () => false);

// A browser does not say why a WebSocket has failed. Any page may read embed.js, but only a listed one the rest.
async function checkOrigin() {
  if (!(await isReadable('embed.js')) || (await isReadable('livez')) || !(await isReadable('embed.js'))) return;
  if (!client.hello)
    refusal.value = t('This site may not show the chat. Its admin must add {origin} to http.allowed_origins.', {
      origin: location.origin,
    });
}

function startConnection() {
  const LOGIN_FAILED = t('You could not be logged in to the chat. Trying again…');
  let holder = '';
  const connected = connect(new URL('ws', base.href.replace(/^http/, 'ws')), {
    followPeers: base.pathname === '/', // under a path prefix, the proxy is the only way to the cluster
    adaptsTimeouts: true,
    getToken: async ({ reason }) => {
      if (reason === 'USER_DISABLED') refusal.value = BLOCKED;
      if (reason === 'TOKEN_INVALID') refusal.value = LOGIN_FAILED;
      const token = await (async () => scope.getToken({ reason }))().catch(reportError);
      if (token) holder = holderOf(token);
      else if (reason !== 'TOKEN_EXPIRING') refusal.value ||= LOGIN_FAILED;
      return token || '';
    },
  });
  // Frameworks pass a new function at each rendering, so only another user restarts the chat.
  scope.onOtherGetToken = async () => {
    const token = await (async () => scope.getToken({ reason: 'TOKEN_MISSING' }))().catch(() => '');
    if (holderOf(token) !== holder) scope.restart();
  };
  connected.on('state', ({ state }) => {
    tab.isConnected = state === 'open';
    if (state === 'waiting' && !connected.hello && !refusal.value) checkOrigin();
  });
  connected.on('hello', ({ wantsToken }) => {
    if (!wantsToken) refusal.value = t('This chat needs a server with accounts.');
  });
  connected.on('clusterChanged', scope.restart);
  const outageNow = () => (connected.state !== 'open' ? 'lost' : connected.leader?.hasQuorum ? '' : 'quorum');
  let timer = 0;
  const showOutage = () => {
    clearTimeout(timer);
    timer = 0;
    outage.value = outageNow();
  };
  const noteOutage = () => {
    if (outageNow()) timer ||= window.setTimeout(showOutage, OUTAGE_AFTER_MS);
    else showOutage();
  };
  connected.on('state', noteOutage);
  connected.on('leader', noteOutage);
  return connected;
}

/** @param {import('../raftogram.js').RaftogramError} error that has ended the subscription */
function ended(error) {
  if (error.reason === 'CURSOR_TRIMMED') scope.restart();
  const isAbsent = error.code === Status.NOT_FOUND || error.code === Status.PERMISSION_DENIED;
  if (!isAbsent) setTimeout(scope.restart, RESTART_MS);
  absence.value = isAbsent ? NOT_A_MEMBER : sentences(t('The messages could not be loaded.'), explain(error));
}

function startConversation() {
  const people = new People({ client, person: memory, openChannel: () => undefined });
  people.show(channelId);
  const list = new MessageList(client, people, ended);
  const outbox = new Outbox(
    /** @type {any} */ ({
      client,
      memory,
      isShown: (/** @type {string} */ id, /** @type {number} */ sequence) =>
        id === channelId && sequence <= list.latest,
      address: () => ({}),
      onStored() {},
      onMoved() {},
      onRefused: (/** @type {{kind?: string}} */ { kind }, /** @type {any} */ error) => {
        if (kind) box.tell(explainRefusal(t('The reaction was not stored.'), explain(error)));
      },
      onChange: () => view.render(),
    }),
  );
  const onSent = () => {
    people.sent();
    list.toEnd();
  };
  const box = new MessageBox({ client, outbox, channelId, onType: () => people.type(), onSent });
  const clusterState = {
    get shown() {
      return outage.value;
    },
  };
  const view = new OutboxView({ outbox, clusterState, timeline: list, composer: box });
  /** @type {(event: any) => void} */
  const delivered = ({ type, detail }) => {
    outbox.delivered(detail.filter(memory.isOwn));
    for (const { authorId } of type === 'messages' ? detail.filter(isPlain) : []) people.spoke(authorId);
  };
  for (const type of ['messages', 'loaded']) list.addEventListener(type, delivered);
  list.addEventListener('change', () => outbox.dropShown());
  // Early, because the connection may be gone when a photo is attached.
  part('composer').addEventListener('focusin', () => loadLocationRemover().catch(() => {}), { once: true });
  startButtons(client, list);
  startRowActions(list, outbox);
  view.show(channelId);
  outbox.show(channelId);
  outbox.identified();
  follow(() => {
    const isAllowed = !absence.value && refusal.value !== BLOCKED;
    part('messages').hidden = !isAllowed;
    box.allow(isAllowed);
  });
  afterChange(
    () => outage.value,
    () => view.render(),
  );
}

/** @param {import('../raftogram.js').Events['identity']} identity It comes before any waiting call is sent. */
function identified(identity) {
  if (memory.subject && memory.subject !== identity.subject) {
    scope.restart();
    return;
  }
  refusal.value = '';
  session.hello = client.hello;
  session.identity = { ...identity, isGuest: true }; // people are known only through the conversation
  if (memory.subject) return;
  useAccount(client.clusterId, identity.subject);
  startConversation();
}

function bannerText() {
  if (refusal.value || absence.value) return refusal.value || absence.value;
  if (outage.value === 'quorum') return t('Waiting for the servers… Too few are running right now.');
  return outage.value && t('Waiting for a connection…');
}

drawLayout();
setText(part('timeline-edge'), t('Connecting…'));
const client = startConnection();
client.on('identity', identified);
directory.start(client);
client.on('hello', loadRest);
startAttachments(client);
setInterval(() => {
  tab.polls += 1; // renames the days after midnight
}, 60000);
follow(() => {
  setText(part('banner'), bannerText());
  part('timeline-edge').hidden = Boolean(refusal.value || absence.value);
});

function stop() {
  client.close();
  part('app').hidden = true;
  forgetHiddenFiles();
}
if (scope.signal.aborted) stop(); // while the catalog was loading
scope.signal.addEventListener('abort', stop);
