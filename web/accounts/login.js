// Who the user is to the cluster, where it wants to know that (auth.mode: required). The token is that
// of an account's session (session.js), which all tabs share. Or it comes from the address that the node
// names (http.token_url), or the user pastes one: those are kept for this tab only. No token is ever in
// an address or a cookie.
import { forgetInvite, hasPendingLink, pendingInvite } from './invite_link.js';
import { LoginScreen } from './login_screen.js';
import { leaveSession, logOut, mayDiscard } from './logout.js';
import { memory } from '../lib/memory.js';
import { reportObstacle } from '../lib/obstacle.js';
import { onDemand } from '../lib/on_demand.js';
import { eraseCopy } from '../offline/vault.js';
import { Renewal } from '../renewal/renewal.js';
import { resumeRevocations } from './revocations.js';
import { loadSession, saveSession, sharedText, tabNotes, watchSession } from './session.js';
import { session as known, tab } from '../store/state.js';
import { sentences, t } from '../languages/translate.js';
import { explain } from '../lib/errors.js';
import { STORAGE_NAME } from '../lib/storage_name.js';

const withIdentityDialog = onDemand(() => import('./identity_dialog.js'));

const KEY = `${STORAGE_NAME}.token`;
const FETCH_MS = 10000;
const REFUSALS_MAX = 2; // of fetched tokens in a row, before the user is told
const CLOCK_SKEW_MS = 60000;

function kept() {
  try {
    return sessionStorage.getItem(KEY) ?? '';
  } catch {
    return '';
  }
}

function keep(token) {
  try {
    if (token) sessionStorage.setItem(KEY, token);
    else sessionStorage.removeItem(KEY);
  } catch {
    // Forbidden or full: it is asked for again after a reload.
  }
}

async function fetchToken(url, slackMs) {
  const response = await fetch(url, {
    credentials: 'include', cache: 'no-store', headers: { accept: 'application/json' }, signal: AbortSignal.timeout(FETCH_MS + slackMs),
  }).catch(() => {
    throw new Error(t('{url} could not be reached.', { url }));
  });
  if (!response.ok) throw new Error(t('{url} answered {status}.', { url, status: response.status }));
  const token = await response.json().then((body) => body?.token, () => '');
  if (typeof token !== 'string' || token === '') throw new Error(t('{url} answered without a token.', { url }));
  return token;
}

// How well a pattern of a role matches: a longer one is better, a whole name best; -1: not at all.
function rank(pattern, name) {
  if (!pattern.endsWith('*')) return pattern === name ? 2 * name.length + 1 : -1;
  return name.startsWith(pattern.slice(0, -1)) ? 2 * (pattern.length - 1) : -1;
}

export class Login {
  #onLock;
  #onResume;
  #unsentCount;
  #client = null;
  #session = null; // the one that this page uses
  #isEnding = false; // the page is about to reload
  #asked = null; // the promise of a token that the user is asked for
  #token = ''; // the pasted or fetched one that was last given to the client
  #refusals = 0;
  #screen = new LoginScreen();
  #renewal = null;

