// A file that hangs: while another process has a lease on it, open() blocks for up to 45 s, as on a dead network mount.
import { spawn } from 'node:child_process';
import { once } from 'node:events';

const HOLD_LEASE = `import fcntl, os, signal, sys
signal.signal(signal.SIGIO, signal.SIG_IGN)
fd = os.open(sys.argv[1], os.O_RDONLY)
while True:
    try:
        fcntl.fcntl(fd, fcntl.F_SETLEASE, fcntl.F_WRLCK)
        break
    except BlockingIOError:
        pass
print(flush=True)
sys.stdin.read()`;

// Resolves to a function that ends it, as does the end of the test.
export async function hang(t, path) {
  const holder = spawn('python3', ['-c', HOLD_LEASE, path], { stdio: ['pipe', 'pipe', 'inherit'] });
  t.after(() => holder.kill());
  await once(holder.stdout, 'data');
  return () => holder.kill();
}
