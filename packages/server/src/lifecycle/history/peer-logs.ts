/**
 * Remembers how far the other nodes have synced their message logs. A log that was restored from a snapshot, or whose end
 * was erased, looks like an intact shorter one to its own node (decision 0074).
 *
 * PEERLOG-1 A heartbeat names only a synced block, which no crash can lose. A recovered log that ends earlier has lost data.
 * PEERLOG-2 A record counts only until its node announces a later start, because a log uses lost block numbers again.
 */
import { answerPeers, askPeer, jsonObject, jsonPayload, type MetadataAccess, type RequestType } from '@warren/cluster'
import { type Clock, type Disk, errorMessage, type Log, type NodeId, ok, UnreadableError } from '@warren/kernel'
import type { MemberRecord } from '@warren/model'

export const PEER_LOGS_FILE = 'peer-logs.json'
const VERSION = 1
/** The file matters only after all other nodes have crashed too, and a write costs two syncs. */
const STORE_INTERVAL_MS = 60_000
/** Far more than a cluster has members. The records of removed members are the oldest, and go first. */
const RECORDS_MAX = 1000
/** After a power loss, the other nodes are busy with their own recovery. */
const ASK_ATTEMPTS = 10

type PeerLog = readonly [node: NodeId, incarnation: number, syncedBlock: number]

const isPeerLog = (value: unknown): boolean =>
  Array.isArray(value) && value.length === 3 && value.slice(1).every(Number.isSafeInteger)
const FILE = jsonObject<{ readonly version: number; readonly logs: readonly PeerLog[] }>(
  ({ version, logs }) => version === VERSION && Array.isArray(logs) && logs.every(isPeerLog),
)

/** The question is the sender's last announced incarnation. The answer is 0 without a record. */
const SYNCED_BLOCK: RequestType<number, number> = {
  name: 'synced-block',
  question: jsonPayload(Number.isSafeInteger),
  answer: jsonPayload(Number.isSafeInteger),
  timeoutMs: 1_000,
}

interface Dependencies {
  readonly disk: Disk
  readonly clock: Clock
  readonly log: Log
}

export class PeerLogs {
  readonly #dependencies: Dependencies
  /** In the order of their last changes. */
  readonly #logs: Map<NodeId, PeerLog>
  #isChanged = false
  #storeAtMs: number
  #storing: Promise<void> = Promise.resolve()

  private constructor(dependencies: Dependencies, logs: readonly PeerLog[]) {
    this.#dependencies = dependencies
    this.#logs = new Map(logs.map((record) => [record[0], record]))
    this.#storeAtMs = dependencies.clock.nowMs() + STORE_INTERVAL_MS
  }

  /** A damaged file counts as none, because the next heartbeats replace its records. */
  static async open(dependencies: Dependencies): Promise<PeerLogs> {
    const bytes = await dependencies.disk.readFile(PEER_LOGS_FILE).catch((error: unknown) => {
      if (error instanceof UnreadableError) return undefined
      throw error
    })
    const stored = bytes && FILE.decode(bytes)
    return new PeerLogs(dependencies, stored?.ok === true ? stored.value.logs : [])
  }

  /** `syncedBlock` is 0 until the peer has written to its log. */
  record(node: NodeId, incarnation: number, syncedBlock = 0): void {
    const [, knownIncarnation, knownBlock] = this.#logs.get(node) ?? []
    if (syncedBlock > 0 && (syncedBlock !== knownBlock || incarnation !== knownIncarnation)) {
      this.#logs.delete(node)
      this.#logs.set(node, [node, incarnation, syncedBlock])
      this.#isChanged = true
    }
    if (this.#dependencies.clock.nowMs() >= this.#storeAtMs) void this.store()
  }

  serve(requests: Pick<MetadataAccess, 'handle'>): void {
    answerPeers(requests, SYNCED_BLOCK, (announced, answer, from) => {
      const [, incarnation = 0, syncedBlock = 0] = this.#logs.get(from) ?? []
      answer(ok(incarnation >= announced ? syncedBlock : 0)) // A later start uses lost block numbers again.
    })
  }

  /** Never rejects: a failure leaves the old or the new file, and both are true. */
  store(): Promise<void> {
    const { disk, clock, log } = this.#dependencies
    this.#storeAtMs = clock.nowMs() + STORE_INTERVAL_MS
    if (!this.#isChanged) return this.#storing

    this.#isChanged = false
    const bytes = FILE.encode({ version: VERSION, logs: [...this.#logs.values()].slice(-RECORDS_MAX) })
    this.#storing = this.#storing
      .then(() => disk.replaceFile(PEER_LOGS_FILE, bytes))
      .catch((error: unknown) => {
        this.#isChanged = true
        log.debug('log positions of the other nodes not stored: retrying later', { reason: errorMessage(error) })
      })
    return this.#storing
  }
}

/** PEERLOG-1. The last block of this node's log that a reachable member knows of. Call it before announcing the start. */
export async function askSyncedBlock(cluster: MetadataAccess, self: NodeId, log: Log): Promise<number> {
  const announced = cluster.current.member(self)?.incarnation ?? 0
  const ask = (node: NodeId): Promise<number | undefined> =>
    new Promise((resolve) =>
      askPeer(cluster, node, SYNCED_BLOCK, announced, (answer) => resolve(answer.ok ? answer.value : undefined)),
    )
  async function askWhileReachable({ id, name }: MemberRecord): Promise<number> {
    for (let attempt = 0; attempt < ASK_ATTEMPTS && cluster.reachable(id); attempt += 1) {
      const syncedBlock = await ask(id)
      if (syncedBlock !== undefined) return syncedBlock
    }
    log.warn('node did not respond: starting without its check for a shortened message log', { node: name })
    return 0
  }

  const peers = [...cluster.current.allMembers()].filter(({ id }) => id !== self && cluster.reachable(id))
  return Math.max(0, ...(await Promise.all(peers.map(askWhileReachable))))
}
