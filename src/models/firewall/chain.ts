/**
 * Runs a packet through one *chain*, which is an ordered list of firewall rules with a default policy, and records each step.
 * For a connection to port 22 of a guest:
 *
 *     rule   what                    result
 *     0      ACCEPT HTTP             no-match
 *     1.0    group ssh: ACCEPT SSH   match
 *
 * The outcome is `accept`, by `rule 1.0 (group ssh: ACCEPT SSH)`. Rule 1 inserts the security group `ssh`, a named list of rules.
 *
 * The packet's source can be a whole range, such as 10.0.0.0/8. A rule for 10.1.2.0/24 then matches `partly`, and the walk goes
 * on for the other addresses. A *level* is the place that the chain belongs to, such as `guest 100 net0 inbound`.
 */

import { type FirewallOptions, type FirewallRule, isForDirection } from '../../pve/firewall/read-rules.ts';
import { type IpRange, relationOf, relationToAny, type SetEntry } from '../../pve/inventory/ip-ranges.ts';
import { matchRule, type Packet, type RuleMatch, whyRuleCannotApply } from './match.ts';
import { datacenterOnly, type FirewallNames, type Groups } from './names.ts';

/** A rule in a chain. If the chain joins several lists, such as a node's and the datacenter's, `place` replaces its position. */
export interface ChainRule extends FirewallRule {
  /** For example, `dc:3`. */
  readonly place?: string;
}

type Outcome = 'accept' | 'drop' | 'reject' | 'unfiltered' | 'unknown';

/** One step in the trace. Steps are listed in the order the packet passes through them. */
interface PathStep {
  readonly level: string;
  /** Position of the rule; `1.0` is the first rule of the group at position 1. */
  readonly rule: string | undefined;
  readonly what: string;
  readonly result: RuleMatch['result'] | Outcome;
  readonly why: string | undefined;
  /** Whether this step determined the outcome at its firewall level. */
  readonly decides: boolean;
}

/** How one firewall level handles the packet. */
export interface LevelResult {
  readonly level: string;
  readonly outcome: Outcome;
  /** What decided the outcome, such as `rule 3 (ACCEPT SSH)` or `policy_in DROP`. */
  readonly by: string;
  /** Set if a part of the source's addresses gets the opposite outcome. */
  readonly hasExceptions?: boolean;
  readonly steps: readonly PathStep[];
}

/** Builds the result of a level that one setting decides, without any rule. */
export function singleStepResult(level: string, what: string, outcome: Outcome, why: string): LevelResult {
  return { level, outcome, by: why, steps: [{ level, rule: undefined, what, result: outcome, why, decides: true }] };
}

export function blocks({ outcome }: Pick<LevelResult, 'outcome'>): boolean {
  return outcome === 'drop' || outcome === 'reject';
}

export function asUndecided(step: PathStep): PathStep {
  return { ...step, decides: false };
}

export function policyOf(options: FirewallOptions, key: string, fallback: string): Chain['policy'] {
  return { key, action: String(options[key] ?? fallback).toUpperCase() };
}

interface Chain {
  readonly level: string;
  readonly rules: readonly ChainRule[];
  /** For example, `policy_in` and `DROP`. */
  readonly policy: { readonly key: string; readonly action: string };
  readonly direction: 'in' | 'out' | 'forward';
  /** The packet's interface. If it is undefined, a rule's interface isn't compared. */
  readonly nic: string | undefined;
  /** Looks up the aliases and IP sets that the rules refer to. */
  readonly names: FirewallNames;
}

interface Traffic {
  readonly packet: Packet;
  readonly groups: Groups;
}

/** How one rule matched. A security group that can't be entered gets one evaluation, without an action. */
interface Evaluation {
  readonly step: PathStep;
  readonly action: string | undefined;
  /** Set if the rule matches `partly`: its source as written (`name`), and the ranges that this stands for (`entries`). */
  readonly part?: RuleMatch['part'];
}

/**
 * The first matching rule wins; if none matches, the default policy applies. Rules that can't be evaluated are ignored unless
 * they could change the result.
 */
export function walkChain(chain: Chain, traffic: Traffic): LevelResult {
  const earlier: Evaluation[] = [];
  for (const rule of chain.rules) {
    for (const onItsOwn of evaluateEntry(rule, chain, traffic)) {
      // A partial match can turn out to be a full one, or none, given the sources that the earlier rules have taken.
      const evaluation = resolvePartialMatch(onItsOwn, earlier, traffic.packet);
      if (evaluation.step.result === 'match') return toLevelResult(evaluation, earlier);
      earlier.push(evaluation);
    }
  }
  return toLevelResult(evaluatePolicy(chain, earlier), earlier);
}

