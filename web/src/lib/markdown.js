// The Markdown lexer. It is a separate chunk, which state/explorer.js loads on demand.
export { Lexer } from 'marked';
