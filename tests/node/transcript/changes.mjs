// The intended differences from the previous release, as the test prints them.

const newLevel = (path) => ['current', 'supported'].map((field) => `${path}.feature_level.${field}: 5 -> 6`);

/** @type {import('./transcript.mjs').Change[]} */
export const CHANGES = [
  {
    reason: 'A new cluster uses the new feature level.',
    steps: { 'atlas: GET /cluster': newLevel('body'), 'ivy: GET /cluster': newLevel('body'), 'ivy: GET /node': newLevel('body.cluster') },
  },
  {
    reason: 'A rule of --exclude-from with a full path was ignored, so the secret was sent.',
    steps: {
      'atlas: cp -a site b; echo $PWD/b/.env >rules; firn add $PWD/b --exclude-from rules >&2 && firn ls b':
        ['out loses ["file","7","1","46759a53eb825997f2f8a187a019e94c648d0f234a6b0cc816857f37855c751f",".env"]'],
    },
  },
  {
    reason: 'A rollback after a preload over REST moved the channel back. It cancels the preload, as in 0.5.0.',
    steps: { 'atlas: firn images get web:stable -o - | sed -n 1p': ['out.0.0: "3" -> "2"'] },
  },
  {
    reason: 'A restarted follower started a service that was stopped on purpose. It only reports, as in 0.5.0.',
    steps: { 'birch: cat state': ['out.0.0: "running" -> "stopped"'] },
  },
  {
    reason: 'A key that is a prefix of another was refused, and the deletion of a prefix left the keys of other nodes.',
    steps: {
      'atlas: firn docs ls -q notes': ['out loses ["app/host"]'],
      'atlas: firn docs set hosts host2 up': ['exit: 1 -> 0'],
      'atlas: firn docs rm hosts host1': ['exit: 1 -> 0'],
      'atlas: firn docs ls -q hosts': ['out.0.0: "host1" -> "host10"', 'out.1.0: "host10" -> "host2"'],
    },
  },
  {
    reason: 'A consumer could not ping a healthy consumer, and listed it like a dead one. Both worked in 0.5.0.',
    steps: {
      'ivy: firn cluster ls': ['out.1.1: "-" -> "connected"'],
      'ivy: GET /cluster': ['body.members.1.connected: false -> true'],
      'ivy: firn ping -c 1 --timeout 40 hazel': ['exit: 1 -> 0'],
      'ivy: firn peers -q --state connected': ['out gains ["$hazel"]'],
    },
  },
];
