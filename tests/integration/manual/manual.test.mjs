// The manual agrees with itself and with the source: links, pointers from the code, error reasons and
// close codes. readme.test.mjs runs its examples.
import assert from 'node:assert/strict';
import { execFileSync, spawnSync } from 'node:child_process';
import { existsSync, mkdtempSync, readFileSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join, relative } from 'node:path';
import { describe, test } from 'node:test';
import { BUILD, ROOT } from '../lib/paths.mjs';

const SOURCE_FOLDERS = [
  'bench',
  'clients',
  'cmake',
  'conf',
  'ctl',
  'examples',
  'frontends',
  'man',
  'node',
  'proto',
  'release',
  'scripts',
  'tests',
  'web',
];
// Files of earlier releases, and tests whose data only looks like a pointer.
const UNCHECKED = /^tests\/(compat\/samples\/.*\/|fuzz\/corpus\/|lint\/|.*\/(manual|hook_formats)\.test\.mjs)/;

const read = (path) => readFileSync(path, 'utf8');
const captures = (text, pattern) => [...text.matchAll(pattern)].map((match) => match[1]);
const distinct = (items) => [...new Set(items)].sort();
// assert.deepEqual() would print only the start of a long list.
const assertNone = (findings) => assert.ok(findings.length === 0, `${findings.length} found:\n${findings.join('\n')}`);

function filesBelow(directory, pattern) {
  return readdirSync(directory, { withFileTypes: true }).flatMap((entry) => {
    const path = join(directory, entry.name);
    if (entry.isDirectory()) return entry.name === 'node_modules' ? [] : filesBelow(path, pattern);
    return entry.isFile() && pattern.test(entry.name) ? [path] : [];
  });
}

const pagesOf = (root) => [
  ...readdirSync(root)
    .filter((name) => name.endsWith('.md'))
    .map((name) => join(root, name)),
  ...filesBelow(join(root, 'docs'), /\.md$/),
];
// The changelog grows with every release, and names files that are gone.
const currentPages = () => pagesOf(ROOT).filter((page) => !page.endsWith('CHANGELOG.md'));
const proseOf = (page) => read(page).replaceAll(/^```[^]*?^```$/gm, '');
const headingsOf = (page) => captures(proseOf(page), /^#+ (.*)$/gm);
// As GitHub derives it from a heading.
const anchorOf = (heading) =>
  heading
    .toLowerCase()
    .replaceAll(/[^\p{L}\p{N} _-]/gu, '')
    .replaceAll(' ', '-');

function linksOf(page) {
  return captures(proseOf(page), /\]\(((?!https?:)[^)]+)\)/g).map((text) => {
    const [path, anchor] = text.split('#');
    return { page, text, anchor, target: path === '' ? page : join(dirname(page), path) };
  });
}

const resolves = ({ target, anchor }) =>
  existsSync(target) && (anchor === undefined || headingsOf(target).map(anchorOf).includes(anchor));

