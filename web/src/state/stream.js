// Connections that a tab holds only while it is visible, since a browser allows six connections to a node.
import { wantedLogin } from './login.js';

const retryMs = 3000;

/**
 * Calls `start` whenever the tab is shown, and aborts its signal when the tab is hidden. Returns the
 * function that ends this.
 * @type {(start: (signal: AbortSignal) => void) => () => void}
 */
export function whileVisible(start) {
  /** @type {AbortController | null} */
  let running = null;
  const stop = () => {
    running?.abort();
    running = null;
  };
  const update = () => {
    if (document.hidden) stop();
    else if (!running) start((running = new AbortController()).signal);
  };
  document.addEventListener('visibilitychange', update);
  update();
  return () => {
    document.removeEventListener('visibilitychange', update);
    stop();
  };
}

/**
 * For useEffect: the event stream of one document, or of the consistent keys. The handler `reset` runs
 * whenever events may have been missed.
 * @type {(path: string, handlers: Record<string, (event: MessageEvent) => void> &
 *   { reset: () => void }) => () => void}
 */
export const followStream = (path, handlers) => whileVisible((signal) => {
  /** @type {EventSource | null} */
  let source = null;
  let timer = 0;
  const stop = () => {
    clearTimeout(timer);
    source?.close();
  };
  const start = () => {
    stop();
    if (wantedLogin.value) return;
    source = new EventSource(path);
    for (const [type, handler] of Object.entries(handlers)) source.addEventListener(type, handler);
    source.onopen = handlers.reset;
    // A browser does not reconnect after a response that was not a stream.
    source.onerror = () => {
      if (source?.readyState === EventSource.CLOSED) timer = setTimeout(start, retryMs);
    };
  };
  signal.addEventListener('abort', wantedLogin.subscribe(start));
  signal.addEventListener('abort', stop);
});
