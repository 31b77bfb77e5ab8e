// The page Access.
export { ThisMachine as Access } from './node.js';
