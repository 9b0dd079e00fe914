// The end of a script: finds out which clients are still served, and drains the queues.
import { sleep } from '../machine/virtual-time.ts'
import { type Contender, hasRequest, type Publisher, type Queue, type Script, type Worker } from '../script.ts'
import { recordMessages } from './message-facts.ts'
import { PROBE, RunningWorker } from './running-worker.ts'
import type { ScriptClients } from './script-clients.ts'
import { type Note, type Session, withChannel } from './session.ts'

/** A healthy simulated cluster delivers a message in a few milliseconds. */
const QUIET_MS = 1_000
/** The guarantees allow five seconds until a forbidden subscription ends. */
const REVOCATION_MS = 6_000

export async function waitUntilQuiet(workers: readonly RunningWorker[], quietMs: number): Promise<void> {
  const total = (): number => workers.reduce((sum, { deliveries }) => sum + deliveries, 0)
  for (let before = -1; before !== total(); await sleep(quietMs)) before = total()
}

/** Records what the disturbance has done to the sessions that were open when it began. */
export function recordConnections(
  { fault }: Script,
  { facts, revokedAtMs }: ScriptClients,
  sessions: ReadonlyMap<Worker | Publisher | Contender, Session | undefined>,
): void {
  for (const [client, session] of sessions) {
    if (session === undefined) continue
    // A fault and a revocation race to end the session.
    if (fault !== undefined && client.user === 'contractor' && revokedAtMs !== undefined) continue
    const { isClosed, error } = session
    // In a fault, the connection can break before or after the node has sent its reason.
    const closed = fault === undefined && error !== undefined ? `closed after ${error}` : 'closed'
    const open = error === undefined ? 'kept' : `open after ${error}`
    facts.set(`connection of ${client.name}`, { kind: 'connection', client, value: isClosed ? closed : open })
  }
}

export async function audit(script: Script, clients: ScriptClients, note: Note): Promise<void> {
  const { facts, workers, recovering } = clients
  const contenders = [...recovering.keys()].filter((client) => 'lock' in client)
  const owners = contenders.filter((contender) => recovering.get(contender)?.current?.isIntact)
  if (contenders.length > 0)
    facts.set('owners of the lock', { kind: 'owners', contenders, value: String(owners.length) })

  for (const worker of workers) worker.catchUp()
  await waitUntilQuiet(workers, QUIET_MS)
  // The probes stop the workers, which deletes their auto-delete queues.
  const [temporary, lasting] = [true, false].map((is) => script.queues.filter((queue) => queue.isAutoDelete === is))
  const readers = await drain(temporary ?? [], clients, note)
  await probeWorkers(script, clients, note)
  readers.push(...(await drain(lasting ?? [], clients, note)))
  recordMessages(script, clients, readers)
}

/** A worker stops once it has a probe, so that the next round reaches its competitor or successor. */
async function probeWorkers(script: Script, { facts, workers, revokedAtMs }: ScriptClients, note: Note): Promise<void> {
  let waiting = workers
  for (let before = -1; waiting.length > 0 && waiting.length !== before;) {
    before = waiting.length
    await withChannel(1, note, async (channel) => {
      for (const { worker } of waiting) channel.publish('amq.topic', worker.key, Buffer.from(PROBE))
    })
    await waitUntilQuiet(workers, QUIET_MS)
    for (const { hasProbe, client } of waiting) if (hasProbe) client.stop()
    waiting = waiting.filter(({ hasProbe }) => !hasProbe)
    await sleep(QUIET_MS / 4)
  }

  for (const running of workers) {
    const { worker: client, hasProbe, receipts } = running
    if (client.user === 'contractor' && revokedAtMs !== undefined) {
      const late = receipts.filter(({ receivedAtMs }) => receivedAtMs > revokedAtMs + REVOCATION_MS)
      const value = hasProbe || late.some(({ sentAtMs }) => sentAtMs > revokedAtMs) ? 'messages' : 'nothing'
      facts.set(`deliveries to the revoked ${client.name}`, { kind: 'revocation', client, value })
    } else if (script.fault === undefined || !hasRequest(script, 'delete', client.queue)) {
      // The worker of a deleted queue is cancelled or refused, depending on whether the fault has ended it first.
      facts.set(`service of ${client.name}`, { kind: 'service', client, value: serviceOf(running) })
    }
    running.client.stop()
  }
}

function serviceOf({ hasProbe, client: { current, isRefused } }: RunningWorker): string {
  if (hasProbe) return 'served'
  if (current === undefined && isRefused) return 'refused'
  return current?.error === undefined ? 'starved' : 'cancelled'
}

/** Consumes the queues and their dead-letter queues, and returns the consumers. */
async function drain(queues: readonly Queue[], { facts, ledger }: ScriptClients, note: Note): Promise<RunningWorker[]> {
  const read = (source: Queue, queue: Queue): RunningWorker =>
    new RunningWorker(readerOf(source), { name: queue.name, queue, worker: undefined }, ledger, note)
  const readers = new Map(queues.map((queue) => [queue, read(queue, queue)]))
  const all = [...readers.values()]
  for (const queue of queues) {
    const name = queue.deadLetterQueue
    if (name !== undefined) all.push(read({ ...queue, name, deadLetterQueue: undefined }, queue))
  }
  if (all.length > 0) await waitUntilQuiet(all, QUIET_MS)

  for (const [queue, { client }] of readers)
    facts.set(`queue ${queue.name}`, { kind: 'queue', queue, value: client.current ? 'exists' : 'missing' })
  for (const { client } of all) client.stop()
  await sleep(QUIET_MS / 4)
  return all
}

/** The reader takes every queue for a permanent one, so that it does not declare a missing queue again. */
function readerOf(queue: Queue): Worker {
  return {
    name: `reader-of-${queue.name}`,
    protocol: 'amqp',
    node: queue.node,
    user: 'guest',
    queue: { ...queue, type: queue.type === 'stream' ? 'stream' : 'classic', isAutoDelete: false },
    key: queue.name,
    isDurable: false,
    acknowledges: 'promptly',
    prefetch: 1000,
  }
}
