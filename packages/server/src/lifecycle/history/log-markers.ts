/** Has the Raft leader append the markers that later show an older disk. The package `recovery` explains them (MAJORITY-4). */
import { answerPeers, askPeer, type MetadataService, NO_PAYLOAD, type RequestType } from '@warren/cluster'
import { afterOnSharedTick, ok, type Timers } from '@warren/kernel'
import { needsMarkers } from '@warren/recovery'

const INTERVAL_MS = 500
/** Two markers usually suffice. The others outlast an election, and end the requests if a full disk prevents markers. */
const REQUESTS_MAX = 10

/** Needs `comparesLogs`. The leader appends at most one marker in each interval, however many nodes ask. */
const APPEND_MARKER: RequestType<undefined, undefined> = {
  name: 'mark-log',
  question: NO_PAYLOAD,
  answer: NO_PAYLOAD,
  timeoutMs: INTERVAL_MS,
}

/** `writes` changes whenever this node has stored messages. Returns the function that ends the markers. */
export function requestMarkersWhileDegraded(
  service: MetadataService,
  timers: Timers,
  writes: () => number,
): () => void {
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
    else askPeer(service, leaderId, APPEND_MARKER, undefined, () => {}) // The next tick repeats a request that is lost.
  }
  const tick = (): void => {
    timer = afterOnSharedTick(timers, INTERVAL_MS, tick)
    if (needsMarkers(service.current)) requestMarker()
    if (isRequested) service.markLog()
    isRequested = false
  }

  answerPeers(service, APPEND_MARKER, (_question, answer) => {
    isRequested = true
    answer(ok(undefined))
  })
  let timer = afterOnSharedTick(timers, INTERVAL_MS, tick)
  return () => timer.cancel()
}
