// The page Settings.
export { ThisMachine as Settings } from './node.js';
