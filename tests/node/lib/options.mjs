// The commands and options of the client, read from its help.

import { firn, listedCommands } from './cli.mjs';

/** The output of `firn help` for every command, by name: '' (the overview), 'ls', 'docs',
 * 'docs ls'. A group precedes its commands. */
export async function helpTexts(group = []) {
  const { out } = await firn(['help', ...group]);
  const below = listedCommands(out, group.length > 0).map((word) => helpTexts([...group, word]));
  return Object.assign({ [group.join(' ')]: out }, ...await Promise.all(below));
}

/** The options under `heading` in a help text, each as its spellings: [['--tag', '-t']]. */
export function listedOptions(text, heading = 'Options') {
  const part = text.split(`\n${heading}:\n`)[1]?.split('\n\n')[0] ?? '';
  return [...part.matchAll(/^ {2}(?:(-\w), | {4})(--[\w-]+)/gm)]
    .map(([, short, long]) => (short ? [long, short] : [long]));
}

/** All commands, each as its words. A group precedes its commands. */
export const commandNames = async () =>
  Object.keys(await helpTexts()).filter(Boolean).map((name) => name.split(' '));
