// Throwaway CAs and certificates, by openssl.
import { execFileSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

const openssl = (...args) => execFileSync('openssl', args, { stdio: ['ignore', 'pipe', 'pipe'] });
const newKey = ['-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:P-256', '-nodes'];

export class Authority {
  // With `parent`, an intermediate CA.
  constructor(dir, name = 'ca', { parent, days = 10, constraints = 'CA:TRUE' } = {}) {
    this.dir = dir;
    this.name = name;
    this.key = join(dir, `${name}.key`);
    this.cert = join(dir, `${name}.pem`);
    if (parent) {
      parent.sign(name, 'basicConstraints=critical,CA:TRUE\nkeyUsage=critical,keyCertSign\n', days);
      return;
    }
    openssl('req', '-x509', ...newKey, '-keyout', this.key, '-out', this.cert, '-subj', `/CN=${name}`, '-days', `${days}`,
      '-addext', `basicConstraints=critical,${constraints}`, '-addext', 'keyUsage=critical,keyCertSign');
  }

  get pem() { return readFileSync(this.cert); }

  // `names` as openssl has them: 'DNS:node1,IP:127.0.0.1'. Days 0: it has expired.
  issue(file, names, { days = 10, usage = 'serverAuth,clientAuth' } = {}) {
    return this.sign(file, `subjectAltName=${names}\nextendedKeyUsage=${usage}\n`, days);
  }

  sign(file, extensionsText, days) {
    const base = join(this.dir, file);
    const [key, cert, request, extensions] = ['key', 'pem', 'csr', 'ext'].map((end) => `${base}.${end}`);
    openssl('req', '-new', ...newKey, '-keyout', key, '-out', request, '-subj', `/CN=${file}`);
    writeFileSync(extensions, extensionsText);
    openssl('x509', '-req', '-in', request, '-CA', this.cert, '-CAkey', this.key, '-CAcreateserial', '-days', `${days}`,
      '-extfile', extensions, '-out', cert);
    return { key, cert, keyPem: readFileSync(key), certPem: readFileSync(cert) };
  }
}
