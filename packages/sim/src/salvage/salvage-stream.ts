/**
 * A stream whose named publishers move between the nodes of all sides of a partition.
 *
 * 1. The stream has every message that was confirmed on any side.
 * 2. A message that a publisher always sends with the same id is stored once. If the stream's sequence has passed that
 *    id, each losing side that has the message may append it once, however many of its nodes have saved it. A message
 *    whose id the other side has also used may be repeated if a second partition interrupts its republishing.
 * 3. The messages of a publisher that continues after the stream's last id are stored in order.
 * 4. A message of a publisher without a name is stored once, whichever replicas have saved it, and from whichever fork.
 */

import type { PartFailure, Stream } from '@warren/broker'
import { ByteWriter, chunkBytes, EntryCursor, plainToTable } from '@warren/codec'
import type { NodeId, QueueName, VhostName } from '@warren/kernel'
import { INTERNAL_PUBLISHERS } from '@warren/model'
import { publisherIdsOf } from '@warren/streams'
import type { SimBroker } from '../cluster/sim-broker.ts'
import type { SimCluster } from '../cluster/sim-cluster.ts'
import type { SimNode } from '../cluster/sim-node.ts'
import type { World } from '../world/world.ts'

const VHOST = '/' as VhostName
/** Only the publishers of this file use this stream. */
export const STREAM_NAME = 'stream' as QueueName
const PUBLISH_MS_MAX = 120
const UNCONFIRMED_MAX = 12
const MOVE_CHANCE = 0.06
const READ_MS_MAX = 60_000

/**
 * What a publisher does on a new connection. `resend`: it starts at its first unconfirmed message. `replay`: it asks for
 * the stream's last id, and sends its messages from there. `renumber`: it asks too, but gives the next ids to new messages.
 */
const HABITS = ['resend', 'replay', 'renumber'] as const

interface Connection {
  readonly stream: Stream
  readonly number: number
  /** Undefined until the stream has reported the last id. */
  sentId: number | undefined
  confirmedId: number
}

interface StoredMessage {
  readonly text: string
  /** The publisher's name, or for a message that salvage has appended under its own name, the former epoch and offset. */
  readonly sender: string
}

export class SalvageStream {
  readonly #world: World
  readonly #cluster: SimCluster
  readonly #nodes: ReadonlyMap<NodeId, SimNode>
  readonly #confirmed = new Set<string>()
  readonly #published = new Set<string>()
  /** The messages that precede a partition which has interrupted the stream's republishing. */
  #interrupted: ReadonlySet<string> = new Set()

  constructor(world: World, cluster: SimCluster) {
    this.#world = world
    this.#cluster = cluster
    this.#nodes = cluster.nodes
  }

  get confirmed(): number {
    return this.#confirmed.size
  }

