// Which call this tab takes part in. It is all that the rest of the web UI loads of a call's engine.
import { signal } from '../store/effects.js';

/** @type {{value: {channelId: string, callId: string} | null}} A new call has no id at first. */
export const currentCall = signal(null);
