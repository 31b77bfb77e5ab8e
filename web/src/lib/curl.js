// Requests as curl commands for a POSIX shell.

/** One word for the shell. @type {(text: string) => string} */
export const quote = (text) => (/^[\w./:=@%+,-]+$/.test(text) ? text : `'${text.replaceAll("'", "'\\''")}'`);

/**
 * @typedef {object} CurlOptions
 * @property {Record<string, string>} [headers]
 * @property {string} [json] the body, as JSON text
 * @property {string} [text] the body, as text of the type in `headers`
 * @property {string} [file] the name of the file that is the body
 * @property {string} [output] the name of the file that receives the response
 * @property {boolean} [showsHeaders]
 * @property {boolean} [isStream]
 * @property {boolean} [mayRedirect]
 * @property {boolean} [isMultiline]
 * @property {string} [token] a word for the shell, so it may be a variable
 * @property {string} [fingerprint] of the server's self-signed certificate, as in a Session
 */

/** curl reads "-" as the standard input or output. @type {(name: string) => string} */
const fileWord = (name) => quote(name.startsWith('-') ? `./${name}` : name);

/** The node reports the hash in base64url, but curl compares padded base64. @type {(fingerprint: string) => string} */
const pinOf = (fingerprint) => `sha256//${fingerprint.replaceAll('-', '+').replaceAll('_', '/').padEnd(44, '=')}`;

/** @type {(method: string, url: string, options?: CurlOptions) => string} */
export function curlCommand(method, url, options = {}) {
  const { headers = {}, json, text, file, output, showsHeaders, isStream, mayRedirect, token, fingerprint } = options;
  const impliedMethod = file ? 'PUT' : (json ?? text) === undefined ? 'GET' : 'POST';
  const lines = [[
    // The body of an error is worth printing, but must not be saved as the file.
    `curl ${output ? '-f' : '--fail-with-body'}`,
    showsHeaders && '-i',
    isStream && '-N',
    mayRedirect && '-L',
    /[[\]{}#]/.test(`${file}${output}`) && '--globoff',
    token && `--oauth2-bearer ${token}`,
  ], [
    // -k skips only the check of the issuer and the name. curl still refuses any other key.
    fingerprint && `-k --pinnedpubkey ${quote(pinOf(fingerprint))}`,
  ], ...Object.entries(headers).map(([name, value]) => [`-H ${quote(`${name}: ${value}`)}`]), [
    json !== undefined && `--json ${quote(json)}`,
    text !== undefined && `--data-raw ${quote(text)}`,
    file && `-T ${fileWord(file)}`,
    output && `-o ${fileWord(output)}`,
  ], [
    method !== impliedMethod && `-X ${method}`,
    quote(url),
  ]];
  return lines.map((words) => words.filter(Boolean).join(' ')).filter(Boolean).join(options.isMultiline ? ' \\\n  ' : ' ');
}
