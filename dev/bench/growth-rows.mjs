/** The benchmark's table for how the CPU time grows with a hoster's VLANs and ACL entries. Each run is a new process. */
import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { bundle } from './bundle.mjs';

/** Ten times the data may cost at most this many times the CPU. */
const MAX_RATIO = 12;

const KINDS = {
  vlans: 'VLANs',
  pending: 'VLANs, their NIC about to be renamed',
  lost: 'VLANs, their NIC missing',
  acl: 'ACL entries',
};

const QUESTIONS = [
  ['vlans', 'list_node_network', { node: 'pve1' }],
  ['vlans', 'check_health', {}],
  ['pending', 'list_node_network', { node: 'pve1' }],
  ['pending', 'check_health', {}],
  ['pending', 'get_node_status', { node: 'pve1', sections: 'reboot' }],
  ['lost', 'check_health', {}],
  ['lost', 'get_node_status', { node: 'pve1' }],
  ['acl', 'review_access', {}],
  ['acl', 'review_access', { on: 'tank' }],
  ['acl', 'check_health', {}],
];

/** Returns the lines of a Markdown table with the medians of `runs` runs. Sets the exit code if a ratio is too high. */
export async function growthRows(folder, runs) {
  await bundle('growth', new URL('growth.mjs', import.meta.url).pathname, folder);
  const median = (numbers) => numbers.toSorted((a, b) => a - b)[Math.floor(numbers.length / 2)];
  const lines = ['| call | with many | ms of CPU for 400 | for 4,000 | ratio |', '| --- | --- | --- | --- | --- |'];
  for (const [kind, tool, args] of QUESTIONS) {
    async function measure(count) {
      const given = [join(folder, 'growth.mjs'), kind, String(count), tool, JSON.stringify(args)];
      return Number((await promisify(execFile)(process.execPath, given)).stdout);
    }
    const [few, many] = [[], []];
    for (let run = 0; run < runs; run += 1) {
      few.push(await measure(400));
      many.push(await measure(4000));
    }
    const ratio = median(many) / median(few);
    if (ratio > MAX_RATIO) process.exitCode = 1;
    const call = [tool, ...Object.entries(args).map(([key, value]) => `${key}=${value}`)].join(' ');
    lines.push(
      `| \`${call}\` | ${KINDS[kind]} | ${Math.round(median(few))} | ${Math.round(median(many))} | ${ratio.toFixed(1)} |`,
    );
  }
  return lines;
}
