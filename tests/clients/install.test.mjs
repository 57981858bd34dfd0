// Installs each library outside the checkout, from its package and from a git URL, and runs the documented examples.
// Long: it downloads and installs packages.
import assert from 'node:assert/strict';
import { existsSync, mkdtempSync, readFileSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { Cluster, Process, ROOT, until } from '../integration/lib/cluster.mjs';
import { GO_MODULE, copyCheckout, run } from './lib/programs.mjs';

// go get reads a path with ".git" in it as a git URL, without asking the host. The tests redirect that URL to a folder.
const GIT_URL = 'https://example.invalid/raftogram';
const GIT_MODULE = 'example.invalid/raftogram.git/clients/go';

// run_files.mjs renames the variable.
const NPM_ENV = { NODE_EXTRA_CA_CERTS: process.env.NODE_EXTRA_CA_CERTS ?? process.env.DOWNLOAD_CA_CERTS };

const read = (file) => readFileSync(join(ROOT, file), 'utf8');

function firstBlock(file, language) {
  const [, code] = new RegExp(`^\`\`\`${language}\n([^]*?)^\`\`\`$`, 'm').exec(read(file)) ?? [];
  assert.ok(code, `${file} has no ${language} example`);
  return code;
}

// The manual shows only the body of main().
function goProgramOf(snippet) {
  const body = /\bctx :=/.test(snippet) ? snippet : `ctx := context.Background()\n${snippet}`;
  const imports = ['context', 'fmt', 'log']
    .filter((name) => body.includes(`${name}.`))
    .map((name) => `"${name}"; `)
    .join('');
  return `package main\nimport (${imports}raftogram "${GO_MODULE}")\nfunc main() {\n${body}}\n`;
}

describe('outside the checkout', { concurrency: 3 }, () => {
  let dir;
  let repository;
  let commit;
  let goCache;

  const packageFile = (suffix) =>
    join(
      dir,
      'packages',
      readdirSync(join(dir, 'packages')).find((name) => name.endsWith(suffix)),
    );

  // With a module cache of their own, the tests would compile gRPC again. So they clear our module from the shared one.
  function forgetGoModule() {
    const list = (folder) => (existsSync(folder) ? readdirSync(folder).map((name) => join(folder, name)) : []);
    const paths = [GO_MODULE, GIT_MODULE].map((path) => path.replace(/[A-Z]/g, (letter) => `!${letter.toLowerCase()}`));
    const clones = list(join(goCache, 'cache/vcs')).filter(
      (file) => file.endsWith('.info') && readFileSync(file, 'utf8').includes(GIT_URL),
    );
    for (const path of [
      ...paths.map((module) => join(goCache, 'cache/download', module)),
      ...paths.flatMap((module) =>
        list(dirname(join(goCache, module))).filter((each) => each.startsWith(join(goCache, `${module}@`))),
      ),
      ...clones.flatMap((info) => [info, info.replace(/\.info$/, '')]),
    ])
      rmSync(path, { recursive: true, force: true });
  }

  before(async () => {
    dir = mkdtempSync(join(tmpdir(), 'raftogram-install-'));
    repository = join(dir, 'raftogram');
    goCache = (await run(['go', 'env', 'GOMODCACHE'])).trim();
    const version = (await run([join(ROOT, 'release/version')])).trim();
    [commit] = await Promise.all([
      copyCheckout(repository),
      run([join(ROOT, 'release/clients.py'), version, join(dir, 'packages')]),
      run(['go', '-C', join(ROOT, 'clients/go'), 'mod', 'download']).then(forgetGoModule),
    ]);
  });
  after(() => {
    forgetGoModule();
    rmSync(dir, { recursive: true });
  });

  // Each installs into the empty folder `cwd`, and resolves to a program's file name, the command that runs it, and
  // a function that compiles it if that is needed.
  const INSTALLERS = {
    async js(cwd, isFromGit) {
      // The package gets the tests' version of ws, and the git URL the oldest that it allows.
      const ws = isFromGit
        ? JSON.parse(read('package.json')).dependencies.ws.replace('^', '')
        : JSON.parse(read('node_modules/ws/package.json')).version;
      writeFileSync(join(cwd, 'package.json'), JSON.stringify({ overrides: { ws } }));
      await run(
        [
          'npm',
          'install',
          '--no-audit',
          '--no-fund',
          ...(isFromGit ? ['--allow-git=root', `git+file://${repository}`] : [packageFile('.tgz')]),
        ],
        { cwd, env: NPM_ENV },
      );
      return ['main.mjs', [process.execPath, 'main.mjs']];
    },

    async python(cwd, isFromGit) {
      await run(['python3', '-m', 'venv', '--without-pip', 'venv'], { cwd });
      const python = join(cwd, 'venv/bin/python');
      // The wheel gets the tests' dependencies, and the git URL the oldest that it allows.
      const [dependencies] = /^dependencies = \[[^]*?\]$/m.exec(read('clients/python/pyproject.toml'));
      const oldest = [...dependencies.matchAll(/"([\w-]+) *>= *([\d.]+)/g)].map(
        ([, name, version]) => `${name}==${version}`,
      );
      const wanted = isFromGit
        ? [`git+file://${repository}#subdirectory=clients/python`, ...oldest]
        : [packageFile('.whl')];
      // As a variable, the constraints also hold for the environment in which pip builds the wheel.
      const isOldest = (line) => wanted.some((each) => each.startsWith(`${line.split('==')[0]}==`));
      writeFileSync(
        join(cwd, 'constraints.txt'),
        read('tests/integration/requirements.txt')
          .split('\n')
          .filter((line) => !isOldest(line))
          .join('\n'),
      );
      const env = { PYTHONPATH: '', PIP_CONSTRAINT: join(cwd, 'constraints.txt') };
      await run(
        [
          'python3',
          '-m',
          'pip',
          '--python',
          python,
          'install',
          '--quiet',
          '--disable-pip-version-check',
          '--no-compile',
          ...wanted,
        ],
        { cwd, env },
      );
      return ['main.py', [python, '-I', '-u', 'main.py']];
    },

    async go(cwd, isFromGit) {
      // Nothing is looked up on the network: git may read only folders, and the dependencies are in the module cache.
      writeFileSync(
        join(cwd, 'gitconfig'),
        `[protocol]\nallow = never\n[protocol "file"]\nallow = always\n[url "file://${repository}"]\ninsteadOf = ${GIT_URL}\n`,
      );
      const env = {
        GOPROXY: `${isFromGit ? '' : `file://${cwd}/proxy,`}file://${goCache}/cache/download`,
        GONOPROXY: GIT_MODULE,
        GOSUMDB: 'off',
        GOFLAGS: `${process.env.GOFLAGS ?? ''} -modcacherw`,
        GIT_CONFIG_GLOBAL: join(cwd, 'gitconfig'),
      };
      const go = (...args) => run(['go', ...args], { cwd, env });
      await go('mod', 'init', 'hello');
      if (isFromGit) await go('mod', 'edit', `-replace=${GO_MODULE}=${GIT_MODULE}@${commit}`);
      else await run(['python3', '-m', 'zipfile', '-e', packageFile('.zip'), 'proxy'], { cwd });
      await go('get', GO_MODULE);
      return ['main.go', ['./hello'], () => go('build', '.')];
    },
  };

  // The examples are written for the addresses of ./do run. Each gets a new node in their place.
  async function runExample(code, cwd, [file, [program, ...args], compile], { isSnippet = false } = {}) {
    const cluster = await Cluster.start({ size: 1 });
    let example;
    try {
      const [node] = cluster.nodes;
      await cluster.ready(node);
      const local = code.replace(/(?:localhost|127\.0\.0\.1):(900|808)[0-2]/g, (_, port) =>
        port === '900' ? node.grpc : node.http,
      );
      assert.notEqual(local, code, 'the example names no node of ./do run');
      writeFileSync(join(cwd, file), local);
      await compile?.();
      example = new Process('example', args, {
        program,
        cwd,
        env: { RAFTOGRAM_URL: undefined, RAFTOGRAM_ADDR: undefined },
      });
      // A snippet may go on subscribing.
      await until('the example', () => !example.isRunning || (isSnippet && /hello/i.test(example.stdout)));
      assert.equal(example.result?.code ?? 0, 0, example.stderr);
      assert.match(example.stdout, /hello/i);
      const { channels } = await cluster.client(node).channels();
      assert.ok(
        channels.some(({ lastSequence }) => lastSequence !== '0'),
        'the example has stored no message',
      );
    } finally {
      await example?.stop('SIGKILL');
      await cluster.destroy();
    }
  }

  for (const isFromGit of [false, true]) {
    for (const [language, install] of Object.entries(INSTALLERS)) {
      test(`${language}, from ${isFromGit ? 'a git URL' : 'its package'}`, async () => {
        const cwd = mkdtempSync(join(dir, `${language}-`));
        const program = await install(cwd, isFromGit);
        await runExample(firstBlock(`clients/${language}/README.md`, language), cwd, program);
        if (isFromGit) return;
        const snippet = firstBlock('docs/develop/clients.md', language);
        await runExample(language === 'go' ? goProgramOf(snippet) : snippet, cwd, program, { isSnippet: true });
      });
    }
  }
});
