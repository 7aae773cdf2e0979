import type { DemoRelease, LoggedRequest } from 'fake-proxmox/types.ts';
import { isEndpoint } from '../../../src/pve/api/endpoints.ts';
import { matchTemplate, validateRequest } from '../api/facts.ts';

/** T1, T18 (test/field-faults.md): every request must be a GET that exists in the release and is on the allow-list. */
export function wrongRequest(release: DemoRelease, { method, path, query, status }: LoggedRequest): string[] {
  const line = `${method} ${path} ${JSON.stringify(query)} -> ${status}`;
  if (method !== 'GET') return [`not a GET: ${line}`];
  const found = matchTemplate(release, path);
  if (found === undefined || status === 501) return [`not in ${release}: ${line}`];
  const { template, params } = found;
  const wrong = validateRequest(release, template, query, params).map((why) => `${template}: ${why}`);
  return isEndpoint(template) ? wrong : [...wrong, `not on the allow-list: ${line}`];
}
