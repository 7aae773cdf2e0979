import type { Acceptance } from '../../src/config/settings.ts';
import { type Area, checkContext } from '../../src/findings/check.ts';
import type { Finding } from '../../src/findings/finding.ts';
import type { Severity } from '../../src/findings/severity.ts';
import { healthChecks } from '../../src/health/all-checks.ts';
import { defineCheck } from '../../src/health/engine/define-check.ts';
import { judgeHealth } from '../../src/health/run/judge.ts';
import type { Guest } from '../../src/pve/inventory/inventory.ts';
import { factsOf, NOW } from './health-facts.ts';

/** A check that reports the given findings. They are shown and accepted like those of the real check with that id. */
export function finds(id: string, area: Area, severity: Severity, ...findings: readonly Finding[]) {
  const { gauge, shortTitle, isTransient } = healthChecks.find((check) => check.id === `PVE-${id}`) ?? {};
  const real = { gauge, shortTitle, isTransient };
  return defineCheck({
    ...real,
    id: `PVE-${id}`,
    area,
    severity,
    what: `Trouble ${id}`,
    why: '',
    needs: [],
    judge: () => findings,
  });
}

export function verdictOn(
  checks: readonly ReturnType<typeof finds>[],
  { guests = [], acceptances = [] }: { guests?: readonly Guest[]; acceptances?: readonly Acceptance[] } = {},
) {
  const focus = { node: undefined, vmid: undefined };
  return judgeHealth(checks, factsOf({}), { context: checkContext(NOW * 1000, {}), focus, guests, acceptances });
}
