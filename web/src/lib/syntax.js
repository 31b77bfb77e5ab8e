// JSON and YAML in document values: format detection, validation and syntax
// highlighting.

/** @typedef {'json' | 'yaml' | ''} Syntax */

/**
 * Detects the format from the key's extension, otherwise from the first character.
 * @type {(key: string, text: string) => Syntax}
 */
export function syntaxOf(key, text) {
  if (/\.json$/i.test(key)) return 'json';
  if (/\.ya?ml$/i.test(key)) return 'yaml';
  return /^\s*[{[]/.test(text) ? 'json' : '';
}

/** "line 3: …" @type {(text: string, at: number) => string} */
const lineAt = (text, at) => `line ${text.slice(0, at).split('\n').length}`;

/** Returns the syntax error, or '' if the text is JSON. @type {(text: string) => string} */
export function jsonFault(text) {
  try {
    JSON.parse(text);
    return '';
  } catch (error) {
    const { message } = Object(error);
    const at = /position (\d+)/.exec(message)?.[1];
    return at ? `${lineAt(text, Number(at))}: ${message.replace(/ (in JSON )?at position .*/s, '')}`
      : String(message);
  }
}

/**
 * Returns the syntax error, or '' if the text is well formed. The YAML parser is loaded on
 * first use.
 * @type {(text: string, syntax: Syntax) => Promise<string>}
 */
export async function faultOf(text, syntax) {
  if (syntax === 'json') return jsonFault(text);
  try {
    if (syntax === 'yaml') (await import('./yaml.js')).checkYaml(text);
    return '';
  } catch (error) {
    const { message, mark, reason } = Object(error);
    return mark ? `line ${mark.line + 1}: ${reason}` : String(message);
  }
}

// Matches a key, a string, a comment, a number or a keyword. YAML keys are unquoted.
const json = /("(?:[^"\\\n]|\\.)*")(\s*:)?|(-?\b\d+(?:\.\d+)?(?:[eE][-+]?\d+)?\b)|\b(true|false|null)\b/g;
const yaml = /^([ \t]*(?:- +)*)([^\s#:'"[{&*!|>%@`-][^:#\n]*|"[^"\n]*")(?=:(?:\s|$))|(#[^\n]*)|("(?:[^"\\\n]|\\.)*"|'[^'\n]*')|(?<=[:[,-] )(-?\d+(?:\.\d+)?)(?=\s*(?:$|[,\]#}]))|\b(true|false|null|yes|no)\b(?=\s*(?:$|[,\]#}]))/gm;

/** @typedef {[kind: '' | 'key' | 'text' | 'number' | 'word' | 'comment', piece: string]} Piece */

/** @type {(found: RegExpExecArray, syntax: Syntax) => Piece[]} */
function piecesOf(found, syntax) {
  const [all, one, two, three, four, five, six] = found;
  if (syntax === 'json')
    return one ? [[two ? 'key' : 'text', one], ['', two ?? '']]
      : [[three ? 'number' : 'word', all]];
  if (two) return [['', one], ['key', two]];
  return [[three ? 'comment' : four ? 'text' : five ? 'number' : six ? 'word' : '', all]];
}

/** @type {(text: string, syntax: Syntax) => Piece[]} */
export function coloured(text, syntax) {
  if (!syntax) return [['', text]];
  const pattern = new RegExp(syntax === 'json' ? json : yaml);
  /** @type {Piece[]} */
  const pieces = [];
  let end = 0;
  for (let found = pattern.exec(text); found; found = pattern.exec(text)) {
    pieces.push(['', text.slice(end, found.index)], ...piecesOf(found, syntax));
    end = found.index + found[0].length;
    if (!found[0]) pattern.lastIndex++;
  }
  return [...pieces, /** @type {Piece} */ (['', text.slice(end)])].filter(([, piece]) => piece);
}
