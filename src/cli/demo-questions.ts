import type { Excerpt } from './terminal-answer.ts';

/** A question of `mcp-proxmox demo`: the user's words (`ask`), and the tool call that answers them. */
export interface Question {
  readonly ask: string;
  readonly tool: string;
  readonly args: Readonly<Record<string, unknown>>;
  /** What is shown below the first line, unless the whole answer is asked for. */
  readonly shown: Excerpt;
}

const RESTORE_QUESTION: Question = {
  ask: 'Can I restore VM 101?',
  tool: 'check_backup_coverage',
  args: { vmid: 101, fields: ['name', 'state', 'issues'] },
  shown: { sections: [], columns: ['name', 'state', 'issues'] },
};

const REBOOT_QUESTION: Question = {
  ask: 'Why did pve1 reboot?',
  tool: 'get_incident_timeline',
  args: { node: 'pve1', since: '73.25h', until: '73h' },
  shown: { sections: ['events'], columns: ['time', 'what'] },
};

/** The questions that the demo asks, in order. */
export const QUESTIONS: readonly Question[] = [
  {
    ask: 'What should I fix first?',
    tool: 'check_health',
    args: { severity: 'critical', limit: 2 },
    shown: { sections: ['findings'], columns: ['what', 'on', 'evidence'] },
  },
  RESTORE_QUESTION,
  {
    ask: "Why did last night's backup fail?",
    tool: 'list_recent_tasks',
    args: { state: 'failed', type: 'vzdump', limit: 1 },
    shown: { sections: ['log_excerpt'], columns: [] },
  },
  REBOOT_QUESTION,
  {
    ask: 'Can I reboot pve2 tonight?',
    tool: 'get_node_status',
    args: { node: 'pve2', sections: ['reboot'] },
    shown: { sections: [], columns: [] },
  },
];
