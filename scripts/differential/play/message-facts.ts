// Turns the ledger into facts. A fact is omitted where the guarantees leave the outcome to a race.
import { present } from '@warren/kernel'
import type { Batch, Destination } from '../outcome.ts'
import { hasRequest, isDisturbed, type Script } from '../script.ts'
import type { SentMessage } from './ledger.ts'
import type { RunningWorker } from './running-worker.ts'
import type { ScriptClients } from './script-clients.ts'

/** A shorter disturbance ends before the nodes react to it. */
const PROGRESS_SECONDS_MIN = 12

/** `readers` are the consumers that have drained the queues. */
export function recordMessages(script: Script, clients: ScriptClients, readers: readonly RunningWorker[]): void {
  const { facts, ledger, workers, revokedAtMs } = clients
  const consumers = [...workers, ...readers]
  for (const { worker: client, properties } of consumers) {
    for (const [publisher, value] of properties)
      facts.set(`properties from ${publisher.name} to ${client.name}`, { kind: 'properties', publisher, client, value })
  }
  for (const [batch, messages] of ledger.batches) {
    if (batch.publisher.mode === 'unconfirmed') continue
    facts.set(`answers to ${batch.name}`, { kind: 'answers', batch, value: distinct(messages.map(answerOf)) })
  }

  for (const [name, destination] of new Map(consumers.map(({ destination }) => [destination.name, destination]))) {
    facts.set(`order in ${name}`, { kind: 'order', destination, value: ledger.disorders.get(name) ?? 'in order' })
    if (destination.worker?.user === 'contractor' && revokedAtMs !== undefined) continue
    const own = workers.filter((worker) => worker.destination.name === name)
    for (const [batch, messages] of ledger.batches) {
      if (!isRouted(batch, destination)) continue
      const fates = messages
        .filter((message) => isAccepted(message, script))
        .filter((message) => message.arrivals.has(name) || !mayBeMissed(message, destination, own, script))
        .map(({ arrivals }) => arrivals.get(name) ?? 'missing')
      if (fates.length === 0) continue
      if (destination.queue?.deadLetterQueue !== undefined && messages.every(({ arrivals }) => arrivals.has(name))) {
        const value = String(messages.filter(({ arrivals }) => arrivals.get(name) === 'dead-lettered').length)
        facts.set(`dead-lettered of ${messages.length} in ${batch.name}, ${name}`, { kind: 'deadLettered', value })
      }
      facts.set(`${batch.name} in ${name}`, { kind: 'arrival', batch, destination, value: summary(fates, destination) })
      const lostCount = fates.filter((fate) => fate === 'missing').length
      if (lostCount > 0 && !destination.queue?.isBounded)
        facts.set(`missing messages of ${batch.name} in ${name}`, { kind: 'loss', value: String(lostCount) })
    }
  }
}

/** At the end of the disturbance: whether the workers have the confirmed messages that were sent during it. */
export function recordProgress({ seconds }: Script, { facts, ledger, workers }: ScriptClients): void {
  if (seconds < PROGRESS_SECONDS_MIN) return
  for (const [name, own] of Map.groupBy(workers, ({ destination }) => destination.name)) {
    // A worker that withholds its acknowledgements, or may lose its permissions, can hold any message.
    if (own.some(({ worker }) => worker.acknowledges === 'late' || worker.user === 'contractor')) continue
    const { destination } = present(own[0])
    if (destination.queue?.deadLetterQueue !== undefined) continue

    for (const [batch, messages] of ledger.batches) {
      const confirmed = messages.filter(({ answer }) => answer === 'confirmed')
      if (!isDisturbed(batch.phase) || !isRouted(batch, destination) || confirmed.length === 0) continue
      const value = confirmed.every(({ arrivals }) => arrivals.has(name)) ? 'consumed' : 'waiting'
      facts.set(`progress of ${batch.name} in ${name}`, { kind: 'progress', batch, destination, value })
    }
  }
}

function answerOf({ answer, session }: SentMessage): string {
  return answer ?? (session.isIntact ? 'unanswered' : 'failed')
}

function isRouted({ publisher }: Batch, { queue, worker }: Destination): boolean {
  if (queue !== undefined) return queue.keys.includes(publisher.key)
  return publisher.protocol !== 'stream' && worker?.key === publisher.key
}

/** Whether the publisher has no reason to send the message again. */
function isAccepted({ batch, answer, session }: SentMessage, { fault }: Script): boolean {
  if (batch.publisher.mode !== 'unconfirmed') return answer === 'confirmed'
  const isBroken = session.isClosed && !session.isAbandoned
  return !(fault !== undefined && isDisturbed(batch.phase) && isBroken)
}

function mayBeMissed(
  message: SentMessage,
  { queue }: Destination,
  workers: readonly RunningWorker[],
  script: Script,
): boolean {
  // The workers' speed decides what a purge or a deletion finds.
  const isEmptied = hasRequest(script, 'purge', queue) || hasRequest(script, 'delete', queue)
  if (isEmptied && workers.length > 0) return true

  return workers.some(({ worker, subscribedAtMs }) => {
    const lastAtMs = subscribedAtMs.at(-1) ?? Number.POSITIVE_INFINITY
    const hasReconnected = subscribedAtMs.length > 1 && message.sentAtMs < lastAtMs
    if (worker.acknowledges === 'auto' && hasReconnected) return true
    if (queue !== undefined) return false
    // A subscription receives only the messages that are published while it exists.
    return message.sentAtMs < (worker.isDurable ? (subscribedAtMs[0] ?? lastAtMs) : lastAtMs)
  })
}

function summary(fates: readonly string[], { queue }: Destination): string {
  if (queue?.isBounded)
    return distinct(fates.map((fate) => `${fates.filter((other) => other === fate).length} ${fate}`))
  return fates.includes('missing') ? 'missing' : 'arrived'
}

function distinct(values: readonly string[]): string {
  return [...new Set(values)].sort().join(', ')
}
