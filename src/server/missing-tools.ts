import {
  BACKUP_SERVER_TOOLSET,
  DEFAULT_TOOLSETS,
  isChosen,
  isInToolsets,
  OPT_IN_TOOLSETS,
  type ToolsetName,
} from '../config/toolsets.ts';
import type { MissingTools } from '../util/words/phrase.ts';
import type { Runtime } from './runtime.ts';
import { TOOL_INDEX } from './tool-index.ts';

/**
 * The tools that an answer must not suggest.
 *
 * @param runtime as limited to the caller
 * @param cluster the one that is answering, if one is
 */
export function missingTools({ settings, isLimited }: Runtime, cluster?: string): MissingTools {
  const clusterToolsets = cluster === undefined ? undefined : settings.clusters.get(cluster)?.toolsets;
  const clusterTools = TOOL_INDEX.filter(({ toolset }) => toolset !== BACKUP_SERVER_TOOLSET);
  const missing = [
    ...TOOL_INDEX.filter((tool) => !isChosen(settings, tool)),
    ...clusterTools.filter((tool) => !isInToolsets(clusterToolsets, tool)),
  ];
  // Whatever is off by default may never have been thought about. Everything else is somebody's choice.
  const isRestrictedOnPurpose = isLimited === true || clusterToolsets !== undefined || settings.small === true;
  const couldBeEnabled = isRestrictedOnPurpose
    ? []
    : missing.filter(({ toolset }) => OPT_IN_TOOLSETS.some((name) => name === toolset));
  const needClusterArgument = cluster !== undefined && settings.clusters.size > 1 ? clusterTools : [];
  return {
    names: new Set(missing.map(({ name }) => name)),
    everywhere: settings.small === true,
    settings: new Map(couldBeEnabled.map(({ name, toolset }) => [name, toolsetsSetting([...settings.toolsets, toolset])])),
    scopes: new Map(needClusterArgument.map(({ name }) => [name, `cluster=${cluster}`])),
  };
}

/** The whole value, because a list replaces the default. */
function toolsetsSetting(toolsets: readonly ToolsetName[]): string {
  const hasDefault = DEFAULT_TOOLSETS.every((name) => toolsets.includes(name));
  const words = hasDefault ? ['default', ...OPT_IN_TOOLSETS.filter((name) => toolsets.includes(name))] : toolsets;
  return `PROXMOX_TOOLSETS=${words.join(',')}`;
}
