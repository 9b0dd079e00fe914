// One node of the floor: a program that does only the I/O that a confirmed persistent message requires.
//
// Node `queue % nodes` leads a queue, which is where the benchmark declares it on a broker. Another node forwards
// publishes to the leader. The leader sends them to all other nodes, every node appends and syncs them, and they are
// confirmed once a majority has done so. The consumer's node delivers them from its own copy as soon as they arrive.
// There is no routing, checksum, index, limit, prefetch or recovery, and acks are neither stored nor replicated.
//
// Arguments: the log file, the number of nodes, and the peer ports of the nodes that were started earlier.
import { once } from 'node:events'
import { readU32 } from '@warren/codec'
import { AmqpClient, consumers, publishers } from './amqp-client.ts'
import { SyncedFile } from './synced-file.ts'
import { append, listen, Wire } from './wire.ts'

/** A record between nodes has four u32, which are its kind, queue, count and payload size, and then the payload. */
const HEAD_BYTES = 16
const FORWARD = 0
const REPLICATE = 1
/** The count is the total of the receiver's runs that the sender has synced. */
const SYNCED = 2
const CONFIRM = 3
const NO_BYTES = Buffer.alloc(0)

/** Consecutive publishes of a client of node `origin`. */
interface Run {
  readonly origin: number
  readonly queue: number
  readonly count: number
}

const [path = '', nodesText, ...earlierPorts] = process.argv.slice(2)
const nodes = Number(nodesText)
const self = earlierPorts.length
/** By node. This node's own place is empty. */
const peers: (Wire | undefined)[] = []
/** For each node, the number of this node's runs that it has synced, and of its runs that this node has reported. */
const syncedBy = Array.from({ length: nodes }, () => 0)
const reportedTo = [...syncedBy]
const unconfirmed: Run[] = []
let confirmedRuns = 0
const file = new SyncedFile(path, nodes, onSynced)

for (const port of earlierPorts) await once(addPeer(new Wire(Number(port))).socket, 'connect')
peers.push(undefined)
const peerPort = await listen(addPeer) // The later nodes connect in the order of their numbers.
const clientPort = await listen((wire) => {
  const client = new AmqpClient(wire, publish)
  wire.reader = (input, start, end) => client.read(input, start, end)
})
process.once('disconnect', () => process.exit())
process.send?.({ peerPort, clientPort })

function addPeer(wire: Wire): Wire {
  const peer = peers.push(wire) - 1
  wire.reader = (input, start, end) => readRecords(peer, input, start, end)
  return wire
}

function readRecords(peer: number, input: Buffer, start: number, end: number): number {
  let at = start
  while (at + HEAD_BYTES <= end) {
    const next = at + HEAD_BYTES + readU32(input, at + 12)
    if (next > end) break
    const kind = readU32(input, at)
    const queue = readU32(input, at + 4)
    const count = readU32(input, at + 8)
    if (kind === FORWARD) lead({ origin: peer, queue, count }, input, at + HEAD_BYTES, next)
    else if (kind === REPLICATE) store(peer, queue, input, at + HEAD_BYTES, next)
    else if (kind === SYNCED) confirmSynced(peer, count)
    else publishers.get(queue)?.confirm(count)
    at = next
  }
  return at
}

function send(node: number, kind: number, queue: number, count: number, input: Buffer, start = 0, end = 0): void {
  const output = peers[node]?.output()
  if (output === undefined) return
  output.u32(kind)
  output.u32(queue)
  output.u32(count)
  output.u32(end - start)
  if (end > start) append(output, input, start, end)
}

function publish(queue: number, count: number, input: Buffer, start: number, end: number): void {
  const leader = queue % nodes
  if (leader === self) lead({ origin: self, queue, count }, input, start, end)
  else send(leader, FORWARD, queue, count, input, start, end)
}

function lead(run: Run, input: Buffer, start: number, end: number): void {
  unconfirmed.push(run)
  for (let node = 0; node < nodes; node += 1) send(node, REPLICATE, run.queue, run.count, input, start, end)
  store(self, run.queue, input, start, end)
}

function store(leader: number, queue: number, input: Buffer, start: number, end: number): void {
  file.append(leader, input, start, end)
  consumers.get(queue)?.deliver(input, start, end)
}

function onSynced(runs: readonly number[]): void {
  for (const [leader, count] of runs.entries()) {
    if (count === reportedTo[leader]) continue
    reportedTo[leader] = count
    if (leader === self) confirmSynced(self, count)
    else send(leader, SYNCED, 0, count, NO_BYTES)
  }
}

function confirmSynced(node: number, runs: number): void {
  syncedBy[node] = runs
  const onMajority = syncedBy.toSorted((a, b) => b - a)[Math.floor(nodes / 2)] ?? 0
  for (const { origin, queue, count } of unconfirmed.splice(0, onMajority - confirmedRuns)) {
    if (origin === self) publishers.get(queue)?.confirm(count)
    else send(origin, CONFIRM, queue, count, NO_BYTES)
  }
  confirmedRuns = onMajority
}
