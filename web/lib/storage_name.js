// Names what this installation stores in the browser. Another path prefix of the origin may be another cluster, which
// must neither show nor erase it. Earlier releases used the plain name under every prefix, so the first prefix that is
// opened keeps that name, and with it their data.

const PLAIN = 'raftogram';
const OWNER_KEY = 'raftogram-owner'; // a logout erases the keys that begin with "raftogram."
const BASE = new URL('../', import.meta.url).pathname;

function ownsPlainName() {
  try {
    if (localStorage.getItem(OWNER_KEY) === null) localStorage.setItem(OWNER_KEY, BASE);
    return localStorage.getItem(OWNER_KEY) === BASE;
  } catch {
    return true; // the storage is full or forbidden
  }
}

export const STORAGE_NAME = ownsPlainName() ? PLAIN : PLAIN + BASE;