  // onLock(): the chat must not be readable until the next learn(), or onResume().
  constructor({ onLock, onResume, unsentCount }) {
    this.#unsentCount = unsentCount;
    this.#onLock = onLock;
    this.#onResume = onResume;
    const session = kept() ? null : loadSession();
    const previousUserId = tabNotes.take('sessionUser');
    if (previousUserId && previousUserId !== session?.userId) memory.forgetTab();
    if (session) this.#use(session);
    watchSession((reason) => this.#sessionChanged(reason));
  }

  // Where a login is expected, nothing can be written before it: it would pass to whoever logs in next. Somebody who is
  // logged in is asked about a link only once a node responds.
  start(client) {
    this.#client = client;
    const storage = { load: loadSession, save: saveSession, isShared: () => sharedText() !== null };
    this.#renewal = new Renewal(client, storage, () => this.#adoptRenewed());
    client.on('state', ({ state }) => { if (state === 'waiting') this.#screen.explainWait(t('Waiting for the server…')); });
    resumeRevocations(client);
    if (this.#session || kept() || (!hasPendingLink() && !memory.hasAccounts)) return;
    this.#onLock();
    this.#screen.wait();
  }

  // Whose session this page uses, also before a node has answered; '': none.
  get sessionUserId() { return this.#session?.userId === memory.subject ? memory.subject : ''; }

  // That session; null: none, or no node has accepted it yet.
  get session() { return tab.isIdentified && this.#session?.userId === this.subject ? this.#session : null; }

  // The option of connect().
  getToken = async (wanted, rejectedToken) => {
    const token = await this.#findToken(wanted, rejectedToken);
    this.#token = token || this.#token;
    return token;
  };

  async #findToken({ reason, tokenUrl }, rejectedToken) {
    const hasAccounts = this.#client.hello?.hasAccounts === true;
    memory.hasAccounts = hasAccounts;
    if (!hasAccounts) forgetInvite();
    if (!hasAccounts || this.#client.hello.forbidsOfflineCopy) eraseCopy();
    if (hasPendingLink()) return this.#ask({ reason, tokenUrl }, '');
    if (this.#session && hasAccounts) return this.#sessionToken(reason, rejectedToken);
    const token = kept();
    if (reason === 'TOKEN_MISSING' && token) return token;
    let problem = '';
    if (rejectedToken) this.#refusals += 1;
    if (tokenUrl && this.#refusals > REFUSALS_MAX) {
      problem = t('The automatic login was refused. Reload to try again, or ask an admin.');
    } else if (tokenUrl) {
      try {
        const fresh = await fetchToken(tokenUrl, this.#client.slackMs);
        keep(fresh);
        return fresh;
      } catch (error) {
        problem = sentences(t('The automatic login did not work.'), explain(error));
        reportObstacle();
      }
    }
    if (reason === 'TOKEN_EXPIRING') return ''; // nobody is interrupted before it is over
    return this.#ask({ reason, tokenUrl }, problem);
  }

  // For further connections, which must neither end the session nor ask for a login.
  getPeerToken = () => (this.sessionUserId ? this.#session.token : this.#token);

  // Only a node that rejects the token ends the session. A closed connection does not.
  #sessionToken(reason, rejectedToken) {
    if (reason === 'TOKEN_INVALID') this.#renewal?.fallBack(rejectedToken);
    this.#adoptRenewed(); // a frozen tab has missed the event
    const { token, expiresUnixMs } = this.#session;
    if (reason === 'TOKEN_EXPIRING') return token === this.#token ? '' : token;
    if (rejectedToken !== token) return token;
    // A restored cluster knows no earlier session. As after an expiry, unsent messages are kept.
    const isExpired = memory.hasClusterChanged || Number(expiresUnixMs) < Date.now() + CLOCK_SKEW_MS || loadSession()?.replacedByUnixMs > Date.now();
    this.#end(leaveSession, isExpired && reason === 'TOKEN_INVALID' ? 'TOKEN_EXPIRED' : reason);
    return '';
  }

  async #ask(wanted, tokenProblem) {
    const { sessionUserId } = this;
    this.#onLock();
    this.#asked ??= this.#screen.ask({
      client: this.#client, reason: wanted.reason, tokenProblem, invite: pendingInvite(), currentUserId: this.#session?.userId ?? '',
      mayLogIn: async (userId) => !this.#session || this.#session.userId === userId || mayDiscard(this.#unsentCount()),
    }).finally(() => { this.#asked = null; });
    const answer = await this.#asked;
    this.#screen.wait();
    if (!answer && sessionUserId) { // a link was dismissed, and the connection may have gone meanwhile
      this.#screen.close();
      this.#onResume();
    }
    if (!answer) return this.getToken({ ...wanted, reason: 'TOKEN_MISSING' });
    const { token, session, user } = answer;
    keep(session ? '' : token);
    if (!session) {
      this.#session = null; // the node has no accounts
      tabNotes.set('sessionUser', '');
      return token;
    }
    if (this.#session && this.#session.userId !== session.userId) {
      this.#end(logOut, session);
    } else {
      saveSession(session);
      this.#use(session);
      if (user?.needsSecondFactor) this.demandSecondFactor();
      else if (user?.needsSignOn) this.demandSignOn();
    }
    return token;
  }

  demandSecondFactor() { this.#demand((steps) => steps.demandedSetup(this.#client, this.#session)); }

  // `outcome`: how the last visit to the provider has ended.
  demandSignOn(outcome) { this.#demand((steps) => steps.demandedSignOn(this.#client, this.#session, outcome)); }

  // The session may do nothing else until then. The page reloads afterwards.
  #demand(screenOf) {
    if (this.#isEnding || !this.#session) return;
    this.#client.close();
    eraseCopy();
    this.#onLock();
    this.#screen.demand(screenOf, () => this.logOut());
  }

  // Goes on with the token that this tab or another has got for the session, on the same connection.
  #adoptRenewed() {
    const stored = loadSession();
    if (!stored?.isRenewed || stored.userId !== this.#session?.userId || stored.token === this.#session.token) return;
    this.#session = stored;
    this.#client.refreshToken();
  }

  #use(session) {
    this.#session = session;
    tabNotes.set('sessionUser', session.userId);
    memory.release(session.userId);
    if (!tab.isIdentified) memory.subject = session.userId; // otherwise once a node has confirmed it
  }

  #sessionChanged(reason) {
    this.#adoptRenewed();
    const session = loadSession();
    if (this.#session) {
      if (session?.token !== this.#session.token) this.#end(leaveSession, reason);
    } else if (session && (this.#asked || (!tab.isIdentified && !kept()))) {
      keep('');
      this.#use(session);
      if (this.#asked && !hasPendingLink()) this.#screen.close();
    }
  }

  #end(how, detail) {
    if (this.#isEnding) return;
    this.#isEnding = true;
    this.#onLock();
    this.#screen.wait(how === logOut ? t('Logging out…') : undefined);
    how(this.#client, this.#session, detail);
  }

  async logOut() { if (await mayDiscard(this.#unsentCount())) this.#end(logOut); }

  // What a node says of the user; for the event `identity` of the client.
  learn(identity) {
    known.identity = identity;
    tab.isIdentified = true;
    tab.confirmations += 1;
    this.#refusals = 0;
    if (!identity.subject) {
      memory.hasAccounts = false;
      forgetInvite();
    }
    this.#screen.close();
    if (this.session) this.#renewal.check(identity.subject);
  }

  // All configured roles by name, for admins only.
  get allRoles() { return new Map((this.#identity?.allRoles ?? []).map((name) => [name, this.#identity.roleGrants?.[name]])); }

  get #identity() { return /** @type {any} */ (known.identity); }

  get subject() { return this.#identity?.subject ?? ''; }

  get roles() { return this.#identity?.roles ?? []; }

  // Without a session: says who the user is, and lets them log out: this tab forgets the token.
  show() {
    withIdentityDialog(({ openIdentityDialog }) => openIdentityDialog(this.#identity, () => this.#end(() => {
      keep('');
      memory.forgetSubject();
      window.location.reload();
    })));
  }

  // Whether a role allows this on the channel. Everything is allowed where nobody asks.
  allows(right, channelId) {
    if (!this.#identity?.subject) return true;
    return (this.#identity.grants ?? []).some(({ channels = {} }) => {
      const best = Object.keys(channels).reduce((found, pattern) =>
        (rank(pattern, channelId) > rank(found, channelId) ? pattern : found), '\0');
      return (channels[best] ?? []).includes(right);
    });
  }

  // Whether there may be a channel on which a role allows this.
  mayAllow(right) {
    if (!this.#identity?.subject) return true;
    return (this.#identity.grants ?? []).some(({ channels = {} }) => Object.values(channels).some((rights) => rights.includes(right)));
  }

  // `right`: create, manage or access. There are no private channels without logins.
  allowsOnConversations(right) {
    return (this.#identity?.grants ?? []).some(({ conversations = [] }) => conversations.includes(right));
  }

  /**
   * Whether a role makes the user a manager of the channel, whoever owns it.
   * @param {{channelId?: string, isPrivate?: boolean}} channel
   */
  manages({ channelId, isPrivate }) {
    return isPrivate ? ['manage', 'access'].some((permission) => this.allowsOnConversations(permission)) : this.allows('manage', channelId);
  }

  allowsOnCluster(right) {
    if (!this.#identity?.subject) return true;
    return (this.#identity.grants ?? []).some(({ cluster = [] }) => cluster.includes(right));
  }
}
