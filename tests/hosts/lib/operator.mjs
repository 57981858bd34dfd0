// What the operator does between the manual's commands.
import { readFileSync } from 'node:fs';
import { CONFIG, SCRATCH } from './host.mjs';
import { recipe } from './manual.mjs';

const ARCHIVE = `${SCRATCH}/system/srv/archive`;
const FOLDER = 'raftogram-VERSION-linux-amd64';

export const VERSION = readFileSync(`${ARCHIVE}/VERSION`, 'utf8').trim();

// Puts the archive into the operator's home, and returns the block with the archive's real name.
export async function download(host, block) {
  const folder = (await host.asRoot('tar -tzf /srv/archive.tar.gz | head -n 1 || true')).split('/')[0];
  await host.login().type(`ln -s /srv/archive.tar.gz ${folder}.tar.gz`);
  return block.with(FOLDER, folder);
}

// Replaces the section that the YAML begins with, or adds it.
export function configure(host, yaml) {
  const [key] = `${yaml}`.split(':');
  const rest = host.read(CONFIG).replace(new RegExp(`^${key}:.*\n( .*\n)*`, 'm'), '');
  return host.login().type(`sudoedit ${CONFIG}`, { edited: `${rest}${yaml}` });
}

// The page has the address of a node from `init -acme`.
export function upgradeCommands({ isAcme }) {
  const [, commands] = recipe('operate/upgrading', 'Rolling upgrade');
  return isAcme ? commands : commands.with(':443/', ':8080/');
}

export function waitUntilReady(host, options) {
  return host.login().type(`${upgradeCommands(options).line('until')}`);
}

// The texts of a channel's messages.
export async function texts(shell, channel) {
  const lines = (await shell.type(`raftogramctl history ${channel} -o json 2>/dev/null`)).trim().split('\n');
  return lines
    .map((line) => JSON.parse(line))
    .flatMap((each) => each.messages ?? each)
    .map(({ payload }) => Buffer.from(payload, 'base64').toString());
}

// The program that the service runs.
export async function runningProgram(host) {
  return (
    await host.asRoot("grep -m 1 -o '/.*/raftogram\\b[^/]*$' /proc/$(systemctl show --value -p MainPID raftogram)/maps")
  ).trim();
}
