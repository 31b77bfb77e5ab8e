// The commands of the manual, read from Markdown pages and from help texts. README.md of the
// tests describes the rules for writers.

import { spawnSync } from 'node:child_process';
import { stripVTControlCharacters } from 'node:util';

const MARK = /^ *<!-- not run( below)?: \S.* -->$/;
const FENCE = /^ *```(\w*)$/;
const SHELLS = ['', 'sh', 'bash', 'shell', 'console'];
const CELL = /\| `((?:sudo )?(?:firn|curl) [^`]+)` (?=\|)/g;

/** Is this a complete command, rather than the start of a loop or of a here-document? */
function isComplete(text) {
  if (text.endsWith('\\')) return false;
  if (!/<<|\b(do|then|case)\b|[{(|&]\s*(#.*)?$/m.test(text)) return true;
  const { status, stderr } = spawnSync('bash', ['-n'], { input: text, encoding: 'utf8' });
  return status === 0 && stderr === '';
}

/** A block in which "$ " begins each command, and the other lines are output. */
function splitTranscript(lines, line) {
  const commands = [];
  for (const [i, text] of lines.entries()) {
    const last = commands.at(-1);
    if (text.startsWith('$ ')) commands.push({ line: line + i, text: text.slice(2), shown: [] });
    else if (!isComplete(last.text)) last.text += `\n${text}`;
    else if (text.trim() !== '') last.shown.push(text);
  }
  return commands;
}

/** The first of the `shown` lines that `screen` lacks, or has out of order. A word with a digit, with
 * its unit, stands for any such word, and an ellipsis for any text. */
export function findUnprinted(shown, screen) {
  const normalize = (text) => text.trim().replace(/\s+/g, ' ')
    .replace(/[^\s…]*\d[^\s…]*( (([KMGT]i|[kMGT])?B(\/s)?|ms|s|min|h|d)\b[,.;:)]*)?/g, '0');
  const printed = stripVTControlCharacters(screen).split(/[\r\n]+/).map(normalize);
  let at = 0;
  return shown.find((text) => {
    const parts = normalize(text.replace(/\S*…\S*/g, '…')).split('…').map((part) => part.trim().replace(/[^\w\s]/g, '\\$&'));
    const pattern = new RegExp(`^${parts.join('.*')}$`);
    at = printed.findIndex((candidate, i) => i >= at && pattern.test(candidate)) + 1;
    return at === 0;
  });
}

/** The lines of a block, the first of which has the number `line`, as [{ line, text }]. A command of a
 * transcript also has `shown`, its output. */
function splitCommands(lines, line) {
  const indent = lines[0].search(/\S/);
  if (lines[0].startsWith('$ ', indent)) return splitTranscript(lines.map((l) => l.slice(indent)), line);
  const commands = [];
  for (let begin = 0, end = 1; end <= lines.length; end++) {
    const text = lines.slice(begin, end).map((l) => l.slice(indent)).join('\n');
    if (end < lines.length && !isComplete(text)) continue;
    if (!/^\s*(#.*)?$/.test(text)) commands.push({ line: line + begin, text });
    begin = end;
  }
  return commands;
}

/** The block or table that begins at lines[at]: { end, commands }. Other text has no commands
 * and is one line long. */
function readElement(lines, at) {
  const endOf = (belongs) => {
    const end = lines.findIndex((line, i) => i > at && !belongs(line));
    return end < 0 ? lines.length : end;
  };
  const language = FENCE.exec(lines[at])?.[1];
  if (language !== undefined) {
    const end = endOf((line) => !FENCE.test(line));
    const isShell = SHELLS.includes(language);
    return { end: end + 1, commands: isShell ? splitCommands(lines.slice(at + 1, end), at + 2) : [] };
  }
  if (/^ {4}/.test(lines[at]) && !lines[at - 1]) {
    const end = endOf((line) => /^( {4}|$)/.test(line) && !MARK.test(line));
    return { end, commands: splitCommands(lines.slice(at, end), at + 1) };
  }
  if (lines[at].startsWith('|')) {
    const end = endOf((line) => line.startsWith('|'));
    return { end, commands: lines.slice(at + 2, end).flatMap((row, i) => [...row.matchAll(CELL)]
      .map(([, text]) => ({ line: at + i + 3, text: text.replaceAll('\\|', '|') }))) };
  }
  return { end: at + 1, commands: [] };
}

/** The commands of a Markdown page that have no mark, in order: [{ line, text }]. */
export function commandsOfPage(markdown) {
  const lines = markdown.split('\n');
  const found = [];
  let isMarked = false;
  for (let at = 0; at < lines.length;) {
    const mark = MARK.exec(lines[at]);
    if (mark?.[1]) break;
    if (mark || lines[at] === '') {
      isMarked ||= mark !== null;
      at++;
      continue;
    }
    const { end, commands } = readElement(lines, at);
    if (!isMarked) found.push(...commands);
    isMarked = false;
    at = end;
  }
  return found;
}

/** The examples of a help text: indented paragraphs that call firn, other than the lists of
 * options and commands. The overview explains its examples without a "#". */
export function commandsOfHelp(text) {
  return [...text.matchAll(/^(?<!^(?:Options.*|Commands):\n)(?<!^ .*\n)(?: {2}.*\n)+/gm)]
    .filter(([block]) => /(^ +|sudo |\()firn [a-z-]/m.test(block))
    .flatMap(({ 0: block, index }) => splitCommands(
      block.trimEnd().replace(/^( {2}firn .*?\S) {2,}(?=[a-z])/gm, '$1 # ').split('\n'),
      text.slice(0, index).split('\n').length));
}

/** The commands that a text mentions between backquotes, each as its words after "firn". */
export function mentionedCommands(text) {
  return [...text.replace(/^ *```[^]*?^ *```/gm, '').matchAll(/`([^`]+)`/g)]
    .map(([, span]) => /^(?:sudo\s+)?firn\s+([^|;>]+)/.exec(span)?.[1].trim().split(/\s+/))
    .filter(Boolean);
}
