import type { DemoWorld } from 'fake-proxmox/world/types.ts';

/** In the demo of 0.6.0, the weekly backups succeeded. Today's fail on container 202, which would be real news. */
export function letWeeklyBackupsSucceed(world: DemoWorld): void {
  for (const task of world.tasks.get('pve1') ?? []) {
    const lines = task.log() ?? [];
    if (!lines.some((line) => line.includes('Backup of VM 202 failed'))) continue;
    const others = lines.filter((line) => !/VM 202|Failed at|errors$/.test(line));
    Object.assign(task, { status: 'OK', log: () => [...others, 'TASK OK'] });
  }
}

/** Adds the one finding that a corrected rule brings. Up to 0.13.0, only one of the demo's two differing clocks was reported. */
export function withBothClocks(saved) {
  const ofPve2 = saved.findings.find(({ check, on }) => check === 'PVE-N11' && on === 'pve2');
  return { ...saved, findings: [...saved.findings, { ...ofPve2, on: 'pve1', node: 'pve1', label: 'pve1' }] };
}
