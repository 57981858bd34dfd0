// Client message ids, which make it safe to repeat a send.

const ID_BYTES = 16;
const HEX = Array.from({ length: 256 }, (_, byte) => byte.toString(16).padStart(2, '0'));

// Node.js 18 has no global crypto. The name is computed, so that bundlers do not look for the module.
const crypto =
  globalThis.crypto ??
  // eslint-disable-next-line no-restricted-syntax -- browsers have crypto, and never get here
  (await import(/* @vite-ignore */ /* webpackIgnore: true */ ['node', 'crypto'].join(':'))).webcrypto;
const randomBytes = new Uint8Array(4096); // drawn for many ids at once
let randomUsed = 0;

// Returns 128 random bits. crypto.randomUUID() is missing on plain http pages.
export function newClientMessageId() {
  if (randomUsed === 0) crypto.getRandomValues(randomBytes);
  let id = '';
  for (let i = 0; i < ID_BYTES; i += 1) id += HEX[randomBytes[randomUsed + i]];
  randomUsed = (randomUsed + ID_BYTES) % randomBytes.length;
  return id;
}
