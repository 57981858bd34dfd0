// Names what blocks the way to the node, above the chat or the login screen, and leads to a proxy's login.
import { part, setText } from '../lib/dom.js';
import { OBSTACLES, probeSocket, reportObstacle } from '../lib/obstacle.js';
import { follow } from '../store/effects.js';
import { tab } from '../store/state.js';

const SOCKET_PROBES_MIN = 3; // in a row, each after a failed dial: the network may just have come back

/** @param {import('../raftogram.js').Client} client */
function watchSocket(client) {
  let dialed = '';
  let reached = 0;
  let isProbing = false;
  let reported = ''; // only once, so that it can be closed
  client.on('state', async ({ state, url, error }) => {
    if (state === 'connecting') {
      dialed = url;
    } else if (state !== 'waiting' || error) {
      reached = 0; // a node has responded
      dialed = '';
      reported = '';
      tab.obstacle = '';
    } else if (dialed === client.nodes[0].url && tab.connection.shown === 'lost' && !isProbing && !document.hidden) {
      isProbing = true;
      const found = await probeSocket();
      isProbing = false;
      if (!dialed) return;
      reached = found === 'socket' ? reached + 1 : 0;
      const obstacle = found === 'socket' && reached < SOCKET_PROBES_MIN ? '' : found;
      if (obstacle !== reported) tab.obstacle = obstacle;
      reported = obstacle;
    }
  });
}

/**
 * An open WebSocket outlives a proxy's session, so a download may be the first to fail.
 * @param {import('../raftogram.js').Client} client
 */
function watchDownloads(client) {
  const download = client.download.bind(client);
  client.download = (...given) => {
    const { disconnectedAtMs } = tab;
    return download(...given).catch(async (error) => {
      const isCutAlone = error.reason === 'CONNECTION_LOST' && tab.disconnectedAtMs === disconnectedAtMs;
      if (isCutAlone || error.data?.httpStatus !== undefined) error.obstacle = await reportObstacle(true);
      throw error;
    });
  };
}

/** @param {import('../app.js').Parts} parts */
export function startObstacleNotice({ client }) {
  watchSocket(client);
  watchDownloads(client);
  follow(() => {
    part('obstacle').hidden = !tab.obstacle;
    setText(part('obstacle-text'), OBSTACLES[tab.obstacle] ?? '');
    part('obstacle-login').hidden = tab.obstacle !== 'login';
    part('obstacle-close').hidden = tab.obstacle === 'login' && !tab.isConnected; // it is the only way on
  });
  part('obstacle-login').addEventListener('click', () => window.location.reload());
  part('obstacle-close').addEventListener('click', () => {
    tab.obstacle = '';
  });
}
