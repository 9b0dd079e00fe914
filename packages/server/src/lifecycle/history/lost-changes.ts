/**
 * Carries the history of changes from the losing side of a partition into the winning lineage. The file is one encoded
 * `recordChanges` proposal. Unlike the lost definitions, it never fails or delays a merge or a start.
 */

import type { MetadataAccess, ProposeOutcome } from '@warren/cluster'
import { type Disk, errorMessage, type Log, type Timers } from '@warren/kernel'
import { type ChangeEntry, decodeProposal, encodeProposal, type Metadata, RECORDED_AT_ONCE_MAX } from '@warren/model'
import { sleep } from '../timing/waits.ts'

export const LOST_CHANGES_FILE = 'lost-changes'
/** As many as a history holds. */
const ENTRIES_MAX = 10_000
const RETRY_MS = 1_000

/** Adds the entries that the winning side may lack to the file. Resolves to false if it cannot be written. */
export async function rememberChanges(disk: Disk, metadata: Metadata, divergedAt?: number): Promise<boolean> {
  const sharedUpTo = divergedAt === undefined ? metadata.forgottenUpTo : 0
  const own = metadata.changes.all().flatMap(({ entry, index }) => (index > sharedUpTo ? [entry] : []))
  if (own.length === 0) return true
  try {
    const entries = [...((await readEntries(disk)) ?? []), ...own].slice(-ENTRIES_MAX)
    const command = { kind: 'recordChanges', entries } as const
    await disk.replaceFile(LOST_CHANGES_FILE, encodeProposal({ proposer: '', sequence: 0, floor: 0, command }))
    return true
  } catch {
    return false
  }
}

interface RestoreOptions {
  readonly disk: Disk
  readonly metadata: Pick<MetadataAccess, 'propose'>
  readonly broker: { readonly isStopped: boolean }
  readonly timers: Timers
  readonly log: Log
}

/** Never rejects. After a stop the file stays for the next start, and the history stores each entry once (CHANGES-4). */
export async function restoreLostChanges({ disk, metadata, broker, timers, log }: RestoreOptions): Promise<void> {
  try {
    const entries = await readEntries(disk)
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

/** Undefined without a file. A damaged file has no entries. */
async function readEntries(disk: Disk): Promise<readonly ChangeEntry[] | undefined> {
  const bytes = await disk.readFile(LOST_CHANGES_FILE)
  if (bytes === undefined) return undefined
  const proposal = decodeProposal(bytes)
  return proposal.ok && proposal.value.command.kind === 'recordChanges' ? proposal.value.command.entries : []
}
