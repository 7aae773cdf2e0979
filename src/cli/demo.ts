import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { CallToolResult, Client } from '@modelcontextprotocol/client';
import { VERSION } from '../server/version.ts';
import { clientEntry, commandLine } from './client-config.ts';
import { ownLaunch } from './clients/host.ts';
import { approachFor, QUESTIONS, type Question, type ToolCall } from './demo-questions.ts';
import { answerForTerminal, callText, tokensOf } from './demo-text.ts';
import { EXIT, type ExitCode } from './exit-codes.ts';
import { linePrinter } from './print-line.ts';
import { type Demo, startDemo } from './start-demo.ts';
import { clip, type Paint, paintFor, widthOf } from './terminal.ts';

export interface DemoFlags {
  /** Show answers in full. */
  readonly full?: boolean | undefined;
  /** Name of the outage to simulate. */
  readonly fault?: string | undefined;
}

/** Lines per answer without --full. */
const MAX_LINES = 24;
const INDENT = '  ';

const printLine = linePrinter('demo');

/**
 * `mcp-proxmox demo`: runs the demo cluster in this process and the real server as a child process, then asks the server a few
 * questions using the official MCP client. The answers aren't canned: every call goes over MCP and HTTPS.
 */
export async function runDemo(flags: DemoFlags): Promise<ExitCode> {
  const script = process.argv[1];
  if (script === undefined) throw new Error('the path of this program is not known');
  printLine('starting the demo cluster; nothing in it is real');
  const demo = await startDemo(flags.fault, printLine);
  const folder = await mkdtemp(join(tmpdir(), 'mcp-proxmox-demo-'));
  try {
    printLine('starting the server and connecting to it over stdio');
    const client = await connect(script, demo, folder);
    try {
      const failed = await walk(client, demo, flags);
      process.stdout.write(nextStepsText(paintFor(process.stdout, process.env)));
      if (failed > 0) printLine(`${failed} of ${QUESTIONS.length} answers failed`);
      return failed === 0 ? EXIT.ok : EXIT.failed;
    } finally {
      await client.close();
    }
  } finally {
    await demo.close();
    await rm(folder, { recursive: true, force: true });
  }
}

async function connect(script: string, demo: Demo, folder: string): Promise<Client> {
  const [{ Client }, { getDefaultEnvironment, StdioClientTransport }] = await Promise.all([
    import('@modelcontextprotocol/client'),
    import('@modelcontextprotocol/client/stdio'),
  ]);
  const caFile = join(folder, 'ca.pem');
  await writeFile(caFile, demo.ca);
  const { id, secret } = demo.token('auditor');
  const { url, fingerprint, token } = demo.backupServer;
  const transport = new StdioClientTransport({
    command: process.execPath,
    args: [script],
    // Don't let the child process inherit a real cluster's settings from the environment.
    env: {
      ...getDefaultEnvironment(),
      PROXMOX_URL: demo.entryNodes.map(({ url }) => url).join(','),
      PROXMOX_TOKEN_ID: id,
      PROXMOX_TOKEN_SECRET: secret,
      PROXMOX_CA_FILE: caFile,
      PBS_URL: url,
      PBS_TOKEN_ID: token('auditor').id,
      PBS_TOKEN_SECRET: token('auditor').secret,
      PBS_TLS_FINGERPRINT: fingerprint,
    },
    stderr: 'inherit',
  });
  const client = new Client({ name: 'mcp-proxmox-demo', version: VERSION }, { versionNegotiation: { mode: 'auto' } });
  await client.connect(transport);
  return client;
}

