/**
 * MAJORITY-4 While a disc node is absent, the Raft leader appends markers whenever its logs grow. Messages add no Raft entry
 * themselves. If the absent node later forms a majority with a restored one, the markers show the third node that it has
 * confirmed messages which that majority lacks (MAJORITY-3). If the restored node receives the markers instead, the second of
 * them shows it that it had stored the first (MARKER-1).
 */
import type { MetadataService } from '@warren/cluster'
import type { Timers } from '@warren/kernel'
import { hasCapability, isMemberAbsent } from '@warren/model'

const INTERVAL_MS = 500
const MARKERS_AFTER_WRITE = 2

/** `writes` changes whenever this node has stored messages. Returns the function that ends the markers. */
export function markLogWhileDegraded(service: MetadataService, timers: Timers, writes: () => number): () => void {
  let knownWrites = writes()
  let dueMarkers = 0
  const tick = (): void => {
    timer = timers.after(INTERVAL_MS, tick)
    if (!service.isLeader || !isDegraded(service)) return

    const current = writes()
    if (current !== knownWrites) dueMarkers = MARKERS_AFTER_WRITE
    knownWrites = current
    if (dueMarkers > 0 && service.markLog()) dueMarkers -= 1
  }
  let timer = timers.after(INTERVAL_MS, tick)
  return () => timer.cancel()
}

function isDegraded({ metadata }: MetadataService): boolean {
  const discNodes = [...metadata.members()].filter(({ role }) => role === 'disc')
  const absent = discNodes.filter(isMemberAbsent).length
  return absent > 0 && discNodes.length - absent > 1 && hasCapability(metadata.featureFlags, 'comparesLogs')
}
