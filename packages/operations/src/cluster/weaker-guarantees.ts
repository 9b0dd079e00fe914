/** The states in which a healthy cluster gives weaker guarantees than its operator is likely to assume. */
import { type Metadata, nodeGroupOf, pairArbiter } from '@warren/model'

/** The fewest voters whose majority survives the loss of one. */
const VOTERS_MIN = 3

type UnfinishedUpgrade = {
  readonly disabled_flags: readonly string[]
  /** The members of either site that lack one of those flags. If there are none, the flags can be enabled. */
  readonly older_nodes: readonly string[]
}

/** Includes the flags that only newer members know, so that all nodes report the same. */
export function unfinishedUpgrade(metadata: Metadata): UnfinishedUpgrade | undefined {
  const members = [...metadata.allMembers()]
  const supported = new Set(members.flatMap(({ featureFlags }) => featureFlags))
  const disabled = [...supported].filter((flag) => !metadata.featureFlags.has(flag))
  if (disabled.length === 0) return undefined

  const older = members.filter(({ featureFlags }) => disabled.some((flag) => !featureFlags.includes(flag)))
  return { disabled_flags: disabled, older_nodes: [...new Set(older.map(nodeGroupOf))] }
}

type DiscNodeShortage = { readonly disc_nodes: number; readonly ram_nodes: readonly string[] }

/**
 * Defined if the primary site has enough nodes for a majority that survives a failure, but too few of them vote. Two disc
 * nodes with an arbiter need no majority.
 */
export function discNodeShortage(metadata: Metadata): DiscNodeShortage | undefined {
  // The additional nodes of a node group are ram nodes by design, and fail with their first node.
  const nodes = [...metadata.members()].filter(({ firstNode }) => firstNode === undefined)
  const ramNodes = nodes.filter(({ role }) => role === 'ram').map(({ name }) => name)
  const discNodes = nodes.length - ramNodes.length
  if (nodes.length < VOTERS_MIN || discNodes >= VOTERS_MIN || pairArbiter(metadata) !== undefined) return undefined
  return { disc_nodes: discNodes, ram_nodes: ramNodes }
}
