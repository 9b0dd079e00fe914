/**
 * Preserves the definitions of the losing side of a partition. They are written to a file before the Raft state is
 * removed, and the file is deleted once the winning lineage has them.
 */
import { encodeLostDefinitions, type MetadataService, mergeLostDefinitions } from '@warren/cluster'
import type { Disk, Log, Timers } from '@warren/kernel'
import type { Metadata } from '@warren/model'

const FILE = 'lost-definitions'
const ATTEMPTS = 6

/** An existing file is not replaced: its definitions are not merged yet, so the node has not served clients since. */
export async function rememberDefinitions(disk: Disk, metadata: Metadata, divergedAt?: number): Promise<void> {
  if ((await disk.readFile(FILE)) !== undefined) return
  const bytes = encodeLostDefinitions(metadata, divergedAt)
  if (bytes.length > 0) await disk.replaceFile(FILE, bytes)
}

/** Runs before the node is announced. Rejects with a text for the operator if the cluster is unavailable. */
export async function restoreLostDefinitions(
  disk: Disk,
  access: MetadataService,
  timers: Timers,
  log: Log,
): Promise<void> {
  const bytes = await disk.readFile(FILE)
  if (bytes === undefined) return access.definitionsMerged()
  const options = { access, bytes, log, timers, isOver: () => false }
  for (let attempt = 0; attempt < ATTEMPTS; attempt += 1) {
    const result = await new Promise<Parameters<Parameters<typeof mergeLostDefinitions>[1]>[0]>((resolve) => {
      mergeLostDefinitions(options, resolve)
    })
    if (result.kind === 'unavailable') continue
    if (result.changed > 0)
      log.info('definitions from the losing side of a partition restored', { changed: result.changed })
    await disk.remove(FILE)
    await disk.syncDirectory()
    return access.definitionsMerged()
  }
  throw new Error('cannot restore the definitions from the losing side of a partition: the cluster is unavailable')
}
