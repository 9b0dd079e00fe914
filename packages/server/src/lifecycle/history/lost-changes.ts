/**
 * Carries the history of changes from the losing side of a partition into the winning lineage. Unlike the lost
 * definitions, it never fails or delays a merge or a start.
 *
 * The file is one encoded `recordChanges` proposal, with a `SavedOrigin` as JSON in place of a proposer. The losing side
 * does not know where the winning side has forked, so the shared entries are removed only when the file is restored.
 */

import type { MetadataAccess, ProposeOutcome } from '@warren/cluster'
import {
  type Disk,
  type ExchangeName,
  errorMessage,
  type Lineage,
  type Log,
  type Timers,
  type VhostName,
} from '@warren/kernel'
import {
  type ChangeEntry,
  decodeProposal,
  encodeProposal,
  forkIndex,
  isVhostDeletion,
  type LineageStart,
  type Metadata,
  parseJson,
  RECORDED_AT_ONCE_MAX,
} from '@warren/model'
import { sleep } from '../timing/waits.ts'

export const LOST_CHANGES_FILE = 'lost-changes'
/** As many as two histories hold: a node can lose again before it has restored its file. */
const ENTRIES_MAX = 20_000
const RETRY_MS = 1_000

interface SavedOrigin {
  readonly lineages: readonly LineageStart[]
  /** The Raft index of each entry. */
  readonly indexes: readonly number[]
}

/** Adds the entries that the winning side may lack to the file. Resolves to false if it cannot be written. */
export async function rememberChanges(disk: Disk, metadata: Metadata, divergedAt?: number): Promise<boolean> {
  const sharedUpTo = divergedAt === undefined ? metadata.forgottenUpTo : 0
  const own = metadata.changes.all().filter(({ index }) => index > sharedUpTo)
  if (own.length === 0) return true
  try {
    const earlier = (await readUnshared(disk, () => metadata)) ?? []
    const saved = [...earlier.map((entry) => ({ entry, index: Number.MAX_SAFE_INTEGER })), ...own].slice(-ENTRIES_MAX)
    const origin: SavedOrigin = { lineages: lineagesOf(metadata, divergedAt), indexes: saved.map(({ index }) => index) }
    const command = { kind: 'recordChanges', entries: saved.map(({ entry }) => entry) } as const
    const proposer = JSON.stringify(origin)
    await disk.replaceFile(LOST_CHANGES_FILE, encodeProposal({ proposer, sequence: 0, floor: 0, command }))
    return true
  } catch {
    return false
  }
}

/** For the merge, a diverged history is a lineage that no node has drawn. */
function lineagesOf(metadata: Metadata, divergedAt = Number.POSITIVE_INFINITY): readonly LineageStart[] {
  const shared = metadata.lineages.filter(({ since }) => since < divergedAt)
  const starts = shared.map(({ lineage, since }) => ({ lineage, since }))
  return Number.isFinite(divergedAt) ? [...starts, { lineage: -1 as Lineage, since: divergedAt }] : starts
}

interface RestoreOptions {
  readonly disk: Disk
  readonly metadata: Pick<MetadataAccess, 'current' | 'propose'>
  readonly broker: { readonly isStopped: boolean }
  readonly timers: Timers
  readonly log: Log
}

/** Never rejects. After a stop the file stays for the next start, and the history stores each entry once (CHANGES-4). */
export async function restoreLostChanges({ disk, metadata, broker, timers, log }: RestoreOptions): Promise<void> {
  try {
    const entries = await readUnshared(disk, () => metadata.current)
    if (entries === undefined) return
    for (let at = 0; at < entries.length && !broker.isStopped;) {
      const command = { kind: 'recordChanges', entries: entries.slice(at, at + RECORDED_AT_ONCE_MAX) } as const
      const outcome = await new Promise<ProposeOutcome>((resolve) => metadata.propose(command, resolve))
      if (outcome.ok || outcome.error.kind === 'invalidCommand') at += RECORDED_AT_ONCE_MAX
      else await sleep(timers, RETRY_MS)
    }
    if (!broker.isStopped) await disk.remove(LOST_CHANGES_FILE)
  } catch (error) {
    log.warn('history of changes from the losing side of a partition not merged: retrying at the next start', {
      reason: errorMessage(error),
    })
  }
}

/** The saved entries that were added after the fork from `winner`. Undefined without a file. A damaged file has none. */
async function readUnshared(disk: Disk, winner: () => Metadata): Promise<readonly ChangeEntry[] | undefined> {
  const bytes = await disk.readFile(LOST_CHANGES_FILE)
  if (bytes === undefined) return undefined
  const proposal = decodeProposal(bytes)
  if (!proposal.ok || proposal.value.command.kind !== 'recordChanges') return []
  const origin = parseJson(proposal.value.proposer)
  if (!isSavedOrigin(origin)) return []

  const metadata = winner()
  const fork = Math.min(forkIndex(metadata.lineages, origin.lineages), Number.MAX_SAFE_INTEGER)
  const lost = proposal.value.command.entries.filter((_, at) => (origin.indexes[at] ?? 0) >= fork)
  const isReplaced = replacedVhosts(metadata, fork, lost)
  return lost.map((entry) => {
    const isOfDeletedVhost = entry.isOfDeletedVhost === true || isReplaced(entry.vhost)
    return { ...entry, isOfDeletedVhost, isOfLosingSide: true }
  })
}

/** If either side has deleted a vhost since the fork, the two sides' vhosts of that name can have different users. */
function replacedVhosts(winner: Metadata, fork: number, lost: readonly ChangeEntry[]): (vhost: string) => boolean {
  const won = winner.changes.all().flatMap(({ entry, index }) => (index >= fork ? [entry] : []))
  const deleted = new Set([...won, ...lost].filter(isVhostDeletion).map(({ name }) => name))
  const creations = lost.filter(({ kind, action, error }) => kind === 'vhost' && action === 'create' && !error)
  const created = new Set(creations.map(({ name }) => name))
  return (vhost) => {
    // The history may have dropped the deletion, but the default exchange is as old as its vhost.
    const createdAt = winner.exchange(vhost as VhostName, '' as ExchangeName)?.declaredAt ?? 0 // Only looked up.
    return deleted.has(vhost) || (createdAt >= fork && !created.has(vhost))
  }
}

function isSavedOrigin(json: unknown): json is SavedOrigin {
  const { lineages, indexes } = (json ?? {}) as Partial<SavedOrigin> // Checked below.
  return Array.isArray(lineages) && Array.isArray(indexes)
}
