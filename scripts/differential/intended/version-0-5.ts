// What 0.5.0 changes on purpose.
import {
  type Change,
  changes,
  type IntendedDifference,
  intended,
  isUnreachable,
  isUnreplicated,
  returns,
  returnsFromStall,
  workersOf,
} from '../intended-difference.ts'
import type { Batch, Destination } from '../outcome.ts'
import {
  type Contender,
  isDisturbed,
  LOCK_QUEUE,
  type Publisher,
  type Queue,
  type Script,
  type Worker,
} from '../script.ts'

const CANCELLED = /^open after (basic.cancel|amqp:resource-deleted|ERROR Server cancelled subscription)$/

export const INTENDED_IN_0_5_0: readonly IntendedDifference[] = [
  intended(
    'Messages that precede an orderly close are processed, however long they wait for a rate limit',
    changes(
      'arrival',
      ['missing', 'arrived'],
      ({ batch }, script) =>
        roundsOf(batch, script) > 0 && isDisturbed(batch.phase) && script.limit?.kind === 'max-messages-per-second',
    ),
  ),
  intended(
    'An MQTT client that sends DISCONNECT and connects again loses none of its earlier messages',
    changes('arrival', ['missing', 'arrived'], ({ batch }, script) => takesOver(batch, script)),
  ),
  intended(
    'consumers wait instead of being cancelled',
    changes('connection', [CANCELLED, 'kept'], ({ client }, script) => isSeparated(client, script)),
    changes('connection', [CANCELLED, 'closed'], ({ client }, script) => mayBeReplaced(client, script)),
    changes('service', ['cancelled', 'served'], ({ client }, script) => isSeparated(client, script)),
    changes('service', ['starved', 'served'], ({ client }, _, change) => followsCancelledConsumer(client, change)),
    changes('owners', ['0', '1'], ({ contenders }, script) => contenders.some((client) => isSeparated(client, script))),
  ),
  intended(
    'auto-delete and expiring queues wait for them',
    changes('queue', ['missing', 'exists'], ({ queue }, script) => waitsForWorker(queue, script)),
    changes('arrival', ['missing', 'arrived'], ({ destination }, script) => waitsForWorker(destination.queue, script)),
    changes('service', ['refused', 'served'], ({ client }, script) => waitsForWorker(client.queue, script)),
    changes('response', ['404', 'ok'], ({ queue }, script) => waitsForWorker(queue, script)),
    changes(
      'response',
      ['404', '406'],
      ({ queue, request }, script) => request === 'declareDifferently' && waitsForWorker(queue, script),
    ),
    changes('answers', [/nacked (released|16)$/, 'confirmed'], ({ batch }, script) =>
      script.queues.some((queue) => queue.keys.includes(batch.publisher.key) && waitsForWorker(queue, script)),
    ),
  ),
  intended(
    'another client has replaced its exclusive or transient queue during a stall',
    changes('owners', ['2', '1'], ({ contenders }, script) => contenders.some((client) => losesQueue(client, script))),
    changes('connection', ['kept', 'closed'], ({ client }, script) => 'lock' in client && losesQueue(client, script)),
    changes('connection', [CANCELLED, 'closed'], ({ client }, _, change) => awaitsTransientQueue(client, change)),
    changes('service', ['cancelled', 'served'], ({ client }, _, change) => awaitsTransientQueue(client, change)),
  ),
  intended(
    'delivers nothing to a user whose permissions were revoked meanwhile',
    changes('revocation', ['messages', 'nothing'], ({ client }, script) => returnsFromStall(client, script)),
  ),
  intended(
    'publishes without confirms wait instead of being dropped',
    changes('arrival', ['missing', 'arrived'], ({ batch, destination }, script) =>
      waitsForNode(batch, destination, script),
    ),
    changes(
      'wait',
      ['missing', 'complete'],
      ({ wait: { kind, queueNode } }, script) =>
        (kind === 'publisherLeaves' || kind === 'mandatoryPublish') && returns({ node: queueNode }, script),
    ),
  ),
]

/** The rounds of a job without confirms, or 0 for any other batch. */
function roundsOf({ publisher }: Batch, { steps }: Script): number {
  const job = steps.filter((step) => step.kind === 'job').find(({ client }) => client.name === publisher.name)
  return publisher.mode === 'unconfirmed' ? (job?.rounds ?? 0) : 0
}

function takesOver(batch: Batch, script: Script): boolean {
  return batch.publisher.protocol === 'mqtt' && roundsOf(batch, script) > 1
}

/** Whether the fault comes between two nodes, and ends before either of them counts as gone. */
function isInterrupted(one: { readonly node: number }, other: { readonly node: number }, script: Script): boolean {
  return one.node !== other.node && (returns(one, script) || returns(other, script))
}

/** Whether the fault comes between a consumer and its unreplicated queue. */
function isSeparated(client: Worker | Publisher | Contender, script: Script): boolean {
  if ('lock' in client) return client.lock === 'exclusiveConsumer' && isInterrupted(client, LOCK_QUEUE, script)
  return 'queue' in client && isUnreplicated(client.queue) && isInterrupted(client, client.queue, script)
}

/**
 * Whether the release has cancelled another consumer of the worker's queue, which has a single active consumer, while that
 * consumer had unacknowledged messages. The queue then served no successor until that consumer's connection closed.
 */
function followsCancelledConsumer({ name, queue }: Worker, { script, before }: Change): boolean {
  if (queue?.arguments['x-single-active-consumer'] !== true) return false
  return [...before.values()].some((fact) => {
    if (fact.kind !== 'service' || fact.value !== 'cancelled') return false
    const other = fact.client
    const isRival = other.name !== name && other.queue?.name === queue.name
    return isRival && other.acknowledges === 'late' && isSeparated(other, script)
  })
}

/** Whether other clients may have taken over a separated consumer's turn or deliveries. */
function mayBeReplaced(client: Worker | Publisher | Contender, script: Script): boolean {
  if (!isSeparated(client, script)) return false
  if (!('queue' in client)) return true
  const { queue, acknowledges } = client
  const isSingleActive = queue?.arguments['x-single-active-consumer'] === true
  return returnsFromStall(client, script) && (isSingleActive || acknowledges !== 'auto')
}

/** Whether a declaration has replaced the client's queue while the queue's node was unreachable. */
function awaitsTransientQueue(client: Worker | Publisher | Contender, { script, after }: Change): boolean {
  const queue = 'queue' in client ? client.queue : undefined
  if (queue?.type !== 'transient' || queue.node === client.node || !isUnreachable(queue, script)) return false
  return [...after.values()].some((fact) => fact.kind === 'replaced' && fact.name === queue.name)
}

function waitsForWorker(queue: Queue | undefined, script: Script): boolean {
  const worker = workersOf(script).find((each) => each.queue?.name === queue?.name)
  if (queue?.isAutoDelete !== true || worker === undefined) return false
  return isUnreachable(worker, script) || isInterrupted(worker, queue, script)
}

/** Whether a contender on another node can replace this one's exclusive queue. */
function losesQueue(client: Contender, script: Script): boolean {
  const hasRival = script.steps.some((step) => step.kind === 'contend' && step.client.node !== client.node)
  return client.lock === 'exclusiveQueue' && hasRival && returnsFromStall(client, script)
}

function waitsForNode({ publisher, phase }: Batch, { queue, worker }: Destination, script: Script): boolean {
  const target = queue === undefined ? worker : isUnreplicated(queue) ? queue : undefined
  return (
    publisher.mode === 'unconfirmed' &&
    isDisturbed(phase) &&
    target !== undefined &&
    isInterrupted(publisher, target, script)
  )
}
