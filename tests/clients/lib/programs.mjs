// Builds and runs programs that use the libraries in this checkout.
import { execFile, execFileSync } from 'node:child_process';
import { basename, dirname, join, resolve } from 'node:path';
import { BUILD, ROOT } from '../../integration/lib/paths.mjs';

export const PYTHON_ENV = { PYTHONPATH: join(ROOT, 'clients/python/src'), PYTHONDONTWRITEBYTECODE: '1' };

/** Builds the Go program in `dir`, which is absolute or relative to the checkout. Returns the path of the binary. */
export function buildGo(dir) {
  const cwd = resolve(ROOT, dir);
  const binary = join(BUILD, 'clients', `${basename(dirname(cwd))}-${basename(cwd)}`);
  execFileSync('go', ['build', '-o', binary, '.'], { cwd, stdio: ['ignore', 'inherit', 'inherit'] });
  return binary;
}

/** Runs a program to its end. Resolves to its stdout, or rejects with all its output. */
export function run([program, ...args], { env, ...options } = {}) {
  return new Promise((done, fail) => {
    execFile(program, args, { timeout: 300000, ...options, env: { ...process.env, ...env } },
      (error, stdout) => (error ? fail(new Error(`${error.message}\n${stdout}`)) : done(stdout)));
  });
}
