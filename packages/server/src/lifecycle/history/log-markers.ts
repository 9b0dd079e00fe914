/**
 * MAJORITY-4 While a disc node is absent or a replica is out of sync, a node whose logs grow has the Raft leader append
 * markers, until one names an index beyond the end that its Raft log had then. Messages add no Raft entry themselves. If
 * the node without the messages later forms a majority with a restored one, the markers show the third node that it has
 * confirmed messages which that majority lacks (MAJORITY-3). If the restored node receives the markers instead, the last
 * of them shows it that it had stored an earlier one (MARKER-1).
 */
import { answerPeers, askPeer, type MetadataService, NO_PAYLOAD, type RequestType } from '@warren/cluster'
import { ok, type Timers } from '@warren/kernel'
import { hasCapability, isMemberAbsent } from '@warren/model'

const INTERVAL_MS = 500
/** Two markers usually suffice. The others outlast an election, and end the requests if a full disk prevents markers. */
const REQUESTS_MAX = 10

/** Needs `comparesLogs`. The leader appends at most one marker in each interval, however many nodes ask. */
const MARK_LOG: RequestType<undefined, undefined> = {
  name: 'mark-log',
  question: NO_PAYLOAD,
  answer: NO_PAYLOAD,
  timeoutMs: INTERVAL_MS,
}

/** `writes` changes whenever this node has stored messages. Returns the function that ends the markers. */
export function markLogWhileDegraded(service: MetadataService, timers: Timers, writes: () => number): () => void {
  let knownWrites = writes()
  /** The end of this node's Raft log after its latest write. No snapshot from before that write has a longer log. */
  let lastIndex = 0
  let requestsLeft = 0
  let isRequested = false

  const requestMarker = (): void => {
    const current = writes()
    if (current !== knownWrites) [lastIndex, requestsLeft] = [service.status().lastIndex, REQUESTS_MAX]
    knownWrites = current
    const { isLeader, leaderId, current: metadata } = service
    if (requestsLeft === 0 || metadata.markedIndex > lastIndex || leaderId === undefined) return

    requestsLeft -= 1
    if (isLeader) isRequested = true
    else askPeer(service, leaderId, MARK_LOG, undefined, () => {}) // The next tick repeats a request that is lost.
  }
  const tick = (): void => {
    timer = timers.after(INTERVAL_MS, tick)
    if (isDegraded(service)) requestMarker()
    if (isRequested) service.markLog()
    isRequested = false
  }

  answerPeers(service, MARK_LOG, (_question, answer) => {
    isRequested = true
    answer(ok(undefined))
  })
  let timer = timers.after(INTERVAL_MS, tick)
  return () => timer.cancel()
}

/** With fewer than three disc nodes, every majority includes the newest disk. */
function isDegraded({ current: metadata }: MetadataService): boolean {
  const discNodes = [...metadata.members()].filter(({ role }) => role === 'disc')
  const absent = discNodes.filter(isMemberAbsent).length
  const hasMajority = discNodes.length > 2 && discNodes.length - absent > 1
  return (
    hasMajority && (absent > 0 || metadata.outOfSyncCount > 0) && hasCapability(metadata.featureFlags, 'comparesLogs')
  )
}
