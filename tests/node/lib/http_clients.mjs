// Common HTTP clients behind one interface. None of them verifies the certificate. A client has only the
// operations that it supports; each operation takes { url, token } and more, and resolves to { ok, text }.
//
//     download { out }          a new download, in parallel ranges if the client can do that
//     resume   { out, etag }    continue the partial file `out`
//     put      { file, etag }   send a file without Expect, and with If-Match if `etag` is set
//     etagOf   {}               `text` is the ETag, as received by a client that accepts compression
//     watch    { word }         `text` is the first line of an event stream that contains `word`
//
// A client with `failedWrite` does not read the response after the server has closed a TLS connection during
// the body. That pattern matches its error.

import { execFile } from 'node:child_process';
import { basename, dirname } from 'node:path';

import { lacking, lackingPythonModule, lackingQemuHttp } from './installed.mjs';
import { STEP_MS } from './wait.mjs';

const run = (program, ...args) => new Promise((resolve) => {
  execFile(program, args.flat().filter(Boolean), { timeout: STEP_MS, killSignal: 'SIGKILL', env: { PATH: process.env.PATH, LANG: 'C.UTF-8' } },
    (error, stdout, stderr) => resolve({ ok: !error, text: error ? `${error.code ?? error.signal}: ${stdout}${stderr}` : stdout.trim() }));
});

const curl = ({ url, token }, ...args) => run('curl', '-qsSkL', '--fail-with-body', '--oauth2-bearer', token, ...args, url);

const wget = ({ url, token }, ...args) =>
  run('wget', '--no-config', '-nv', '--tries=1', '--no-check-certificate', `--header=Authorization: Bearer ${token}`, ...args, url);

const aria2 = ({ url, token, out }, ...args) => run('aria2c', '--no-conf', '--check-certificate=false', '--max-tries=1', '-x4', '-k1M',
  '--file-allocation=none', `--header=Authorization: Bearer ${token}`, '-d', dirname(out), '-o', basename(out), ...args, url);

// Debian's Python, because another one may lack the package python3-requests.
const python = (options, code) => run('/usr/bin/python3', '-W', 'ignore', '-c', `
import json, os, sys, requests
o = json.loads(sys.argv[1])
def call(method, headers={}, **more):
    r = requests.request(method, o["url"], headers={"Authorization": "Bearer " + o["token"], **headers}, verify=False, **more)
    return r if r.ok else sys.exit(f"{r.status_code} {r.text}")
${code}`, JSON.stringify(options));

/** The reason to skip a test of all clients, or false. */
export const clientsMissing = lacking('wget', 'aria2c', 'rclone') || lackingQemuHttp() || lackingPythonModule('requests');

export const CLIENTS = {
  curl: {
    download: (it) => curl(it, '--remove-on-error', '-o', it.out),
    resume: (it) => curl(it, '-C', '-', '-o', it.out),
    put: (it) => curl(it, '-H', 'Expect:', it.etag && ['-H', `If-Match: ${it.etag}`], '-X', 'PUT', '--data-binary', `@${it.file}`,
      '-H', 'Content-Type: application/octet-stream'),
    etagOf: (it) => curl(it, '--compressed', '-o', '/dev/null', '-w', '%header{etag}'),
    watch: ({ url, token, word }) =>
      run('bash', '-c', 'grep -m1 "$2" <(curl -qsSkN --oauth2-bearer "$1" "$0"); kill $!', url, token, word),
  },
  wget: {
    failedWrite: /^4:/,
    download: (it) => wget(it, '-O', it.out),
    resume: (it) => wget(it, '-c', '-O', it.out),
    put: (it) => wget(it, '--method=PUT', `--body-file=${it.file}`, '--header=Content-Type: application/octet-stream',
      it.etag && `--header=If-Match: ${it.etag}`, '--content-on-error', '-O-'),
  },
  aria2: {
    download: aria2,
    resume: (it) => aria2(it, '-c'),
  },
  rclone: {
    download: ({ url, token, out }) => run('rclone', 'copyto', '--config=/dev/null', '--no-check-certificate', '--retries=1',
      '--multi-thread-cutoff=256k', `--http-headers=Authorization,Bearer ${token}`, `--http-url=${url.replace(/[^/]*$/, '')}`,
      `:http:${decodeURIComponent(url.split('/').at(-1))}`, out),
  },
  'qemu-img': {
    // Without -m 1, qemu can hang; see docs/vms.md.
    download: ({ url, token, out }) => run('qemu-img', 'convert', '-m', '1', '-O', 'raw', `json:${JSON.stringify(
      { driver: 'raw', file: { driver: 'https', sslverify: false, timeout: STEP_MS / 1000, url: url.replace('//', `//vm:${token}@`) } })}`, out),
  },
  Python: {
    failedWrite: /SSLEOFError/,
    download: (it) => python(it, 'data = call("GET").content; open(o["out"], "wb").write(data)'),
    resume: (it) => python(it, `r = call("GET", {"Range": f"bytes={os.path.getsize(o['out'])}-", "If-Range": o["etag"], "Accept-Encoding": "identity"})
open(o["out"], "ab" if r.status_code == 206 else "wb").write(r.content)`),
    put: (it) => python(it, 'call("PUT", {"If-Match": o.get("etag")}, data=open(o["file"], "rb"))'),
    etagOf: (it) => python(it, 'print(call("GET").headers["ETag"])'),
    watch: (it) => python(it, 'print(next(line for line in call("GET", stream=True).iter_lines(1, decode_unicode=True) if o["word"] in line))'),
  },
};