/** Evaluates one entry of the chain, which is a plain rule or a security group with several. */
function evaluateEntry(rule: ChainRule, chain: Chain, traffic: Traffic): readonly Evaluation[] {
  const position = rule.place ?? String(rule.pos);
  return rule.type === 'group' ? evaluateGroup(rule, position, chain, traffic) : evaluateRule(rule, position, chain, traffic);
}

/** Treats the default policy as a last rule that matches everything. */
function evaluatePolicy({ level, policy: { key, action } }: Chain, earlier: readonly Evaluation[]): Evaluation {
  const mayRuleHaveMatched = earlier.some(({ step }) => step.result === 'unknown' || step.result === 'partly');
  const why = mayRuleHaveMatched ? 'applies if no rule matches' : 'no rule matched';
  return { action, step: { level, rule: undefined, what: `${key} ${action}`, result: 'match', why, decides: true } };
}

/** Returns nothing for a rule of another direction. */
function evaluateRule(rule: FirewallRule, position: string, chain: Chain, { packet }: Traffic): readonly Evaluation[] {
  if (!isForDirection(rule, chain.direction)) return [];
  const { result, why, part } = matchRule(rule, packet, chain.names, chain.direction, chain.nic);
  const step = { level: chain.level, rule: position, what: ruleText(rule), result, why, decides: false };
  return [{ step, action: rule.action, part }];
}

/** Evaluates the rules of a security group. `rule` is the one that inserts the group, and its `action` is the group's name. */
function evaluateGroup(rule: FirewallRule, position: string, chain: Chain, traffic: Traffic): readonly Evaluation[] {
  const what = `group ${rule.action}`;
  const stepWithoutRules = (result: PathStep['result'], why: string | undefined): readonly Evaluation[] => [
    { step: { level: chain.level, rule: position, what, result, why, decides: false }, action: undefined },
  ];
  // The group is skipped as a whole if the inserting rule is disabled, invalid, or for another interface.
  const skipped = whyRuleCannotApply(rule, chain.direction, chain.nic);
  if (skipped !== undefined) return stepWithoutRules(skipped.result, skipped.why);
  const rules = traffic.groups.get(rule.action);
  if (rules === undefined) return stepWithoutRules('ignored', 'invalid rule: there is no such group');
  if (rules === 'hidden') return stepWithoutRules('unknown', "the group's rules can't be read");
  if (rules.length === 0) return stepWithoutRules('no-match', 'the group is empty');

  // The interface has been checked above, and a group's rules see only the datacenter's aliases and IP sets.
  const groupChain = { ...chain, nic: undefined, names: datacenterOnly(chain.names) };
  const evaluations = rules.flatMap((inner) => {
    // If the rule that inserts the group has settings that this server doesn't know, they put each inner rule in doubt.
    const unknownSettings = inner.unknown ?? rule.unknown;
    return evaluateRule({ ...inner, unknown: unknownSettings }, `${position}.${inner.pos}`, groupChain, traffic);
  });
  return evaluations.map((evaluation) => prefixIfMatched(evaluation, what));
}

/** Puts the group before the text of a rule that matched fully or partly: `group ssh: ACCEPT SSH`. */
function prefixIfMatched(evaluation: Evaluation, group: string): Evaluation {
  const { step } = evaluation;
  if (step.result !== 'match' && step.result !== 'partly') return evaluation;
  return { ...evaluation, step: { ...step, what: `${group}: ${step.what}` } };
}

/**
 * Refines a rule that matches a part of the source. It is no match if earlier rules have taken all of that part, and a full
 * match if it covers all that they have left.
 */
function resolvePartialMatch(evaluation: Evaluation, earlier: readonly Evaluation[], { source }: Packet): Evaluation {
  const { step, action, part } = evaluation;
  if (part === undefined) return evaluation;
  const handledEarlier = earlier.flatMap((other) => certainRanges(other.part?.entries ?? []));

  // Say the rule is for 10.1.2.0/24, but an earlier one has already dealt with all of 10.1.0.0/16.
  const entriesInSource = part.entries.filter(({ range }) =>
    source.some((sourceRange) => relationOf(range, sourceRange) !== 'outside'),
  );
  const addsNothing = entriesInSource.every(({ range }) => relationToAny(range, handledEarlier) === 'inside');
  if (addsNothing) return { action, step: { ...step, result: 'no-match', why: 'an earlier rule takes these sources' } };

  // Say the source is 10.0.0.0/8. An earlier rule dealt with 10.0.0.0/9, and this one is for the other half.
  const handledSoFar = [...handledEarlier, ...certainRanges(part.entries)];
  const coversTheRest = source.every((sourceRange) => relationToAny(sourceRange, handledSoFar) === 'inside');
  if (coversTheRest) return { action, step: { ...step, result: 'match', why: 'applies to all other sources' } };
  return evaluation;
}

