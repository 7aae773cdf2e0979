/**
 * T18 (test/field-faults.md): the server sends only GET requests. Checks in the source that only one file opens connections to a
 * cluster, that only the HTTP transport mentions other methods, and that the server can't reach `write-probe.ts`. At run time, a
 * test harness fails on close if its cluster received a non-GET request.
 */
import { readdirSync, readFileSync } from 'node:fs';
import { dirname, join, relative, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { describe, expect, it } from 'vitest';

const SRC = fileURLToPath(new URL('../../../src', import.meta.url));
const files = readdirSync(SRC, { recursive: true, encoding: 'utf8' })
  .filter((name) => name.endsWith('.ts') && !name.endsWith('.test.ts'))
  .map((name) => join(SRC, name))
  .sort();
const sourceOf = new Map(files.map((file) => [file, withoutComments(readFileSync(file, 'utf8'))]));
const named = (file: string): string => relative(SRC, file).replaceAll('\\', '/');

/**
 * Strips comments, because they may mention HTTP methods. A simple regex is enough for our own formatted sources, and it leaves the
 * `://` in URLs intact.
 */
function withoutComments(source: string): string {
  return source.replace(/\/\*[\s\S]*?\*\//g, '').replace(/(^|[^:'"`\\])\/\/.*$/gm, '$1');
}

/** Returns a file's static and dynamic imports, excluding type imports. */
function importsOf(file: string): string[] {
  return specifiersIn(sourceOf.get(file) ?? '');
}

/** Matches harmless imports from `node:net` and `node:tls`: helpers that only inspect addresses and certificates. */
const HARMLESS_IMPORT =
  /import \{\s*(?:(?:isIP|isIPv4|isIPv6|BlockList|SocketAddress|rootCertificates|checkServerIdentity|createSecureContext|type \w+)(?:,\s*)?)+\s*\} from 'node:(?:net|tls)';/g;

function specifiersIn(source: string): string[] {
  const found = [
    ...source.matchAll(/^\s*(?:import|export)\s+(?!type\b)[^;]*?\sfrom\s+'([^']+)'/gm),
    ...source.matchAll(/^\s*import\s+'([^']+)'/gm),
    ...source.matchAll(/\bimport\(\s*'([^']+)'\s*\)/g),
  ];
  return found.flatMap(([, specifier]) => specifier ?? []);
}

function reachableFrom(entry: string): Set<string> {
  const seen = new Set<string>();
  const open = [entry];
  for (let file = open.pop(); file !== undefined; file = open.pop()) {
    if (seen.has(file)) continue;
    seen.add(file);
    for (const specifier of importsOf(file)) if (specifier.startsWith('.')) open.push(resolve(dirname(file), specifier));
  }
  return seen;
}

const probe = join(SRC, 'cli/write-probe.ts');
/**
 * The files that run in a server process. The demo cluster is excluded, because it is a separate package and is itself a server.
 */
const server = [
  ...new Set(['cli/serve.ts', 'server/create-server.ts', 'server/stdio.ts', 'server/http.ts', 'server/call-tool.ts']),
]
  .flatMap((name) => [...reachableFrom(join(SRC, name))])
  .filter((file, index, all) => all.indexOf(file) === index && file.endsWith('.ts'));

/** The HTTP transport routes incoming requests by method and lists the allowed methods, but sends no requests (see below). */
const isHttpServer = (file: string): boolean => /^server\/http(?:\.ts$|\/)/.test(named(file));

