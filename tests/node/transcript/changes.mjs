// The intended differences from the previous release, as the test prints them:
//
//     { reason: 'A sentence.', steps: { 'ivy: firn cluster ls': ['out.1.1: "-" -> "connected"'] } }

/** @type {import('./transcript.mjs').Change[]} */
export const CHANGES = [];