/** Returns the ranges that an IP set certainly covers: none if an exclusion (`nomatch`) may cut a hole in the other entries. */
function certainRanges(entries: readonly SetEntry[]): readonly IpRange[] {
  return entries.some(({ nomatch }) => nomatch) ? [] : entries.map(({ range }) => range);
}

/** Builds the result from the deciding rule, and from the earlier rules that would have had the opposite effect. */
function toLevelResult(decision: Evaluation, earlier: readonly Evaluation[]): LevelResult {
  const { step } = decision;
  const { level } = step;
  const outcome = outcomeOf(decision);
  const decidedBy = step.rule === undefined ? step.what : `rule ${step.rule} (${step.what})`;
  const steps = [...earlier.map((evaluation) => evaluation.step), { ...step, decides: true }];
  if (outcome === 'unknown') return { level, outcome, by: `${decidedBy} has an unknown action`, steps };

  const opposing = earlier.filter((evaluation) => mayContradict(outcomeOf(evaluation), outcome));
  // An opposing rule that matched a part of the source makes an exception: `, except from 10.1.2.0/24 (rule 1)`.
  const exceptions = opposing.flatMap(describeMatchedPart);
  const hasExceptions = exceptions.length > 0;
  const exceptText = hasExceptions ? `, except from ${exceptions.join(', ')}` : '';
  // One that couldn't be evaluated may have matched first, which makes the outcome unknown.
  const uncertainSteps = opposing.map((evaluation) => evaluation.step).filter(({ result }) => result === 'unknown');
  if (uncertainSteps.length > 0) {
    const by = describeUncertainty(uncertainSteps, `${decidedBy} applies${exceptText}`);
    return { level, outcome: 'unknown', by, steps: steps.map(asUndecided) };
  }
  return { level, outcome, by: `${decidedBy}${exceptText}`, steps, hasExceptions };
}

function describeMatchedPart({ part, step }: Evaluation): readonly string[] {
  return part === undefined ? [] : [`${part.name} (rule ${step.rule})`];
}

/** For example, `rule 0 (group web): the group's rules can't be read; if that rule doesn't match, policy_in DROP applies`. */
function describeUncertainty(uncertainSteps: readonly PathStep[], otherwise: string): string {
  const reasons = uncertainSteps.map(({ rule, what, why }) => `rule ${rule} (${what}): ${why}`).join('; ');
  return `${reasons}; if ${uncertainSteps.length === 1 ? "that rule doesn't" : "those rules don't"} match, ${otherwise}`;
}

/** Whether one outcome may let a packet pass while the other stops it. */
function mayContradict(other: Outcome, decided: Outcome): boolean {
  if (other === 'unknown') return true;
  return decided === 'accept' ? other !== 'accept' : other === 'accept';
}

function outcomeOf({ action }: Evaluation): Outcome {
  const name = action?.toUpperCase();
  if (name === 'ACCEPT') return 'accept';
  if (name === 'DROP') return 'drop';
  return name === 'REJECT' ? 'reject' : 'unknown';
}

/** Formats a rule on one line, e.g. `ACCEPT SSH from +dc/management`. */
export function ruleText(rule: FirewallRule): string {
  const parts = [rule.action];
  if (rule.macro !== undefined) parts.push(rule.macro);
  if (rule.proto !== undefined) parts.push(rule.proto);
  if (rule.dport !== undefined) parts.push(`port ${rule.dport}`);
  if (rule.icmpType !== undefined) parts.push(rule.icmpType);
  if (rule.source !== undefined) parts.push(`from ${rule.source}`);
  if (rule.sport !== undefined) parts.push(`source port ${rule.sport}`);
  if (rule.dest !== undefined) parts.push(`to ${rule.dest}`);
  if (rule.iface !== undefined) parts.push(`on ${rule.iface}`);
  return parts.join(' ');
}
