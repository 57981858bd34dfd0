// Points Slack's SDKs for Node.js at raftogram, without a change of the program:
//
//   SLACK_API_URL=https://chat.example.org/slack/api/ NODE_OPTIONS="--require /path/to/preload.cjs" npm start
//
// SLACK_API_URL becomes the default of every WebClient, and so of Bolt and Socket Mode. Calls to slack.com fail.
'use strict';

const dns = require('node:dns');
const Module = require('node:module');
const { basename } = require('node:path');

const SLACK_HOST = /(^|\.)slack(-gov)?\.com\.?$/i;

/** It is read at each use, because programs load their .env files after this one. */
const apiUrl = () => process.env.SLACK_API_URL?.trim().replace(/([^/])$/, '$1/') || undefined;

/** @param {string} host */
function refusal(host) {
    const advice = apiUrl() ? 'Replace that URL in the program or its settings.' : 'Set SLACK_API_URL.';
    return new Error(`raftogram's preload.cjs refused a call to ${host}, so that no token goes there. ${advice}`);
}

/**
 * Makes a method fail before it reaches a proxy, or the SDK's retries.
 * @param {any} prototype
 * @param {string} name
 * @param {(client: any, argument: any) => URL} urlOf
 */
function guard(prototype, name, urlOf) {
    const original = prototype[name];
    prototype[name] = async function guarded(/** @type {unknown[]} */ ...args) {
        const { hostname } = urlOf(this, args[0]);
        if (SLACK_HOST.test(hostname)) throw refusal(hostname);
        return original.apply(this, args);
    };
}

/** @param {any} exported */
function patchWebClient(exported) {
    const Original = exported.WebClient;
    guard(Original.prototype, 'makeRequest', (client, url) => new URL(url, client.slackApiUrl));
    exported.WebClient = class WebClient extends Original {
        /**
         * @param {string} [token]
         * @param {{slackApiUrl?: string}} [options]
         */
        constructor(token, options) {
            const given = options?.slackApiUrl;
            super(token, { ...options, slackApiUrl: given && given !== process.env.SLACK_API_URL ? given : apiUrl() });
        }
    };
    exported.default = exported.WebClient;
}

// The SDKs are CommonJS, so `import` loads them this way too. Each copy is recognized by its file and its methods,
// whatever the package manager has named its directory.
const loader = /** @type {any} */ (Module.prototype);
const { load } = loader;
loader.load = function loadAndPatch(/** @type {string} */ path, /** @type {unknown[]} */ ...rest) {
    const result = load.call(this, path, ...rest);
    const name = basename(path, '.js');
    const prototype =
        ['WebClient', 'IncomingWebhook', 'WebhookTrigger'].includes(name) && this.exports?.[name]?.prototype;
    if (prototype?.apiCall && prototype.makeRequest) patchWebClient(this.exports);
    else if (prototype?.send && (prototype.buildResult || path.includes('@slack')))
        guard(prototype, 'send', (hook) => new URL(hook.url));
    return result;
};

// This also stops an SDK inside a bundle, and the program's own requests, unless they use a proxy.
dns.lookup = new Proxy(dns.lookup, {
    apply: (lookup, self, args) =>
        SLACK_HOST.test(args[0])
            ? process.nextTick(args[args.length - 1], refusal(args[0]))
            : Reflect.apply(lookup, self, args),
});
