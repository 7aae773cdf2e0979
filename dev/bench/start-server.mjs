import { spawn } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { createInterface } from 'node:readline';

function residentMiB(pid) {
  const kib = /VmRSS:\s+(\d+)/.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))?.[1];
  return Math.round(Number(kib) / 1024);
}

/** Starts a server over stdio, lists its tools and calls `tool` if given. Times are in milliseconds since the start. */
export async function startServer(folder, file, env, tool) {
  const began = performance.now();
  const child = spawn(process.execPath, [file], { cwd: folder, env, stdio: ['pipe', 'pipe', 'inherit'] });
  const answers = createInterface({ input: child.stdout })[Symbol.asyncIterator]();
  const ask = async (id, method, params) => {
    child.stdin.write(`${JSON.stringify({ jsonrpc: '2.0', id, method, params })}\n`);
    const { value } = await answers.next();
    const { result, error } = JSON.parse(value);
    if (result === undefined || result.isError) throw new Error(JSON.stringify(error ?? result));
    return performance.now() - began;
  };
  try {
    const clientInfo = { name: 'bench', version: '1' };
    await ask(1, 'initialize', { protocolVersion: '2025-06-18', capabilities: {}, clientInfo });
    child.stdin.write(`${JSON.stringify({ jsonrpc: '2.0', method: 'notifications/initialized' })}\n`);
    const list = await ask(2, 'tools/list');
    const listed = { list, rss: residentMiB(child.pid) };
    if (tool === undefined) return listed;
    const answer = await ask(3, 'tools/call', { name: tool, arguments: {} });
    return { ...listed, answer, rssAfter: residentMiB(child.pid) };
  } finally {
    child.kill();
  }
}