/** Runs the demo questions and prints each answer as it arrives. Returns the number of failures. */
async function walk(client: Client, demo: Demo, flags: DemoFlags): Promise<number> {
  const paint = paintFor(process.stdout, process.env);
  const width = widthOf(process.stdout) - INDENT.length;
  const print = (line: string): void => {
    process.stdout.write(`${line}\n`);
  };
  const { tools } = await client.listTools();
  const offered = new Set(tools.map((tool) => tool.name));
  print(paint.strong(`mcp-proxmox ${VERSION} with the demo cluster, as the token ${demo.token('auditor').id}`));
  print(paint.faint(`${tools.length} tools, about ${tokensOf(JSON.stringify(tools))} tokens in the model's context`));
  let failed = 0;
  for (const question of QUESTIONS) {
    print(paint.strong(`\n> ${question.ask}`));
    const { calls, text, isError, ms, tokens } = await answer(client, question, offered);
    for (const call of calls) print(paint.faint(INDENT + clip(call, width)));
    for (const line of answerForTerminal(text, width, flags.full === true ? undefined : MAX_LINES)) {
      print(INDENT + (isError ? paint.bad(line) : line));
    }
    print(paint.faint(`${INDENT}${ms} ms, about ${tokens} tokens`));
    if (isError) failed += 1;
  }
  return failed;
}

interface DemoAnswer {
  /** The calls that were made, as text. */
  readonly calls: readonly string[];
  /** The last answer. */
  readonly text: string;
  readonly isError: boolean;
  readonly ms: number;
  /** Total token count across all answers. */
  readonly tokens: number;
}

async function answer(client: Client, question: Question, offered: ReadonlySet<string>): Promise<DemoAnswer> {
  const started = performance.now();
  const calls: string[] = [];
  let tokens = 0;
  const ask = async ({ tool, args }: ToolCall): Promise<{ text: string; isError: boolean }> => {
    calls.push(callText(tool, args));
    const result = await callOrFail(client, tool, args);
    const text = textOf(result);
    tokens += tokensOf(text);
    return { text, isError: result.isError === true };
  };
  const done = (last: { text: string; isError: boolean }): DemoAnswer => ({
    calls,
    ...last,
    ms: Math.round(performance.now() - started),
    tokens,
  });
  const approach = approachFor(question, offered);
  if (approach === undefined) return done({ text: 'The server offers no tool for this.', isError: true });
  if (approach.after === undefined) return done(await ask(approach));
  const first = await ask(approach.after);
  const found = approach.after.pick.exec(first.text)?.[0];
  // If the first answer doesn't contain the argument for the next call, show that answer and count it as a failure.
  if (first.isError || found === undefined) return done({ text: first.text, isError: true });
  return done(await ask({ tool: approach.tool, args: { ...approach.args, [approach.after.as]: found } }));
}

/** A protocol error (an unknown tool, a server that died) counts as a failed answer. */
async function callOrFail(client: Client, name: string, args: Readonly<Record<string, unknown>>): Promise<CallToolResult> {
  try {
    return await client.callTool({ name, arguments: { ...args } });
  } catch (thrown) {
    return { content: [{ type: 'text', text: thrown instanceof Error ? thrown.message : String(thrown) }], isError: true };
  }
}

function textOf(result: CallToolResult): string {
  return result.content.map((part) => (part.type === 'text' ? part.text : `(${part.type})`)).join('\n');
}

/** The next steps shown after the demo: how to connect your own client to the demo cluster, then to a real one. */
function nextStepsText(paint: Paint): string {
  const launch = ownLaunch();
  return [
    '',
    paint.strong('Continue in your own client, with this demo cluster'),
    'Claude Code:',
    `  claude mcp add proxmox-demo -- ${commandLine(launch, ['--demo'])}`,
    'Claude Desktop, Cursor, Windsurf, LM Studio, Gemini CLI (mcpServers in their JSON file):',
    ...clientEntry('proxmox-demo', launch, ['--demo']).split('\n'),
    '',
    paint.strong('... or with your own cluster'),
    `  ${commandLine(launch, ['setup'])}`,
    'It shows how to create a read-only token, and configures your client. To do it by hand, follow SETUP.md.',
    '',
  ].join('\n');
}
