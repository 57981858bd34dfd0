// The present time by the node's clock, and the user's time zones.
import { promptly } from '../lib/connection.js';
import { deviceZone } from '../lib/times.js';
import { loadSettings } from '../notifications/hours.js';
import { session, tab } from '../store/state.js';
import { AHEAD_MAX_MS, wallOf } from './zoned_time.js';

const WEEKS = 52;

/** The monotonic clock ignores a correction of the device's, but stops during sleep, which also ends the connection. */
export const nowMs = () =>
  Math.round(
    tab.isConnected && tab.timeOriginMs ? tab.timeOriginMs + performance.now() : Date.now() + session.clockOffsetMs,
  );

/** The device's zone, and the account's if its clocks differ within the next year. */
export function knownZones() {
  const [own, saved, now] = [deviceZone(), session.notifications?.timeZone, nowMs()];
  if (!saved || saved === own) return [own];
  const samples = Array.from({ length: WEEKS }, (_, week) => now + (week * AHEAD_MAX_MS) / WEEKS);
  try {
    return samples.some((unixMs) => wallOf(unixMs, saved) !== wallOf(unixMs, own)) ? [own, saved] : [own];
  } catch {
    return [own]; // this browser does not know it
  }
}

/** @param {import('../raftogram.js').Client} client */
export const loadZones = (client) => promptly(() => loadSettings(client, {})).then(knownZones, knownZones);