  /** Whether all replicas have been compared with the winning side's, and no saved chunk is left. */
  get isRepublished(): boolean {
    return [...this.#nodes.values()].every(({ application }) => application !== undefined && isRepublished(application))
  }

  declare(replicas = 3): void {
    const leader = this.#cluster.pickNode()
    const table = { 'x-queue-type': 'stream', 'x-initial-cluster-size': replicas }
    this.#cluster.metadata.declareQueue({
      vhost: VHOST,
      name: STREAM_NAME,
      durable: true,
      arguments: plainToTable(table),
      leader,
    })
  }

  startPublishers(isOver: () => boolean): void {
    for (const habit of HABITS) this.#publishAs(habit, isOver)
    this.#publishUnnamed(isOver)
  }

  /** REPUBLISH-4. Some replicas behave as if retention had removed their first lost chunk. Real retention would lose messages. */
  varyForks({ streams: { diverged } }: SimBroker): void {
    if (!this.#world.chance(0.5)) return
    const read = diverged.read.bind(diverged)
    diverged.read = async (file) => {
      const { stream, chunks } = await read(file)
      const isVaried = stream.name === STREAM_NAME && stream.vhost === VHOST && stream.fork !== undefined
      return { stream: isVaried ? { ...stream, fork: { ...stream.fork, isRemoved: true } } : stream, chunks }
    }
  }

  partitionBegins(): void {
    if (!this.isRepublished) this.#interrupted = new Set(this.#published)
  }

  async check(): Promise<void> {
    const world = this.#world
    const stored = new Map<string, readonly string[]>()
    let lastReplayed = 0
    for (const { text, sender } of await this.#readAll()) {
      const [habit, id] = text.split(':')
      const senders = [...(stored.get(text) ?? []), sender]
      const losingSides = new Set(senders.filter((name) => name.startsWith(INTERNAL_PUBLISHERS.salvage)))
      const mayRepeat = habit === 'renumber' && this.#interrupted.has(text)
      if (senders.length > Math.max(1, losingSides.size) && !mayRepeat)
        world.fail(`the stream has ${text} twice, from ${senders.join(' and ')}`)
      stored.set(text, senders)
      if (habit !== 'replay') continue
      if (Number(id) < lastReplayed) world.fail(`the stream has ${text} behind ${habit}:${lastReplayed}`)
      lastReplayed = Number(id)
    }
    for (const text of this.#confirmed) if (!stored.has(text)) world.fail(`the stream has lost ${text}`)
  }

  #publishAs(habit: (typeof HABITS)[number], isOver: () => boolean): void {
    const world = this.#world
    let connection: Connection | undefined
    let [connections, confirmedId] = [0, 0]
    const textOf = ({ number }: Connection, id: number): string =>
      `${habit}:${id}:${habit === 'renumber' ? number : ''}`
    const connect = (): void => {
      const stream = this.#anyHandle()
      if (stream === undefined) return
      connections += 1
      const opened: Connection = { stream, number: connections, sentId: undefined, confirmedId }
      connection = opened
      if (habit === 'resend') opened.sentId = confirmedId
      else {
        stream.tracked('sequence', habit, (last) => {
          if (last.ok) opened.sentId = opened.confirmedId = Number(last.value ?? 0)
        })
      }
    }
    const publish = (open: Connection, sentId: number): void => {
      open.sentId = sentId + 1 + world.random.below(3)
      world.note('publish named', habit, sentId + 1, open.sentId)
      for (let id = sentId + 1; id <= open.sentId; id += 1) {
        this.#published.add(textOf(open, id))
        append(open.stream, habit, id, textOf(open, id))
      }
      const partFailed = (_id: number, failure: PartFailure): void => {
        this.#hostOf(open.stream)?.recordNack(failure)
        if (connection === open) connection = undefined
      }
      const partDone = (id: number): void => {
        if (connection !== open) return
        for (; open.confirmedId < id; open.confirmedId += 1) this.#confirmed.add(textOf(open, open.confirmedId + 1))
        confirmedId = id
      }
      open.stream.confirm({ expect() {}, partDone, partFailed }, open.sentId)
    }
    const act = (): void => {
      if (isOver()) return
      const open = connection
      // A publisher that moves while its messages are on their way would give their ids to other messages.
      const mayMove = habit !== 'renumber' || (open?.sentId ?? open?.confirmedId) === open?.confirmedId
      if (open === undefined || !this.#isLive(open.stream) || (mayMove && world.chance(MOVE_CHANCE))) connect()
      else if (open.sentId !== undefined && open.sentId - open.confirmedId < UNCONFIRMED_MAX) publish(open, open.sentId)
      world.schedule(world.between(0, PUBLISH_MS_MAX), act)
    }
    act()
  }

  /** Sends each message once. */
  #publishUnnamed(isOver: () => boolean, id = 1): void {
    if (isOver()) return
    const stream = this.#anyHandle()
    if (stream?.takesPublishes === true) {
      const text = `unnamed:${id}:`
      append(stream, '', id, text)
      const partFailed = (_id: number, failure: PartFailure): void => this.#hostOf(stream)?.recordNack(failure)
      stream.confirm({ expect() {}, partDone: () => this.#confirmed.add(text), partFailed }, id)
    }
    this.#world.schedule(this.#world.between(0, 2 * PUBLISH_MS_MAX), () => this.#publishUnnamed(isOver, id + 1))
  }

  #isLive(stream: Stream): boolean {
    return stream.takesPublishes && [...this.#nodes.values()].some((node) => handleOn(node) === stream)
  }

  #hostOf(stream: Stream): SimBroker | undefined {
    return [...this.#nodes.values()].find((node) => handleOn(node) === stream)?.application
  }

  #anyHandle(): Stream | undefined {
    return this.#world.pick([...this.#nodes.values()].flatMap((node) => handleOn(node) ?? []))
  }

  async #readAll(): Promise<readonly StoredMessage[]> {
    const world = this.#world
    const stream = this.#anyHandle() ?? world.fail('no node has the stream')
    const messages: StoredMessage[] = []
    let end = Number.POSITIVE_INFINITY
    stream.resolve({ kind: 'next' }, (offset) => {
      end = offset.ok ? offset.value : world.fail(`the stream is unavailable: ${offset.error.kind}`)
    })
    const readable = (): void => {
      for (let batch = reader.read(); batch !== undefined; batch = reader.read()) {
        const { bytes } = batch
        for (let at = 0; at < bytes.length; at += chunkBytes(bytes, at)) {
          const entry = new EntryCursor().open(bytes, at)
          const ids = publisherIdsOf(bytes, at)
          while (entry.next()) {
            const text = bytes.toString('latin1', entry.start, entry.end)
            messages.push({ text, sender: senderOf(ids.get(entry.offset)) })
          }
        }
        batch.release()
      }
    }
    const reader = stream.openReader(0, { readable, deleted() {} })
    readable()
    await this.#cluster.poll('the stream is read to its end', READ_MS_MAX, () => reader.nextOffset >= end)
    return messages
  }
}

/** The replicas of one losing side count as one sender, whichever names they have used. */
function senderOf({ publisher, id } = { publisher: '', id: 0n }): string {
  if (!publisher.startsWith(INTERNAL_PUBLISHERS.salvage)) return publisher
  const [epoch] = publisher.slice(INTERNAL_PUBLISHERS.salvage.length).split('.')
  return `${INTERNAL_PUBLISHERS.salvage}${epoch} at ${id}`
}

function handleOn({ isServing, application, metadata }: SimNode): Stream | undefined {
  const record = isServing ? metadata?.queue(VHOST, STREAM_NAME) : undefined
  return record && application?.directory.streams.get(record)
}

function append(stream: Stream, publisher: string, id: number, text: string): void {
  const writer = new ByteWriter(64)
  writer.u64(id)
  writer.longBytes(Buffer.from(text))
  stream.append(publisher, writer.buffer, 8, writer.length, 0, -1, -1)
}

/** Whether the node has republished all stream messages that it saved on the losing side of a partition. */
export function isRepublished({ streams }: SimBroker): boolean {
  if (streams.diverged.files().length > 0) return false
  return [...streams.store.names].every((name) => !streams.diverged.has(Number(name) as never))
}
