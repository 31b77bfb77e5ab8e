// Compiles the templates of htm into calls of Preact's h(). The calls compress better than the
// templates, and the bundle needs no parser for them.
import { parse } from 'acorn';
import htm from 'htm/mini';
/** @import { AnyNode, TemplateLiteral } from 'acorn' */

/** Encloses the index of an expression, which htm sees in place of the expression's value. */
const mark = '\0';

/** @type {(template: TemplateLiteral, expressions: string[]) => string} */
function compileTemplate({ quasis }, expressions) {
  const strings = quasis.map((it) => it.value.cooked ?? '');
  /** @type {(value: any) => string} a text, an attribute's value, an element, or several elements */
  function codeOf(value) {
    if (Array.isArray(value)) return `[${value.map(codeOf)}]`;
    if (typeof value !== 'string') return value?.code ?? String(value);
    const [before, index, after, ...more] = value.replace(/\s*\n\s*/g, ' ').split(mark);
    if (!index) return JSON.stringify(before);
    if (before || after || more.length) throw new Error(`An attribute mixes text and an expression: ${strings.join('…')}`);
    return `(${expressions[Number(index)]})`;
  }
  /** @type {(type: string, props: object | null, ...children: unknown[]) => { code: string }} */
  function element(type, props, ...children) {
    const fields = Object.entries(props ?? {}).map(([name, value]) =>
      (name.startsWith(mark) ? `...${codeOf(name)}` : `${JSON.stringify(name)}: ${codeOf(value)}`));
    return { code: `createElement(${[codeOf(type), props ? `{${fields}}` : 'null', ...children.map(codeOf)]})` };
  }
  // htm copies the fields of a spread value, so its placeholder is the name of a field.
  const placeholders = expressions.map((_, i) =>
    (/\s\.\.\.$/.test(strings[i]) ? { [mark + i + mark]: true } : mark + i + mark));
  return codeOf(htm.bind(element)(Object.assign(strings, { raw: strings }), ...placeholders));
}

/** @param {string} source a module */
export function compileTemplates(source) {
  /** @type {(node: AnyNode) => string} */
  function compile(node) {
    if (node.type === 'ImportDeclaration' && node.source.value === 'htm/preact')
      return "import { createElement } from 'preact';";
    if (node.type === 'TaggedTemplateExpression' && node.tag.type === 'Identifier' && node.tag.name === 'html')
      return compileTemplate(node.quasi, node.quasi.expressions.map(compile));
    /** @type {AnyNode[]} */
    const children = Object.values(node).flat().filter((it) => it?.type);
    let [code, at] = ['', node.start];
    // The key and the value of a shorthand property have the same range.
    for (const child of children.sort((a, b) => a.start - b.start || b.end - a.end)) {
      if (child.start < at) continue;
      code += source.slice(at, child.start) + compile(child);
      at = child.end;
    }
    return code + source.slice(at, node.end);
  }
  return compile(parse(source, { ecmaVersion: 'latest', sourceType: 'module' }));
}
