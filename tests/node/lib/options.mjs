// The options of the client, and the uses of them in the source text of tests.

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

/** The string literals from the start of `source` to the end of the enclosing list. */
function literalsOfList(source) {
  const found = [];
  let depth = 0;
  for (const [token, , text] of source.matchAll(/(['"`])((?:\\.|(?!\1).)*)\1|[()[\]]/g)) {
    if (text !== undefined) found.push(text);
    else if ('(['.includes(token)) depth++;
    else if (--depth < 0) break;
  }
  return found;
}

const isOption = (word) => /^--?[a-z]/i.test(word);
const hasHelper = (code, name) => code.includes(`'${name.replace(' ', "', '")}', ...args`);

/** The options that JavaScript `source` passes to the commands `names`, as "docs ls --author".
 *
 * A use is an array or argument list that has the words of the command and then the option as
 * string literals: ['docs', 'ls', name, '--author', id]. A file that has a helper with
 * ['docs', ...args] may leave out the group, and a test that has one with ['limits', ...args]
 * may leave out the command. */
export function usedOptions(source, names) {
  const code = source.replace(/^\s*\/\/.*/gm, '');
  const helpers = names.filter((name) => hasHelper(code, name));
  const uses = [];
  for (const { 1: first, 2: second, index } of
    code.matchAll(/(?<=[[(,]\s*)'([a-z]+)'(?:,\s*'([a-z]+)')?/g)) {
    const name = [`${first} ${second}`, ...helpers.map((group) => `${group} ${first}`), first]
      .find((candidate) => names.includes(candidate));
    if (name) uses.push([name, literalsOfList(code.slice(index))]);
  }
  for (const statement of code.split(/\n(?=\w)/)) {
    const words = [...statement.matchAll(/'(-[\w-]+)/g)].map(([, word]) => word);
    for (const name of helpers) if (hasHelper(statement, name)) uses.push([name, words]);
  }
  return uses.flatMap(([name, words]) =>
    words.filter(isOption).map((word) => `${name} ${word.split('=')[0]}`));
}