// The pages that a source file names, each with its anchor or heading if it has one. Links are left out.
function pointersIn(source) {
  if (!source.includes('docs/')) return [];
  const unwrapped = source
    .replaceAll(/"\n\s*"/g, '') // adjacent string literals
    .replaceAll(/\n\s*(?:\*|\/\/|#) /g, ' ') // the lines of a comment
    .replaceAll('\\"', '"');
  const pointer =
    /(?:"([^"\n]+)" in |\b[Ss]ee ([A-Z][\w ]+) in )?(?<!\]\()\b(docs\/[\w/-]+\.md)(?:#([\w-]+)|, "([^"\n]+)"\))?/g;
  return [...unwrapped.matchAll(pointer)].map(([text, quoted, bare, page, anchor, trailing]) => {
    const heading = quoted ?? bare ?? trailing;
    return { text, page, anchor: heading ? anchorOf(heading) : anchor };
  });
}

function deadLinks(root, pages = pagesOf(root)) {
  const links = pages.flatMap(linksOf);
  assert.ok(links.length > 50, `only ${links.length} links below ${root}`);
  return links.filter((link) => !resolves(link)).map(({ page, text }) => `${relative(root, page)}: ${text}`);
}

describe('the pages', () => {
  test('have no dead links or anchors', () => {
    const readmes = ['bench', 'clients', 'examples', 'tests'].flatMap((folder) =>
      filesBelow(join(ROOT, folder), /^README\.md$/),
    );
    assertNone(deadLinks(ROOT, [...pagesOf(ROOT), ...readmes]));
  });

  test('have no dead links or anchors when installed', () => {
    const prefix = mkdtempSync(join(tmpdir(), 'raftogram-manual-'));
    try {
      const { status, stderr } = spawnSync('cmake', ['--install', BUILD, '--prefix', prefix], { encoding: 'utf8' });
      assert.equal(status, 0, stderr);
      assertNone(deadLinks(join(prefix, 'share/doc/raftogram')));
    } finally {
      rmSync(prefix, { recursive: true, force: true });
    }
  });

  test('can all be reached from the README', () => {
    const reached = new Set([join(ROOT, 'README.md')]);
    for (const page of reached) {
      for (const { target } of linksOf(page)) if (target.endsWith('.md') && existsSync(target)) reached.add(target);
    }
    assertNone(filesBelow(join(ROOT, 'docs'), /\.md$/).filter((page) => !reached.has(page)));
  });

  test('exist wherever a message, a comment or a configuration points to one', () => {
    const sources = [
      ...[...SOURCE_FOLDERS, 'debian'].flatMap((folder) => filesBelow(join(ROOT, folder), /^[^.].*(?<!\.pyc)$/)),
      ...readdirSync(ROOT)
        .filter((name) => /^(do|Containerfile|compose.*\.yaml)$/.test(name))
        .map((name) => join(ROOT, name)),
      ...currentPages(),
    ].filter((path) => !UNCHECKED.test(relative(ROOT, path)));
    const pointers = sources.flatMap((source) => pointersIn(read(source)).map((pointer) => ({ source, ...pointer })));
    assert.ok(pointers.some(({ anchor }) => anchor !== undefined));
    const dead = pointers.filter(({ page, anchor }) => !resolves({ target: join(ROOT, page), anchor }));
    assertNone(dead.map(({ source, text }) => `${relative(ROOT, source)}: ${text}`));
  });

  test('are found in each form of pointer', () => {
    for (const source of [
      'docs/a.md#two-words',
      '/* See "Two\n * words" in docs/a.md. */',
      '# See "Two words"\n# in docs/a.md.',
      'puts("see \\"Two words\\" in docs/"\n     "a.md");',
      'puts("(see Two words in docs/a.md)");',
      '// As documented (docs/a.md, "Two words").',
    ]) {
      const [{ page, anchor }] = pointersIn(source);
      assert.deepEqual([page, anchor], ['docs/a.md', 'two-words'], source);
    }
  });

  test('name only source files and folders that exist', () => {
    const files = SOURCE_FOLDERS.flatMap((folder) => filesBelow(join(ROOT, folder), /./)).map((path) =>
      relative(ROOT, path),
    );
    const isFromRoot = (name) => name.includes('/') && SOURCE_FOLDERS.includes(name.split('/')[0]);
    // Any other name may be the end of a path. Bare .mjs names are mostly examples that the reader saves.
    const isSource = (name) => isFromRoot(name) || /^\w.*\.(c|h|js|py|sh|proto|test\.mjs)$/.test(name);
    const exists = (name) => {
      const pattern = name
        .replace(/\/$/, '')
        .replaceAll('.', '\\.')
        .replaceAll(/\*|NAME/g, '[^/]*');
      const expression = new RegExp(`${isFromRoot(name) ? '^' : '(^|/)'}${pattern}(/|$)`);
      return files.some((path) => expression.test(path));
    };
    const names = currentPages().flatMap((page) =>
      captures(proseOf(page), /`([\w./*-]+)`/g)
        .filter(isSource)
        .map((name) => ({ page, name })),
    );
    assert.ok(names.length > 150, `only ${names.length} names`);
    const exceptions = ['clients/go/v1.2.3', 'conf/raftogramctl.bash-completion']; // a git tag, and an old release's file
    const missing = names.filter(({ name }) => !exceptions.includes(name) && !exists(name));
    assert.deepEqual(
      missing.map(({ page, name }) => `${relative(ROOT, page)}: ${name}`),
      [],
    );
  });

  test('name only log events and metrics that exist, in troubleshooting.md', () => {
    const code = ['node', 'frontends']
      .flatMap((folder) => filesBelow(join(ROOT, folder), /\.c$/))
      .map(read)
      .join('\n');
    const names = captures(proseOf(join(ROOT, 'docs/operate/troubleshooting.md')), /`([a-z]+(?:_[a-z]+)+)`/g);
    assert.ok(names.length > 30, `only ${names.length} names`);
    assert.deepEqual(
      names.filter((name) => !code.includes(`"${name.replace(/^raftogram_/, '')}"`)),
      [],
    );
  });

  test('wrap at 120 columns, except for table rows', () => {
    const long = pagesOf(ROOT).flatMap((page) =>
      read(page)
        .split('\n')
        .flatMap((line, i) => (line.length > 120 && !line.startsWith('|') ? [`${relative(ROOT, page)}:${i + 1}`] : [])),
    );
    assertNone(long);
  });
});

function section(page, heading) {
  const [, rest] = read(join(ROOT, page)).split(`\n## ${heading}\n`);
  assert.ok(rest, `${page} has no section "${heading}"`);
  return rest.split('\n## ')[0];
}

// The rows of a table in docs/reference/errors.md. A reason has one row for each of its statuses.
const rowsOf = (heading) =>
  [...section('docs/reference/errors.md', heading).matchAll(/^\| `([A-Z_]+)` \| ([A-Z_]+) \|/gm)].map(
    ([, reason, status]) => ({ reason, status }),
  );
const reasonsOf = (rows) => rows.map(({ reason }) => reason);
const pairOf = ({ reason, status }) => `${reason} ${status}`;

describe('docs/reference/errors.md', () => {
  const folders = ['node/dispatch', 'node/services', 'frontends'];
  const code = [
    ...folders.flatMap((folder) => filesBelow(join(ROOT, folder), /\.[ch]$/)),
    join(ROOT, 'node/auth/identity.c'),
  ]
    .map(read)
    .join('\n');
  const setStatus = [...code.matchAll(/(?:dispatch_status_set\(|\{COMMAND_)[^,]+,\s*DISPATCH_(\w+),\s*"(\w+)"/g)].map(
    ([, status, reason]) => ({ status, reason }),
  );
  const refused = captures(code, /work_refuse_field\(\s*work,\s*"(\w+)"/g).map((reason) => ({
    status: 'INVALID_ARGUMENT',
    reason,
  }));
  const uses = [...setStatus, ...refused];

  test('lists exactly the reasons that the daemon has', () => {
    // Some reasons get there through a macro or a variable, so every "UPPER_CASE" string counts too.
    const statuses = captures(code, /\bDISPATCH_(\w+) = \d+,/g);
    const ircCodes = captures(section('docs/reference/errors.md', 'Codes in IRC'), /^\| `(\w+)` \|/gm);
    const strings = captures(code, /"([A-Z]+(?:_[A-Z]+)+)"/g).filter(
      (name) => ![...statuses, ...ircCodes].includes(name),
    );
    assert.deepEqual(distinct(reasonsOf(rowsOf('Reasons'))), distinct([...strings, ...reasonsOf(uses)]));
  });

  test('gives each reason the status that the daemon sends with it', () => {
    const table = rowsOf('Reasons').map(pairOf);
    assert.ok(uses.length > 50);
    assert.deepEqual(
      uses.map(pairOf).filter((pair) => !table.includes(pair)),
      [],
    );
  });

  test('lists exactly the reasons that raftogram.js adds', () => {
    const daemon = reasonsOf(rowsOf('Reasons'));
    const modules = readdirSync(join(ROOT, 'web/client')).map((name) => `web/client/${name}`);
    const sources = [...modules, 'clients/js/src/consumer.js'].map((path) => read(join(ROOT, path)));
    const added = [...sources.join('\n').matchAll(/Status\.(\w+),\s*'([A-Z_]+)'/g)]
      .filter(([, , reason]) => !daemon.includes(reason))
      .map(([, status, reason]) => `${reason} ${status}`);
    assert.ok(added.length > 0);
    assert.deepEqual(distinct(rowsOf('Reasons from raftogram.js').map(pairOf)), distinct(added));
  });
});

describe('docs/develop/websocket.md', () => {
  const notices = ['node/presence/notices.c', 'node/services/presence/presence.c'].map((path) => join(ROOT, path));
  const code = [...filesBelow(join(ROOT, 'frontends/ws'), /\.[ch]$/), ...notices].map(read).join('\n');

  test('lists exactly the close codes that the daemon has', () => {
    assert.deepEqual(
      distinct(captures(section('docs/develop/websocket.md', 'Close codes'), /^\| (\d+) \|/gm)),
      distinct(captures(code, /\bWS_CLOSE_\w+ = (\d+)/g)),
    );
  });

  test('lists exactly the notifications that the daemon sends', () => {
    const [table] = section('docs/develop/websocket.md', 'Notifications').trim().split('\n\n');
    assert.deepEqual(
      distinct(captures(table, /^\| `(\w+)` \|/gm)),
      distinct(
        captures(
          code,
          /(?:jsonrpc_open_notification\([^,]+, |create_notice\(|presence_notice_create\()([^,)]+)/g,
        ).flatMap((argument) => captures(argument, /"(\w+)"/g)),
      ),
    );
  });
});

// ./do generate reads the help from the source, without a compiler.
describe('docs/reference/cli.md', () => {
  const page = read(join(ROOT, 'docs/reference/cli.md'));
  const help = (...name) => execFileSync(join(BUILD, 'raftogramctl'), ['help', ...name], { encoding: 'utf8' });

  test('has every subcommand of raftogramctl, with its help', () => {
    const [subcommands] = help().split('\nFlags, ');
    const names = captures(subcommands, /^ {2}([a-z-]+) /gm);
    assert.ok(names.length > 12);
    assert.deepEqual(captures(page, /^\| \[`([a-z-]+)`\]\(#/gm), names);
    for (const name of names) {
      const [text] = help(name).split(/^(?:Examples:|Flags, )/m);
      const details = text.trim().split('\n\n').slice(2).join('\n\n'); // after the usage and the summary
      assert.ok(page.includes(details), name);
    }
  });

  test('has exactly the common flags of raftogramctl', () => {
    assert.deepEqual(
      captures(section('docs/reference/cli.md', 'Common flags'), /^\| `(-[a-z-]+)/gm),
      captures(help(), /^ {2}(-[a-z][a-z-]*)/gm),
    );
  });
});

test('SECURITY.md lists exactly the methods that need no credential', () => {
  const code = filesBelow(join(ROOT, 'node/services'), /\.c$/).map(read).join('\n');
  const open = captures(code, /\bMETHOD\(\w+,\s*"(\w+)",[^,]+,[^,]*\bMETHOD_OPEN\b/g);
  assert.equal(open.length, code.match(/\bMETHOD_OPEN\b/g).length, 'a row has a form that this test cannot read');
  const cells = captures(section('SECURITY.md', 'What needs no credential'), /^\| (`.*?) \|/gm);
  assert.deepEqual(distinct(captures(cells.join(), /`(\w+)`/g)), distinct(open));
});

test('no example adds an app under the id of an account of the demo', () => {
  const taken = captures(read(join(ROOT, 'scripts/demo/company.txt')), /^(?:bot|person)\|([^|]+)/gm);
  const added = [
    ...currentPages(),
    ...filesBelow(join(ROOT, 'examples'), /\.md$/),
    ...filesBelow(join(ROOT, 'ctl'), /\.c$/),
  ].flatMap((path) => captures(read(path), /raftogramctl app add ([a-z][\w-]*)/g));
  assert.ok(taken.length > 0 && added.length > 0);
  assert.deepEqual(
    added.filter((id) => taken.includes(id)),
    [],
  );
});
