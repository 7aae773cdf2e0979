export interface ToolCall {
  readonly tool: string;
  readonly args: Readonly<Record<string, unknown>>;
}

/** A way to answer a question: one call, or one that takes its argument from another call's answer. */
export interface Way extends ToolCall {
  /** A call to make first. The text that `pick` matches in its answer is passed as the argument named by `as`. */
  readonly after?: ToolCall & { readonly pick: RegExp; readonly as: string };
}

/** One question of the demo. The first way whose tools are enabled is used. */
export interface Question {
  readonly ask: string;
  readonly ways: readonly Way[];
}

/** What an administrator asks on a Monday morning. The fields are chosen so that rows fit a terminal. */
export const QUESTIONS: readonly Question[] = [
  {
    ask: 'What is running, and where?',
    ways: [
      {
        tool: 'list_guests',
        args: { status: 'running', sort: 'mem', fields: ['vmid', 'name', 'node', 'cpu', 'mem', 'memory', 'uptime'] },
      },
    ],
  },
  {
    ask: 'What is broken?',
    ways: [
      { tool: 'check_health', args: {} },
      { tool: 'list_nodes', args: {} },
    ],
  },
  {
    ask: 'Which guests are not backed up?',
    ways: [
      { tool: 'check_backup_coverage', args: {} },
      { tool: 'list_backup_jobs', args: { fields: ['state', 'schedule', 'storage', 'selects', 'guests'] } },
    ],
  },
  {
    ask: 'Which storage is filling up?',
    ways: [
      {
        tool: 'list_storage',
        args: { state: 'available', fields: ['storage', 'nodes', 'used', 'free', 'total', 'content'] },
      },
    ],
  },
  {
    ask: 'Can the office reach the web server by SSH?',
    ways: [
      { tool: 'explain_firewall_path', args: { name: 'web-01', source: '198.51.100.7', port: 22 } },
      { tool: 'get_firewall_rules', args: { name: 'web-01', sections: ['rules', 'groups'] } },
    ],
  },
  {
    ask: 'Why did the last backup fail?',
    ways: [
      {
        tool: 'get_task',
        args: {},
        after: {
          tool: 'list_recent_tasks',
          args: { state: 'failed', type: 'vzdump', limit: 1 },
          pick: /UPID:\S+/,
          as: 'upid',
        },
      },
      { tool: 'list_recent_tasks', args: { state: 'failed', type: 'vzdump', fields: ['start', 'node', 'guest', 'status'] } },
    ],
  },
];

/** The first way whose tools are enabled; undefined if there is none. */
export function wayOf(question: Question, offered: ReadonlySet<string>): Way | undefined {
  return question.ways.find((way) => offered.has(way.tool) && (way.after === undefined || offered.has(way.after.tool)));
}
