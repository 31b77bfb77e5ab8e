// The page Keys.
export { Documents as Keys } from './documents.js';
