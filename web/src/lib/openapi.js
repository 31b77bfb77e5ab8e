// Operations of openapi.json as the API page shows them, and requests as code.

/**
 * @typedef {{ name: string, in: string, required: boolean, description: string,
 *   example: string, values: string[] }} Param
 */
/**
 * @typedef {{ id: string, method: string, path: string, tag: string, summary: string,
 *   description: string, params: Param[], bodyType: string, bodyExample: string }} Operation
 */

const methods = ['get', 'post', 'put', 'patch', 'delete'];

/** `document`: openapi.json, untyped. @type {(document: any, it: any) => any} */
function resolved(document, it) {
  const found = /^#\/(.+)$/.exec(it?.$ref ?? '');
  if (!found) return it;
  const target = found[1].split('/').reduce((at, name) => at?.[name], document);
  return { ...resolved(document, target), ...it, $ref: undefined };
}

/** @type {(document: any, of: any) => Param} */
function paramOf(document, of) {
  const p = resolved(document, of);
  const schema = resolved(document, p.schema) ?? {};
  return {
    name: p.name, in: p.in, required: Boolean(p.required), description: p.description ?? '',
    example: String(p.example ?? schema.default ?? ''), values: schema.enum ?? [],
  };
}

/** @type {(content: any) => string} */
function exampleOf(content) {
  const example = content?.example ?? Object.values(content?.examples ?? {})[0]?.value;
  return example == null ? '' : JSON.stringify(example, null, 2);
}

/** @type {(document: any) => Operation[]} */
export const operationsOf = (document) => Object.entries(document.paths).flatMap(([path, item]) =>
  methods.filter((method) => item[method]).map((method) => {
    const of = item[method];
    const body = resolved(document, of.requestBody)?.content ?? {};
    const bodyType = body['application/json'] ? 'application/json' : Object.keys(body)[0] ?? '';
    return {
      id: of.operationId, method: method.toUpperCase(), path, tag: of.tags?.[0] ?? 'others',
      summary: of.summary ?? '', description: of.description ?? '',
      params: [...item.parameters ?? [], ...of.parameters ?? []].map((p) => paramOf(document, p)),
      bodyType, bodyExample: bodyType === 'application/json' ? exampleOf(body[bodyType]) : '',
    };
  }));

/**
 * The path of a request, relative to the page.
 * @type {(of: Operation, values: Record<string, string>) => string}
 */
export function pathOf(of, values) {
  const path = of.path.replace(/^\//, '').replace(/\{([^}]+)\}/g, (whole, name) =>
    (values[name] ? values[name].split('/').map(encodeURIComponent).join('/') : whole));
  const query = new URLSearchParams(of.params
    .filter((p) => p.in === 'query' && values[p.name]).map((p) => [p.name, values[p.name]]));
  return String(query) ? `${path}?${query}` : path;
}

/** @type {(text: string) => string} */
const shell = (text) => `'${text.replaceAll("'", "'\\''")}'`;

/** @typedef {{ method: string, url: string, body: string }} Request */

/** The same request in three languages. @type {Record<string, (r: Request) => string>} */
export const languages = {
  curl: ({ method, url, body }) => ['curl --fail-with-body', method === 'GET' ? '' : `-X ${method}`,
    body && `--json ${shell(body)}`, shell(url)].filter(Boolean).join(' '),
  Python: ({ method, url, body }) => [
    'import json, urllib.request', '',
    'request = urllib.request.Request(', `    ${JSON.stringify(url)}, method=${JSON.stringify(method)},`,
    ...(body ? ['    headers={"Content-Type": "application/json"},',
      `    data=${JSON.stringify(body)}.encode(),`] : []),
    ')', 'with urllib.request.urlopen(request) as response:', '    print(json.load(response))',
  ].join('\n'),
  JavaScript: ({ method, url, body }) => [
    `const response = await fetch(${JSON.stringify(url)}, {`, `  method: ${JSON.stringify(method)},`,
    ...(body ? ["  headers: { 'Content-Type': 'application/json' },",
      `  body: ${JSON.stringify(body)},`] : []),
    '});', 'console.log(await response.json());',
  ].join('\n'),
};
