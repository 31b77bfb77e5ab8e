// A real EventSource for each URL in the arguments. Prints one line of JSON for each event.
// Node.js needs --experimental-eventsource.

for (const url of process.argv.slice(2)) {
  const source = new globalThis.EventSource(url);
  for (const type of ['message', 'reset', 'tag', 'key', 'insert_local']) {
    source.addEventListener(type, ({ data }) => console.log(JSON.stringify({ url, type, data })));
  }
}

// An EventSource that waits to reconnect does not keep the process alive.
setInterval(() => {}, 60_000);
