// A small company for the tests of `raftogramctl export`, and readers of what that writes.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { readFileSync, readdirSync } from 'node:fs';
import { join, relative } from 'node:path';
import { ctl } from './ctl.mjs';
import { upload } from './files.mjs';
import { Target } from './imports.mjs';

export const OPTIONS = {
  size: 1,
  extra: 'files: {quota: 64MiB}',
  auth: `    talker: {channels: {"*": [read, send]}, conversations: [create]}
    archivist: {cluster: [backup]}
    clerk: {cluster: [users]}
    boss: {channels: {"*": [read, send, create, moderate, manage]}, cluster: [status, operate, backup, users], conversations: [create, manage]}
`,
};

/** Every file below a folder, by its relative path. @param {string} root @returns {Map<string, Buffer>} */
export const readFolder = (root) =>
  new Map(
    readdirSync(root, { recursive: true, withFileTypes: true })
      .filter((entry) => entry.isFile())
      .map((entry) => join(entry.parentPath, entry.name))
      .map((path) => [relative(root, path), readFileSync(path)]),
  );

/** The same for a zip, as Python reads it. @param {string} path @returns {Map<string, Buffer>} */
export function readZip(path) {
  const script = `import base64, json, sys, zipfile
archive = zipfile.ZipFile(sys.argv[1])
assert len(set(archive.namelist())) == len(archive.namelist())
print(json.dumps([[name, base64.b64encode(archive.read(name)).decode()] for name in archive.namelist()]))`;
  const entries = JSON.parse(execFileSync('python3', ['-c', script, path], { maxBuffer: 1 << 28 }));
  return new Map(entries.map(([name, data]) => [name, Buffer.from(data, 'base64')]));
}

/** The messages in one folder of a zip. @param {Map<string, Buffer>} files @param {string} folder */
export const entriesIn = (files, folder) =>
  [...files].filter(([path]) => path.startsWith(`${folder}/`)).flatMap(([, data]) => JSON.parse(data));

/** The same without joins and departures. @param {Map<string, Buffer>} files @param {string} folder */
export const messagesIn = (files, folder) =>
  entriesIn(files, folder).filter(({ subtype }) => !['channel_join', 'channel_leave'].includes(subtype));

/** All paths and contents as one text. @param {Map<string, Buffer>} files */
export const everythingIn = (files) => [...files].flat().join('\n');

/** Checks that SHA256SUMS lists every other file. @param {Map<string, Buffer>} files */
function checkSums(files) {
  const lines = [...files]
    .filter(([path]) => path !== 'SHA256SUMS')
    .map(([path, data]) => `${createHash('sha256').update(data).digest('hex')}  ${path}`);
  assert.deepEqual(String(files.get('SHA256SUMS')).split('\n').sort(), ['', ...lines].sort());
}

export class Company {
  /** @param {object} [options] more of those of Cluster */
  static async start(options) {
    const company = new Company();
    const target = await Target.start({ ...OPTIONS, ...options });
    Object.assign(company, { target, node: target.team.cluster.nodes[0], as: {}, count: 0 });
    for (const name of ['ann', 'bob', 'cyd']) company.as[name] = await target.team.join(name, ['talker']);
    company.as.boss = await target.team.join('boss', ['boss']);
    target.tokenFile = target.saveToken('boss.token', company.as.boss);
    return company;
  }

  /** @param {string} name @param {string} method @param {object} request */
  by(name, method, request) {
    return this.target.call(method, request, this.as[name]);
  }

  /** Resolves to the sequence. @param {string} name @param {string} channelId @param {string | Buffer} text */
  async say(name, channelId, text, more = {}) {
    return (await this.by(name, 'SendMessage', { channelId, payload: Buffer.from(text), ...more })).sequence;
  }

  /** @param {string} name @param {string} channelId @param {string} text @param {Record<string, string | Buffer>} files */
  async attach(name, channelId, text, files) {
    const fileIds = [];
    for (const [file, bytes] of Object.entries(files))
      fileIds.push((await upload(this.node, channelId, bytes, { name: file, headers: this.as[name] })).fileId);
    return this.say(name, channelId, text, { fileIds });
  }

  /** Resolves to its id. @param {string} owner @param {string} name @param {string[]} memberIds */
  async createPrivate(owner, name, memberIds, more = {}) {
    return (await this.by(owner, 'CreatePrivateChannel', { name, memberIds, ...more })).channel.channelId;
  }

  newPath() {
    return join(this.target.dir, `out-${(this.count += 1)}`);
  }

  /** @param {string[]} flags */
  async save(...flags) {
    const path = this.newPath();
    await this.target.run(['backup', 'save', path, ...flags]);
    return path;
  }

  /** With -backup, it gets no address. @param {'slack' | 'html'} format @param {string[]} flags */
  async export(format, flags = [], options = {}) {
    const path = this.newPath();
    const words = ['export', '-format', format, path, '-o', 'json', ...flags];
    const { stdout, stderr } = await (flags.includes('-backup')
      ? ctl(words, options)
      : this.target.run(words, options));
    const files = (format === 'slack' ? readZip : readFolder)(path);
    checkSums(files);
    return { path, stderr, counts: JSON.parse(stdout), files, manifest: JSON.parse(files.get('export.json')) };
  }
}
