import {
  BACKUP_SERVER_TOOLSET,
  DEFAULT_TOOLSETS,
  isInToolsets,
  isToolChosen,
  OPT_IN_TOOLSETS,
  type ToolsetName,
} from '../config/toolsets.ts';
import type { MissingTools } from '../util/words/phrase.ts';
import type { Runtime } from './runtime.ts';
import { TOOL_INDEX } from './tool-index.ts';

/**
 * Returns what an answer needs to know before it suggests a call:
 * - `names`: the tools that it must not suggest
 * - `everywhere`: whether it must not even mention them, because a small model tries any tool that it sees named
 * - `settings`: for each optional tool among them, the setting that would enable it
 * - `scopes`: for each tool that needs one, its `cluster=` argument
 * - `isList`: which arguments to write in brackets
 *
 * @param runtime as limited to the caller
 * @param cluster the one that is answering, if any
 */
export function missingTools({ settings, isLimited, lacksClusters, isForModel }: Runtime, cluster?: string): MissingTools {
  const clusterToolsets = cluster === undefined ? undefined : settings.clusters.get(cluster)?.toolsets;
  const clusterTools = TOOL_INDEX.filter(({ toolset }) => toolset !== BACKUP_SERVER_TOOLSET);
  const missing = [
    ...TOOL_INDEX.filter((tool) => !isToolChosen(settings, tool)),
    ...clusterTools.filter((tool) => !isInToolsets(clusterToolsets, tool)),
  ];
  // Offer a setting only for tools that are off by default, which the owner may not know of. Any other is off by choice.
  const isRestrictedOnPurpose = isLimited === true || clusterToolsets !== undefined || settings.small === true;
  const couldBeEnabled = isRestrictedOnPurpose
    ? []
    : missing.filter(({ toolset }) => OPT_IN_TOOLSETS.some((name) => name === toolset));
  // Tools take `cluster=` whenever several are configured, even if this caller or command has only one of them.
  const hasSeveral = settings.clusters.size + (settings.otherClusters?.size ?? 0) > 1 || lacksClusters === true;
  const needClusterArgument = cluster !== undefined && hasSeveral ? clusterTools : [];
  return {
    names: new Set(missing.map(({ name }) => name)),
    everywhere: settings.small === true,
    settings: new Map(couldBeEnabled.map(({ name, toolset }) => [name, toolsetsSetting([...settings.toolsets, toolset])])),
    scopes: new Map(needClusterArgument.map(({ name }) => [name, `cluster=${cluster}`])),
    isList: isForModel ? isListParameter : undefined,
  };
}

/** Whether a tool's schema has this parameter as a list. The schemas aren't loaded here, so a test compares the two. */
export function isListParameter(tool: string, name: string): boolean {
  if (name === 'vmid') return tool.startsWith('get_guest') || tool === 'list_snapshots';
  if (name === 'state') return tool === 'check_backup_coverage';
  return ['area', 'check', 'fields', 'sections', 'series', 'where'].includes(name);
}

/** Returns e.g. `PROXMOX_TOOLSETS=default,ceph`. It lists all the toolsets, because the setting replaces the default. */
function toolsetsSetting(toolsets: readonly ToolsetName[]): string {
  const hasDefault = DEFAULT_TOOLSETS.every((name) => toolsets.includes(name));
  const words = hasDefault ? ['default', ...OPT_IN_TOOLSETS.filter((name) => toolsets.includes(name))] : toolsets;
  return `PROXMOX_TOOLSETS=${words.join(',')}`;
}