describe('T18 only GET can be sent', () => {
  it('the check follows imports', () => {
    const names = server.map(named);
    expect(names).toEqual(
      expect.arrayContaining(['api/http-client.ts', 'tools/catalog.ts', 'toolkit/run-tool.ts', 'redact/redact-response.ts']),
    );
    expect(server.length).toBeGreaterThan(60);
  });

  it("the server can't reach the write probe", () => {
    expect(server).not.toContain(probe);
    expect(sourceOf.has(probe)).toBe(true);
    const importers = files.filter((file) =>
      importsOf(file).some((s) => s.startsWith('.') && resolve(dirname(file), s) === probe),
    );
    expect(importers.map(named).filter((name) => !name.startsWith('cli/'))).toEqual([]);
  });

  it("no MCP call can reach the owner's command", () => {
    const imports = new Map(files.map((file) => [file, importsOf(file).map((specifier) => resolve(dirname(file), specifier))]));
    const loaders = new Set([join(SRC, 'cli/report/send-command.ts')]);
    for (const loaded of loaders) for (const file of files) if (imports.get(file)?.includes(loaded)) loaders.add(file);
    const names = [...loaders].map(named);
    expect(names).toEqual(expect.arrayContaining(['cli/report/report.ts', 'cli/main.ts']));
    expect(names.filter((name) => !name.startsWith('cli/'))).toEqual([]);
    expect(server.filter((file) => loaders.has(file))).toEqual([]);
  });

  it('no method other than GET appears in the source', () => {
    const method = /(['"`])(?:POST|PUT|PATCH|DELETE|OPTIONS|CONNECT|TRACE|HEAD)\1/;
    const wrong = server
      .filter((file) => !isHttpServer(file))
      .flatMap((file) =>
        (sourceOf.get(file) ?? '').split('\n').flatMap((line) => (method.test(line) ? [`${named(file)}: ${line.trim()}`] : [])),
      );
    expect(wrong).toEqual([]);
  });

  it('only one file can open connections to a cluster', () => {
    const modules = /^(?:node:)?(?:undici|https?|http2|net|tls|dgram|child_process|worker_threads|cluster|inspector)$/;
    const globals = /\bfetch\(|\bnew (?:WebSocket|EventSource)\(|\bXMLHttpRequest\b/;
    const openers = server.filter((file) => {
      const source = (sourceOf.get(file) ?? '').replace(HARMLESS_IMPORT, '');
      return globals.test(source) || specifiersIn(source).some((specifier) => modules.test(specifier));
    });
    const authorities = join(SRC, 'api/system-authorities.ts');
    expect(openers.filter((file) => !isHttpServer(file) && file !== authorities).map(named)).toEqual(['api/http-client.ts']);
    // Node.js 20 has no such export, so this file must import the whole module. It takes nothing else from it.
    expect(sourceOf.get(authorities)?.match(/.*\btls\b.*/g)).toEqual([
      "import tls from 'node:tls';",
      expect.stringContaining('const { getCACertificates: read } = tls as '),
    ]);
    // The identity provider's keys are fetched with no method, body or headers, so with a GET that carries no token.
    const keys = join(SRC, 'server/http/provider-keys.ts');
    expect(sourceOf.get(keys)?.match(/\bfetch\(.*/g)).toEqual([
      "fetch(url, { redirect: 'error', signal: abortAfter(systemClock, LIMIT_MS.identityProvider) });",
    ]);
    for (const file of openers.filter((each) => isHttpServer(each) && each !== keys)) {
      const source = sourceOf.get(file) ?? '';
      for (const [, names = ''] of source.matchAll(/import \{([^}]*)\} from '(?:node:)?(?:https?|net|tls|http2|undici)'/g)) {
        const imported = names
          .split(',')
          .map((name) => name.trim().replace(/ as .*/, ''))
          .filter((name) => name !== '' && !name.startsWith('type '));
        expect(
          imported.filter(
            (name) => !/^(?:createServer|createSecureServer|isIP|isIPv4|isIPv6|BlockList|STATUS_CODES)$/.test(name),
          ),
          named(file),
        ).toEqual([]);
      }
      expect(source, named(file)).not.toMatch(/\bfetch\(|https?\.(?:request|get)\(/);
    }
  });

  it('the sender has no method parameter, and mentions GET only once', () => {
    const sender = sourceOf.get(join(SRC, 'api/http-client.ts')) ?? '';
    expect(sender.match(/method:/g)).toHaveLength(1);
    expect(sender).toContain("method: 'GET'");
    const options = /\bAbortableRequestOptions = \{\n([\s\S]*?)\n\s*\};/.exec(sender)?.[1] ?? '';
    const keys = [...options.matchAll(/^\s+(\w+)[:,]/gm)].map(([, key]) => key);
    expect(keys).toEqual(['agent', 'method', 'headers', 'stop']);
    expect(sender.match(/\brequest\(/g)).toHaveLength(1);
  });

  it('only the allow-list makes the URLs that the sender accepts', () => {
    expect(sourceOf.get(join(SRC, 'api/http-client.ts'))).toMatch(/\bget\(\s*url: AllowedUrl,/);
    const makers = files.filter((file) => /\bas Allowed(?:Path|Url)\b/.test(sourceOf.get(file) ?? ''));
    expect(makers.map(named)).toEqual(['api/allow-list.ts']);
  });

  it('nothing is evaluated, spawned or written to disk', () => {
    const wrong = server.filter((file) =>
      /\beval\(|new Function\(|\b(?:writeFile|appendFile|createWriteStream|unlink|rmSync|mkdir|exec|execFile|spawn)\w*\(/.test(
        (sourceOf.get(file) ?? '').replace(/\.exec\(/g, ''),
      ),
    );
    // The audit log writes to a file that the administrator chooses, and pending requests go into the state folder.
    const exceptions = ['server/audit-log.ts', 'api/workers/request-files.ts'];
    expect(wrong.map(named).filter((name) => !exceptions.includes(name))).toEqual([]);
  });

  it('T19 nothing in the server prints to standard output', () => {
    const wrong = server.flatMap((file) =>
      /console\.(?:log|info|debug|table|dir)\(|process\.stdout\.write\(/.test(sourceOf.get(file) ?? '') ? [named(file)] : [],
    );
    // The first prints `--fault list` and exits; the second writes a protocol message, the refusal of a line.
    expect(wrong).toEqual(['cli/start-demo.ts', 'server/stdio.ts']);
  });
});
