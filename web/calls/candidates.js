// Keeps the participants' own addresses out of what a pair with a guest exchanges. The browser's relay-only policy does
// most of that, but the other side may be any program, so the same filters apply to what is sent and what is received.

/** @param {string} candidate RFC 8839 5.1: its type is the eighth word */
export const isRelayed = (candidate) => candidate.split(' ')[7] === 'relay';

/** @param {string} text a relayed candidate also names the address from which the relay was reached */
export const withoutOrigin = (text) => text.replace(/ raddr \S+ rport \d+/g, ' raddr 0.0.0.0 rport 0');

/** @param {string} sdp */
export const relayedOnly = (sdp) =>
  withoutOrigin(sdp)
    .replace(/^a=candidate:.*\r?\n?/gm, (line) => (isRelayed(line.trim()) ? line : ''))
    .replace(/^([oc]=.*|a=rtcp:.*)IN IP[46] \S+/gm, '$1IN IP4 0.0.0.0');
