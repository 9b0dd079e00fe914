/**
 * Feature flags let different versions run in one cluster. A command that an older version cannot read, or would decide
 * differently, takes effect only once its flag is enabled. A flag can be enabled only if every member supports it, and
 * from then on a version without it can neither join nor start. A new cluster enables all flags of its founding node.
 * Code that depends on a flag asks for a capability (upgrades/capabilities.ts).
 */
import type { Command } from './command.ts'

export interface FeatureFlag {
  readonly name: string
  readonly description: string
  readonly stability: 'stable' | 'experimental'
  /** The commands that may be proposed only once the flag is enabled. */
  readonly commands: readonly Command['kind'][]
}

export function stableFlag(name: string, description: string, commands: FeatureFlag['commands'] = []): FeatureFlag {
  return { name, description, stability: 'stable', commands }
}

/** One flag for all changes of 0.9.0 that an older member would misread. */
export const WARREN_0_9 = stableFlag(
  'warren_0.9.0',
  'The changes of Warren 0.9.0 that every node must support; changelog.md lists them',
)
