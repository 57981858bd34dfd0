// Who the user is to the cluster, where it wants to know that (auth.mode: required). The token comes
// from the address that the node names (http.token_url), or the user pastes one. It is kept for this
// tab only, and never in an address or a cookie.
import { make, setText } from './dom.js';

const KEY = 'raftogram.token';
const FETCH_MS = 10000;

const REASONS = {
  TOKEN_MISSING: 'This cluster wants to know who you are.',
  TOKEN_INVALID: 'The token is not valid here.',
  TOKEN_EXPIRED: 'The token has expired.',
};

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

async function fetchToken(url) {
  const response = await fetch(url, {
    credentials: 'include', cache: 'no-store', headers: { accept: 'application/json' }, signal: AbortSignal.timeout(FETCH_MS),
  });
  if (!response.ok) throw new Error(`${url} answered ${response.status}`);
  const { token } = await response.json();
  if (typeof token !== 'string' || token === '') throw new Error(`${url} answered without a token`);
  return token;
}

// How well a pattern of a role matches: a longer one is better, a whole name best; -1: not at all.
function rank(pattern, name) {
  if (!pattern.endsWith('*')) return pattern === name ? 2 * name.length + 1 : -1;
  return name.startsWith(pattern.slice(0, -1)) ? 2 * (pattern.length - 1) : -1;
}

export class Login {
  #onChange;
  #onLogout;
  #identity = null; // {subject, roles, expiresUnixMs, grants}; null: nobody asks, or not logged in yet
  #asked = null; // the promise of a token that the user is asked for
  #dialog;
  #why = make('p', { id: 'login-why' });
  #problem = make('p', { class: 'form-error', role: 'alert', hidden: '' });
  #field = make('input', {
    id: 'login-token', type: 'password', required: '', autocomplete: 'off', spellcheck: 'false', 'aria-describedby': 'login-why',
  });

  constructor({ onChange, onLogout }) {
    this.#onLogout = onLogout;
    this.#onChange = onChange;
    this.#dialog = make('dialog', { id: 'login-dialog', 'aria-labelledby': 'login-title' },
      make('form', { method: 'dialog' },
        make('h2', { id: 'login-title' }, 'Log in'),
        this.#why,
        make('div', { class: 'field' }, make('label', { for: 'login-token' }, 'Token'), this.#field),
        this.#problem,
        make('menu', {}, make('li', {}, make('button', { type: 'submit', class: 'button primary' }, 'Log in')))));
    this.#dialog.addEventListener('cancel', (event) => event.preventDefault()); // nothing works without
    document.body.append(this.#dialog);
  }

  // The option of connect().
  getToken = async ({ reason, tokenUrl }) => {
    const token = kept();
    if (reason === 'TOKEN_MISSING' && token) return token;
    let problem = '';
    if (tokenUrl) {
      try {
        const fresh = await fetchToken(tokenUrl);
        keep(fresh);
        return fresh;
      } catch (error) {
        problem = `No token could be fetched: ${error.message}`;
      }
    }
    if (reason === 'TOKEN_EXPIRING') return ''; // nobody is interrupted before it is over
    this.#asked ??= this.#ask(reason, problem).finally(() => { this.#asked = null; });
    return this.#asked;
  };

  #ask(reason, problem) {
    setText(this.#why, `${REASONS[reason] ?? REASONS.TOKEN_MISSING} Paste the token that you were given.`);
    setText(this.#problem, problem);
    this.#problem.hidden = problem === '';
    this.#field.value = '';
    this.#dialog.showModal();
    return new Promise((done) => {
      this.#dialog.addEventListener('close', () => {
        const token = this.#field.value.trim();
        this.#field.value = '';
        keep(token);
        done(token);
      }, { once: true });
    });
  }

  // What a node says of the user; for the event `identity` of the client.
  learn(identity) {
    this.#identity = identity;
    this.#onChange();
  }

  get subject() { return this.#identity?.subject ?? ''; }

  get roles() { return this.#identity?.roles ?? []; }

  // Says who the user is, and lets them log out: this tab forgets the token.
  show() {
    const until = Number(this.#identity.expiresUnixMs);
    const dialog = make('dialog', { id: 'identity-dialog', 'aria-labelledby': 'identity-title' },
      make('form', { method: 'dialog' },
        make('h2', { id: 'identity-title', dir: 'auto' }, this.subject),
        make('p', {}, this.roles.length > 0 ? `Roles: ${this.roles.join(', ')}` : 'No role: nothing is allowed.'),
        until > 0 ? make('p', {}, `Logged in until ${new Date(until).toLocaleString()}`) : null,
        make('menu', {},
          make('li', {}, make('button', { type: 'submit', class: 'button' }, 'Close')),
          make('li', {}, make('button', { type: 'submit', class: 'button primary', value: 'leave' }, 'Log out')))));
    dialog.addEventListener('close', () => {
      dialog.remove();
      if (dialog.returnValue !== 'leave') return;
      keep('');
      this.#onLogout();
      window.location.reload();
    });
    document.body.append(dialog);
    dialog.showModal();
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

  allowsOnCluster(right) {
    if (!this.#identity?.subject) return true;
    return (this.#identity.grants ?? []).some(({ cluster = [] }) => cluster.includes(right));
  }
}
