/** A message as the command of `--send` gets it: its title, its priority and its size. */

import { bytesIn, withinBytes } from '../../util/words/within-bytes.ts';

interface Label {
  readonly title: string;
  /** On ntfy's scale: 2 makes no sound, 3 is the default, and 5 is the loudest. */
  readonly priority: number;
}

export interface Message extends Label {
  readonly text: string;
}

/** Pages save these titles, so `savedLabel` must still know one that has been renamed. */
const LABELS = {
  critical: { title: 'Critical alarm', priority: 5 },
  unreadable: { title: 'Cannot be read', priority: 5 },
  reminder: { title: 'Still critical', priority: 4 },
  warningAndReminder: { title: 'Warning and reminder', priority: 4 },
  failed: { title: 'Report failed', priority: 4 },
  dropped: { title: 'Messages dropped', priority: 4 },
  /** Saved by a release that kept no priority, so it may be critical. */
  unlabelled: { title: 'Delayed message', priority: 4 },
  warning: { title: 'Warning', priority: 3 },
  notice: { title: 'Notice', priority: 3 },
  test: { title: 'Test message', priority: 3 },
  status: { title: 'Status report', priority: 2 },
  heartbeat: { title: 'Heartbeat', priority: 2 },
} satisfies Record<string, Label>;

const PLAIN_WORD = /^\w[\w.-]{0,63}$/;

export function messageLabel(cluster: string | undefined, occasion: keyof typeof LABELS): Label {
  return withClusterName(cluster, LABELS[occasion]);
}

/**
 * Puts the cluster's name before the title. Anything but one plain word is replaced, because the title reaches the command
 * in a variable: cmd.exe would run its value as part of the command, and sh would split an unquoted one into arguments.
 */
function withClusterName(cluster: string | undefined, { title, priority }: Label): Label {
  const name = cluster !== undefined && PLAIN_WORD.test(cluster) ? cluster : 'Proxmox';
  return { title: `${name}: ${title}`, priority };
}

/**
 * Rebuilds a label from a saved title, using only known words. Someone who can edit the page mustn't get words into the
 * command.
 */
export function savedLabel(title: string): Label {
  const [cluster, words] = title.split(': ');
  const isFormerHeartbeatTitle = words === 'Sign of life';
  if (isFormerHeartbeatTitle) return withClusterName(cluster, LABELS.heartbeat);
  const label = Object.values(LABELS).find((known) => known.title === words);
  return withClusterName(cluster, label ?? LABELS.unlabelled);
}

/**
 * Indents the lines that begin with `~`. Some `mail` programs run a line that begins with `~!`, and a line can begin with a
 * name that the cluster gave.
 */
export function withoutTildeEscapes(text: string): string {
  return text.replace(/^~/gm, ' ~');
}

export function sentBytes(text: string): number {
  return bytesIn(withoutTildeEscapes(text));
}

const MAX_LINE_BYTES = 500;

/**
 * Drops lines until the message fits, and appends the note. Indented lines are dropped first, and are never cut, because
 * they may hold a command.
 */
export function shortenMessage(message: Message, maxBytes: number, note: string): Message {
  if (sentBytes(message.text) < maxBytes) return message;
  // Keep a list of steps (indented by four spaces) together with the line above it, because a later step may hold the
  // warning for an earlier one.
  const lines = message.text.split(/\n(?! {4})/).map((line, position) => {
    const isIndented = position > 0 && line.startsWith(' ');
    return { position, isIndented, text: isIndented ? line : withinBytes(line, MAX_LINE_BYTES) };
  });
  const keptPositions = new Set<number>();
  let size = sentBytes(`\n${note}\n`);
  const byImportance = [...lines.filter(({ isIndented }) => !isIndented), ...lines.filter(({ isIndented }) => isIndented)];
  for (const { position, text } of byImportance) {
    size += sentBytes(`${text}\n`);
    if (size >= maxBytes) break;
    keptPositions.add(position);
  }
  const keptLines = lines.filter(({ position }) => keptPositions.has(position)).map(({ text }) => text);
  return { ...message, text: `${keptLines.join('\n').trimEnd()}\n\n${note}\n` };
}
