// A Team with single sign-on at a MockProvider, and a browser that keeps cookies.
import { Team } from './accounts.mjs';
import { exchange } from './http.mjs';
import { MockProvider, reloadUntil } from './mock_provider.mjs';

export const PUBLIC_URL = 'http://127.0.0.1:1/'; // only named: the requests go to the nodes
const ENTITIES = { quot: '"', amp: '&', lt: '<', gt: '>', '#39': "'" };

export class Browser {
  cookies = new Map();

  constructor(node, provider) {
    Object.assign(this, { node, provider });
  }

  async fetch(path, { method, headers } = {}) {
    const cookie = [...this.cookies].map((pair) => pair.join('=')).join('; ');
    const response = await exchange(this.node, path, { method, headers: { cookie, ...headers } });
    for (const line of response.headers['set-cookie'] ?? []) {
      const [, name, value] = /^([^=]+)=([^;]*)/.exec(line);
      if (value) this.cookies.set(name, value);
      else this.cookies.delete(name);
    }
    return response;
  }

  /** Resolves to the provider's URL. */
  async begin() {
    return (await this.fetch('/login/oidc')).headers.location;
  }

  /** Resolves to the status and the result of the callback. */
  async finish(url, claims, userinfo) {
    const response = await this.fetch(
      `/login/callback?${new URLSearchParams(this.provider.authorize(url, { claims, userinfo }))}`,
    );
    const [, content] = /name="raftogram-login" content="([^"]*)"/.exec(response.text);
    return { status: response.status, ...JSON.parse(content.replace(/&([^;]+);/g, (_, name) => ENTITIES[name])) };
  }

  async logIn(claims, userinfo) {
    return this.finish(await this.begin(), claims, userinfo);
  }

  connect(ticket, headers) {
    return this.fetch('/login/connect', { method: 'POST', headers: { 'raftogram-ticket': ticket, ...headers } });
  }

  /** The first flow of a connection. Resolves to the result of its callback. */
  async identify(ticket, claims) {
    return this.finish((await this.connect(ticket)).json.url, claims);
  }

  /** Begins the second flow, and resolves to the provider's URL. */
  async confirm(ticket, identity) {
    return (await this.connect(ticket, { 'raftogram-identity': identity })).json.url;
  }
}

export class SignOnTeam {
  // options: those of Team; `oidc`, more keys of auth.oidc, each after a comma; and `prepare`, which gets the cluster
  // before it starts.
  static async start({ oidc = '', extra = '', prepare = () => {}, ...options } = {}) {
    const self = new SignOnTeam();
    self.provider = await MockProvider.start();
    self.providers = [self.provider];
    self.oidc = oidc;
    self.team = await Team.create({
      ...options,
      extra: (node) =>
        `  oidc: {issuer: "${self.provider.url}", client_id: chat${self.oidcOf(node)}}\nhttp: {public_url: "${PUBLIC_URL}"}\n${extra}`,
    });
    prepare(self.team.cluster);
    await self.team.start();
    return self;
  }

  get nodes() {
    return this.team.cluster.nodes;
  }

  oidcOf(node) {
    return typeof this.oidc === 'function' ? this.oidc(node) : this.oidc;
  }

  browser(node = this.nodes.at(-1)) {
    return new Browser(node, this.provider);
  }

  /** Reloads with other keys, which may be a function of the node, and with `isMoved` at another provider's URL. */
  async reconfigure(oidc, { isMoved = false } = {}) {
    if (isMoved) this.providers.push((this.provider = await MockProvider.start()));
    this.oidc = oidc;
    this.team.cluster.writeConfigs();
    await Promise.all(this.nodes.map((node) => reloadUntil(node, 'provider_keys_fetched')));
  }

  destroy() {
    return Promise.all([this.team?.destroy(), ...this.providers.map((provider) => provider.down())]);
  }
}
