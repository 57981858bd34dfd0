// The state of the cluster that the page shows. While the client tries one node after the other,
// its own state changes every second. So a state is shown only after it has lasted for a while:
// 'good', 'quorum' (nodes answer, but have no quorum), 'lost' (no node answers, or accepts the
// session for now) or 'login' (a node answers, and wants a token).
import { explain, isOfClocks, withNodeMessage } from '../lib/errors.js';
import { outage } from '../lib/outage.js';
import { tab } from '../store/state.js';
import { t } from '../languages/translate.js';

const OUTAGE_AFTER_MS = 1500; // a shorter outage is not shown
const GOOD_AFTER_MS = 1000; // nor is a node that promises too much
const REFUSAL_FAILURES_MIN = 3; // that end a refusal: behind one address, a proxy may pick a node that is down

// The node's own words name the limit that was reached.
function explainLogin(error) {
  if (error.reason === 'OVERLOADED') return withNodeMessage(explain(error), error.message);
  return explain(isOfClocks(error) ? error : { code: error.code });
}

export class ClusterState {
  #client;
  #shown = 'starting';
  #timer = null;
  #awaited = ''; // the state that the timer is for
  #failures = Infinity; // connections that ended or failed since a node reported no quorum
  #refusal = { text: '', failures: 0 }; // why a node last turned the session away, and the failures since
  #isRejected = false; // why the client waits for a token
  #isLoggingIn = false;
  #isFirstAttempt = true;
  #good = null; // last text of a good state

  constructor({ client }) {
    this.#client = client;
    client.on('state', ({ state, reason, error }) => {
      // A node without a quorum cannot check a session, so the client never gets as far as `leader`.
      if (state === 'waiting') this.#failures = reason && !client.hello.hasQuorum ? 1 : this.#failures + 1;
      if (error) this.#refusal = { text: explainLogin(error), failures: 0 };
      else if (state !== 'connecting') this.#refusal.failures += state === 'waiting' ? 1 : Infinity;
      if (state !== 'connecting') this.#isLoggingIn = state === 'login';
      if (state !== 'connecting') this.#isFirstAttempt = false;
      if (state === 'login') this.#isRejected = reason !== 'TOKEN_MISSING';
    });
    for (const event of ['state', 'leader']) client.on(event, () => this.#update());
  }

  get shown() { return this.#shown; }

  get isOutage() { return this.#shown === 'quorum' || this.#shown === 'lost'; }

  // Returns {level, sign, line, detail, refusal}. The sign is for everybody; the line and the detail are its tooltip.
  get description() {
    const facts = this.#facts();
    return { sign: facts.line, refusal: '', ...facts };
  }

  #facts() {
    const { hello, leader, state } = this.#client;
    const hasToken = this.#shown === 'login' && state !== 'login';
    if (this.#shown === 'starting' || hasToken) return { level: 'wait', line: t('Connecting…'), detail: '' };
    if (this.#shown === 'login') return { level: 'wait', line: t('Not logged in'), detail: this.#isRejected ? t('the token was rejected') : '' };
    if (this.#shown === 'lost') {
      const refusal = this.#refusal.failures < Math.max(REFUSAL_FAILURES_MIN, this.#client.nodes.length) ? this.#refusal.text : '';
      return { level: 'bad', line: hello ? t('Reconnecting…') : t('Connecting…'), detail: refusal || t('no server responds'), refusal };
    }
    if (this.#shown === 'quorum') return { level: 'wait', sign: t('Sending paused'), line: t('Too few servers are running'), detail: t('no quorum; trying one after the other') };
    if (this.#now() === 'good' || !this.#good) {
      const who = leader.leaderId === hello.nodeId ? t('connected to this node') : t('connected through {server}', { server: hello.nodeId });
      this.#good = { level: 'good', sign: t('Connected'), line: t('{server} leads', { server: leader.leaderId }), detail: who };
    }
    return this.#good;
  }

  // The first failure is the end of the open connection; then the client tries each node.
  #now() {
    const { state, leader, nodes } = this.#client;
    if (this.#isFirstAttempt) return 'starting';
    // The connection that tries a token is part of the login, however long it takes.
    if (state === 'login' || (state === 'connecting' && this.#isLoggingIn)) return 'login';
    if (state === 'open' && leader) this.#failures = leader.hasQuorum ? Infinity : 0;
    if (state === 'open' && leader?.hasQuorum) return 'good';
    return this.#failures <= nodes.length ? 'quorum' : 'lost';
  }

  #update() {
    const now = this.#now();
    if (now === this.#shown) this.#await('', 0);
    else if (now === 'login' || (now === 'good' && ['starting', 'login'].includes(this.#shown))) this.#show(now);
    else if (now === 'good') this.#await('good', GOOD_AFTER_MS);
    else if (this.isOutage) this.#show(now);
    else this.#await('outage', OUTAGE_AFTER_MS);
    outage.set(this.isOutage && now !== 'good');
    tab.connection = { shown: this.#shown, ...this.description };
  }

  #await(awaited, pauseMs) {
    if (this.#awaited === awaited) return;
    clearTimeout(this.#timer);
    this.#awaited = awaited;
    if (awaited === '') return;
    this.#timer = setTimeout(() => {
      this.#show(this.#now());
      this.#update();
    }, pauseMs);
  }

  #show(state) {
    clearTimeout(this.#timer);
    this.#awaited = '';
    this.#shown = state;
  }
}
