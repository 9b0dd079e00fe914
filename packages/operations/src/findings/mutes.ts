/** The names under which muted findings are stored, and the test for whether a finding is muted. */
import { createHash } from 'node:crypto'
import { type Metadata, nodeGroupOf, type ParameterRecord } from '@warren/model'
import { type Finding, type FindingCode, findingCode, MUTE_PREFIX } from './finding.ts'

export type MutedTest = (finding: Finding) => boolean

/**
 * A mute is a global parameter, which nodes of every version replicate and export. Its name is a hash, because every
 * policymaker can list global parameters and must not learn the queue names of other vhosts. Its value is the code.
 */
export function muteName(
  code: FindingCode,
  { vhost, name }: { readonly vhost?: string; readonly name: string },
): string {
  const hash = createHash('sha256').update(JSON.stringify([code, vhost, name]))
  return MUTE_PREFIX + hash.digest('hex').slice(0, 32)
}

export function mutesIn(metadata: Metadata): readonly ParameterRecord[] {
  return [...metadata.parameters()].filter(({ component, name }) => component === '' && name.startsWith(MUTE_PREFIX))
}

/** Muting a node that is down also mutes the missing replicas on it, but not the queues that are unavailable. */
export function mutedTest(metadata: Metadata): MutedTest {
  const mutes = mutesIn(metadata)
  if (mutes.length === 0) return () => false
  const names = new Set(mutes.map(({ name }) => name))
  // A node that is down can cause a finding for every queue, so only the codes that have a mute are hashed.
  const codes = new Set(mutes.map(({ value }) => value))
  const nodes = [...metadata.members()].filter((member) =>
    [member.name, nodeGroupOf(member)].some((name) => names.has(muteName('node_down', { name }))),
  )
  const isNodeMuted = (node: unknown): boolean => nodes.some(({ name }) => name === node)
  return ({ type, object, facts: { missing } }) => {
    const code = findingCode(type)
    if (codes.has(`"${code}"`) && names.has(muteName(code, object))) return true
    return type === 'replicas_out_of_sync' && Array.isArray(missing) && missing.length > 0 && missing.every(isNodeMuted)
  }
}
