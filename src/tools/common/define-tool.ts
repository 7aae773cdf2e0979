import { z } from 'zod';
import type { Answer } from '../../answer/answer.ts';
import { mergeGuests, pageOfGuests } from '../../answer/merge-guests.ts';
import type { OutputSpec } from '../../answer/spec.ts';
import { attempt } from '../../api/attempt.ts';
import { outagesBehind } from '../../api/outage.ts';
import { type Call, clusterCallIn } from '../../pve/api/call.ts';
import { pve } from '../../pve/api/product.ts';
import { isOnline } from '../../pve/inventory/inventory.ts';
import { addIfUnlistedMember, readInventoryAbout } from '../../pve/inventory/out-of-cluster.ts';
import { membershipOutages } from '../../pve/inventory/outage.ts';
import { readInventory } from '../../pve/inventory/read-inventory.ts';
import { withGrantedSteps } from '../../pve/inventory/steps.ts';
import { defineToolFor, type PageRequest as Page, type Tool, type ToolDefinition } from '../../toolkit/define-tool.ts';
import { awaitAll } from '../../util/await-all.ts';
import { type IfGuestElsewhere, runWithGuestLocated } from './guest-elsewhere.ts';
import { isAllANameInCluster } from './named-all.ts';
import { guestName, vmids } from './params.ts';
import { withNameResolved, withNamesSpelt } from './spell-names.ts';

/** The validated arguments of a tool with these parameters. */
export type ArgsOf<S extends z.ZodRawShape> = z.output<z.ZodObject<S>>;

export interface PageRequest extends Page {
  /** True if the answer covers several guests, in which case each guest's section must be short. */
  readonly isMultiGuest: boolean;
}

interface ClusterToolDefinition<S extends z.ZodRawShape, O extends OutputSpec>
  extends Omit<ToolDefinition<S, O, Call, PageRequest>, 'isAllAName'> {
  /** True if `vmid` accepts several guests. The tool then runs once per guest and the answers are combined. */
  readonly severalGuests?: boolean;
  /** What to do if `vmid` is on another node than `node`. A tool whose first line names the guest's node needs no rule. */
  readonly ifGuestElsewhere?: IfGuestElsewhere;
  /** Names the one node that a call is about, if any. That node is asked even if it is out of the cluster. */
  nodeOf?(args: ArgsOf<S>): string | undefined;
}

/** Defines a tool that runs on one Proxmox VE cluster. If it filters by `vmid`, it takes the guest's `name` too. */
export function defineTool<const S extends z.ZodRawShape, const O extends OutputSpec>(
  definition: ClusterToolDefinition<S, O>,
): Tool {
  const { severalGuests = false, params, filters = [] } = definition;
  const singleGuestArgsSchema = z.strictObject(params);
  const filtersByVmid = 'vmid' in params && !('name' in params);
  return defineToolFor<z.ZodRawShape, OutputSpec>(pve, {
    ...definition,
    filtersByVmid,
    // `vmid=all` arrives as `name=all`, like any word that isn't a number.
    filters: filters.flatMap((filter) => (filter === 'vmid' ? ['vmid', 'name'] : filter)),
    isAllAName: (filter, context) => isAllANameInCluster(filter, clusterCallIn(context), 'storage' in params),
    params: { ...params, ...(severalGuests && { vmid: vmids }), ...(filtersByVmid && { name: guestName.optional() }) },
    async run(givenArgs, context, page) {
      const call = clusterCallIn(context);
      const takesStorage = 'storage' in params;
      const argsWithVmid = filtersByVmid ? await withNameResolved(call, givenArgs, takesStorage) : givenArgs;
      const args = await withNamesSpelt(call, argsWithVmid);
      if (typeof args['node'] === 'string') await addIfUnlistedMember(call, args['node']);
      const guests = severalGuests && Array.isArray(args['vmid']) ? [...new Set<number>(args['vmid'])] : [];
      const pageRequest = { ...page, isMultiGuest: guests.length > 1 };

      // Runs the tool's own code. `vmid` is undefined unless the tool was given a list of guests.
      const runForGuest = (vmid: number | undefined): Promise<Answer> => {
        const guestArgs = vmid === undefined ? args : { ...args, vmid };
        return runWithGuestLocated(call, guestArgs, definition.ifGuestElsewhere, (locatedArgs) => {
          const toolArgs = singleGuestArgsSchema.parse(locatedArgs);
          return runReachingNode(call, definition.nodeOf?.(toolArgs), () => definition.run(toolArgs, call, pageRequest));
        });
      };

      const answer = await retryIfGuestMoved(call, () => runPerGuest(definition, guests, page, runForGuest));
      // Throw the inventory's error if that is why none of several guests was found.
      // Otherwise `0 of 2 guests` would pass for an answer.
      if (answer.foundGuests?.length === 0) await readInventory(call);
      // Keep only the suggested calls for which the token has the privileges.
      return withGrantedSteps(call, answer);
    },
  });
}

/** Runs the tool for each guest and combines the answers. With one guest or none, returns the tool's own answer. */
async function runPerGuest(
  { output, resumable }: { readonly output: OutputSpec; readonly resumable?: boolean },
  guests: readonly number[],
  page: Page,
  runForGuest: (vmid: number | undefined) => Promise<Answer>,
): Promise<Answer> {
  if (guests.length <= 1) return runForGuest(guests[0]);
  const runAll = (pageGuests: readonly number[]) =>
    awaitAll(pageGuests.map(async (vmid) => ({ vmid, ...(await attempt({ vmid }, () => runForGuest(vmid))) })));
  if (resumable !== true) return mergeGuests(output, await runAll(guests));
  // The cursor holds the number of guests on earlier pages.
  const shownCount = Number(page.after?.[0] ?? 0);
  return pageOfGuests(output, await runAll(guests.slice(shownCount)), shownCount);
}

/**
 * Runs a tool that is about one node. A node that is listed as offline but responds is read like any other, and the answer
 * first says that it is out of the cluster.
 */
async function runReachingNode(call: Call, node: string | undefined, run: () => Promise<Answer>): Promise<Answer> {
  if (node === undefined || isOnline((await readInventory(call)).nodes, node)) return run();
  const outages = membershipOutages(await readInventoryAbout(call, node));
  const answer = await run();
  return { ...answer, outages: [...outages, ...(answer.outages ?? outagesBehind(answer.gaps.problems))] };
}

/** If a guest moved to another node during the call, reruns the tool against the new node. */
async function retryIfGuestMoved(call: Call, run: () => Promise<Answer>): Promise<Answer> {
  const firstAttempt = run();
  // Wait for the attempt without throwing: it may fail just because the guest moved.
  await Promise.allSettled([firstAttempt]);
  return (await call.guestMoved().catch(() => false)) ? run() : firstAttempt;
}
