// The page gets its token from the back end, and talks to the cluster directly.
import { AccessLostError, connect } from 'raftogram';

/** @type {import('raftogram').Client} */
let client;
/** @type {import('raftogram').MessageStream | undefined} the messages of the open room */
let room;

/** @param {string} selector */
const $ = (selector) => /** @type {HTMLElement} */ (document.querySelector(selector));
/** @param {string} tag @param {string} textContent */
const element = (tag, textContent) => Object.assign(document.createElement(tag), { textContent });
/** @param {string} subject */
const nameOf = (subject) => subject.replace(/^user:/, '');
/** @param {Error} error */
const report = (error) => {
  $('#problem').textContent = error.message;
};

/** @param {string} path @param {Record<string, string>} [fields] */
async function post(path, fields) {
  const response = await fetch(path, { method: 'POST', body: new URLSearchParams(fields) });
  if (!response.ok) throw new Error(await response.text());
  return response.json();
}

/** @param {string} selector @param {(fields: Record<string, string>) => Promise<unknown>} action */
function onSubmit(selector, action) {
  const form = /** @type {HTMLFormElement} */ ($(selector));
  form.onsubmit = (event) => {
    event.preventDefault();
    $('#problem').textContent = '';
    action(/** @type {Record<string, string>} */ (Object.fromEntries(new FormData(form)))).catch(report);
    form.reset();
  };
}

/** @param {import('raftogram').Channel} channel */
async function open({ channelId, name }) {
  room?.close();
  room = client.subscribe(channelId);
  $('h2').textContent = name;
  $('ol').replaceChildren();
  $('section').hidden = false;
  try {
    for await (const { kind, authorId, text = '' } of room) {
      if (kind === 'MESSAGE') $('ol').append(element('li', `${nameOf(authorId)}: ${text}`));
      if (kind === 'LEFT') $('ol').append(element('li', `${nameOf(text)} has left`));
    }
  } catch (error) {
    if (!(error instanceof AccessLostError)) throw error;
    $('section').hidden = true;
  }
}

onSubmit('#login', async (fields) => {
  const { cluster } = await post('/login', fields);
  client = connect(cluster, { token: async () => (await post('/token')).token });
  client.watchChannels(
    {},
    {
      onChanges: (_, { channels }) =>
        $('nav').replaceChildren(
          ...[...channels.values()].map(({ channel }) =>
            Object.assign(element('button', channel.name), { onclick: () => open(channel).catch(report) }),
          ),
        ),
      onEnd: report,
    },
  );
  $('#login').hidden = true;
  $('main').hidden = false;
});
onSubmit('#create', (fields) => post('/rooms', fields));
onSubmit('#say', async ({ text }) => room && client.send({ channelId: room.channelId, text }));
$('#leave').onclick = () => client.call('RemoveChannelMember', { channelId: room?.channelId }).catch(report);
