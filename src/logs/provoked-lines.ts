/**
 * Finds provoked lines: those that a node logs only because a client, such as this program, asked it something. Their times
 * and their number show only when and how often somebody asked. What they say can still be true.
 */

import { groupBy } from '../util/collections/group-by.ts';
import { unique, uniqueBy } from '../util/collections/unique.ts';
import { toLineGroup } from './line-group.ts';
import { journalShapeOf } from './line-shape.ts';
import type { Bucket } from './tally.ts';
import type { Template } from './templates.ts';
import { isProblem } from './tone.ts';
import type { Candidate, Scope } from './unusual-lines.ts';

const API_DAEMON = /^pve(?:daemon|proxy)$/;

/** What the API's daemons log while they answer a request that only reads. */
const WHILE_ANSWERING: readonly RegExp[] = [
  /vanished client/,
  /^VM \d+ (?:q(?:ga|mp) command.*'(?:guest-(?:ping|info|\S*get-)|query-)|qga command failed - unable to open)/,
  /unable to parse (?:value|config|line)|ignore config line/,
  /^(?:unable to|could not) activate storage|^storage '\S+' is not online|^mount error|^zfs error|^no such (?:logical )?volume/,
  /error fetching datastores|Cannot find datastore|^proxmox-backup-client failed/,
  /^command '(?:\S*\/)?(?:qemu-img info|smartctl|lvs|vgs|pvs|lsblk|z(?:fs|pool) (?:list|get|status))\b/,
];

/** Provoked lines that say nothing about the node. Asking for its time starts timedated. */
const REQUEST_NOISE = /vanished client|systemd-timedated|org\.freedesktop\.timedate1/;

/**
 * Returns the same buckets (runs of similar lines). Those that a request provoked are marked, and count as routine. What a
 * task logged is never marked.
 */
export function withProvokedMarked(buckets: readonly Bucket[]): readonly Bucket[] {
  const templates = unique(buckets.map(({ template }) => template));
  // pvestatd polls every ten seconds for what clients ask now and then, so a request can provoke the same complaints.
  const pvestatdComplaints = new Set(
    templates.filter(({ program, tone }) => program === 'pvestatd' && isProblem(tone)).map(wordingKey),
  );
  const provoked = new Set(templates.filter((template) => canBeProvoked(template, pvestatdComplaints)));
  return buckets.map((bucket) =>
    bucket.task === undefined && provoked.has(bucket.template)
      ? { ...bucket, isProvoked: true, template: { ...bucket.template, tone: 'routine' } }
      : bucket,
  );
}

function canBeProvoked(template: Template, pvestatdComplaints: ReadonlySet<string>): boolean {
  const { program, tone, text } = template;
  // Ceph's manager logs each "no" to the question whether an OSD is safe to stop or to destroy.
  if (program === 'ceph-mgr') return text.includes('mgr.server reply reply');
  if (!API_DAEMON.test(program)) return tone === 'routine' && REQUEST_NOISE.test(text);
  return WHILE_ANSWERING.some((pattern) => pattern.test(text)) || pvestatdComplaints.has(wordingKey(template));
}

/** Equal for the same complaint about the same thing, whichever program logs it. */
function wordingKey({ text, names }: Pick<Template, 'text' | 'names'>): string {
  return `${journalShapeOf(text)} ${names}`;
}

/**
 * Returns each provoked complaint once, unless the node has logged it by itself too.
 *
 * @param buckets those of the period
 * @param shown the lines that the digest has already
 */
export function findProvokedComplaints(
  buckets: readonly Bucket[],
  shown: readonly Candidate[],
  { guestOf }: Scope,
): readonly Candidate[] {
  const shownWordings = new Set(
    shown.filter(({ group }) => group.level !== 'info').map(({ bucket }) => wordingKey(bucket.template)),
  );
  const provoked = buckets.filter(({ isProvoked, template }) => isProvoked && !REQUEST_NOISE.test(template.text));
  const distinct = uniqueBy(provoked, ({ template }) => template.text);
  const byWording = groupBy(distinct, ({ template }) => wordingKey(template));
  return [...byWording]
    .filter(([wording]) => !shownWordings.has(wording))
    .map(([, [bucket]]) => ({ bucket, group: toLineGroup([bucket], 'rare', guestOf(bucket)) }));
}
