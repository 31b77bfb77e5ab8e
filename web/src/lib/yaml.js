// The YAML parser. It is a separate chunk, which lib/syntax.js loads on demand.
export { load } from 'js-yaml';
